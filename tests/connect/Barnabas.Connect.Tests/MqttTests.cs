using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mqtt.Sink;
using Barnabas.Connect.Mqtt.Source;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>The MQTT connectors on a real mosquitto.</summary>
public sealed class MqttTests
{
    private const string Text = "org.apache.kafka.connect.storage.StringConverter";

    [Theory]
    [InlineData(0, "5")]
    [InlineData(1, "5")]
    [InlineData(2, "5")]
    [InlineData(1, "3.1.1")]
    public async Task Messages_that_match_wildcard_filters_arrive_with_their_topic_as_key(int qos, string version)
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "plant/+/sensor, alarm/#"), ("mqtt.qos", $"{qos}"), ("mqtt.version", version)));
        await worker.AwaitStartedAsync("source");
        await server.PublishAsync("plant/a/sensor", "1", qos);
        await server.PublishAsync("plant/a/motor", "not asked for", qos);
        await server.PublishAsync("alarm/b/c", "2", qos, "-D", "publish", "user-property", "unit", "C");
        var records = await worker.ReadRecordsAsync("mqtt", 2);
        Assert.Equal([("plant/a/sensor", "1"), ("alarm/b/c", "2")], records.Select(record => (record.Key, record.Value)));
        Assert.Equal(qos.ToString(CultureInfo.InvariantCulture), records[0].Headers["mqtt.qos"]);
        Assert.Equal(("false", "false"), (records[0].Headers["mqtt.retained"], records[0].Headers["mqtt.duplicate"]));
        Assert.Equal(version == "5" ? "C" : null, records[1].Headers.GetValueOrDefault("unit"));
    }

    [Theory]
    [InlineData("mqtt.version", "5")]
    [LongScenarioData("mqtt.version", "3.1.1")]
    public async Task Messages_published_while_the_worker_is_down_are_delivered_after_a_restart(string key, string value)
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await StartWorkerWithLogAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "t/#"), (key, value)));
        await worker.AwaitStartedAsync("source");
        await server.PublishAsync("t/1", "before", 1);
        await worker.ReadAsync("mqtt", 1);
        await worker.StopAsync();
        await server.PublishAsync("t/1", "meanwhile", 1);
        await server.PublishAsync("t/2", "also", 2);
        await worker.RestartAsync();
        Assert.Equal(["before", "meanwhile", "also"], await worker.ReadAsync("mqtt", 3));
        Assert.DoesNotContain("are lost", worker.Log);
    }

    [Theory]
    [InlineData(Text)]
    [InlineData("org.apache.kafka.connect.converters.ByteArrayConverter")]
    public async Task A_bad_device_is_dead_lettered_and_the_others_continue(string converter)
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        var source = Source(server, ("mqtt.topics", "plant/#"), ("mqtt.topic.pattern", "plant/{device}"), ("errors.deadletterqueue.topic.name", "dead"));
        await worker.CreateAsync("source", [.. source.Where(pair => pair.Item1 != "value.converter"), ("value.converter", converter)]);
        await worker.AwaitStartedAsync("source");
        await server.PublishAsync("plant/a", """{"temp":""", 1);
        await server.PublishAsync("plant/b", """{"temp":21.5}""", 1);
        Assert.Equal(["""{"temp":21.5,"device":"b"}"""], await worker.ReadAsync("mqtt", 1));
        var dead = Assert.Single(await worker.ReadRecordsAsync("dead", 1));
        Assert.Equal(("plant/a", """{"temp":"""), (dead.Key, dead.Value));
    }

    [Fact]
    public async Task A_session_that_the_server_has_lost_is_reported()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await StartWorkerWithLogAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "t")));
        await worker.AwaitStartedAsync("source");

        // A clean connection with the same client ID ends the session.
        await server.PublishAsync("other", "x", 1, "-i", "source-0");

        await TestWorker.AwaitAsync("the loss is logged", () => Task.FromResult(worker.Log.Contains("no longer had the session source-0")));
        await TestWorker.AwaitAsync("the status shows the loss", async () =>
            (await worker.SendAsync(HttpMethod.Get, "/connectors/source/status")).Body!.ToJsonString().Contains("no longer had", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_subscriptions_of_a_session_are_not_listed_and_survive_an_offset_reset()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await StartWorkerWithLogAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "kept,removed")));
        await TestWorker.AwaitAsync("the filters are committed", async () => (await OffsetsAsync()).Count > 0);
        await worker.SendAsync(HttpMethod.Put, "/connectors/source/stop");
        await worker.AwaitStateAsync("source", "STOPPED");
        Assert.Equal("source-0", (string?)Assert.Single(await OffsetsAsync())!["partition"]!["session"]);
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Delete, "/connectors/source/offsets")).Status);
        Assert.Empty(await OffsetsAsync());

        await server.PublishAsync("kept", "queued", 1);
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Patch, "/connectors/source/config", """{"mqtt.topics":"kept"}""")).Status);
        await worker.SendAsync(HttpMethod.Put, "/connectors/source/resume");
        await worker.ReadAsync("mqtt", 1);
        await server.PublishAsync("removed", "unwanted", 1);
        await server.PublishAsync("kept", "later", 1);
        Assert.Equal(["queued", "later"], await worker.ReadAsync("mqtt", 2));

        async Task<System.Text.Json.Nodes.JsonArray> OffsetsAsync() => (await worker.GetAsync("/connectors/source/offsets")).Body!["offsets"]!.AsArray();
    }

    [Fact]
    public async Task A_new_client_ID_fails_the_task_instead_of_abandoning_the_queued_messages()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "t")));
        await TestWorker.AwaitAsync("the session is committed", async () =>
            (await worker.GetAsync("/connectors/source/offsets")).Body!["offsets"]!.AsArray().Count > 0
        );

        await worker.SendAsync(HttpMethod.Patch, "/connectors/source/config", """{"mqtt.client.id":"other"}""");
        await worker.AwaitFailureAsync("source", "queued for source-0");
        await server.PublishAsync("t", "queued", 1);
        await worker.SendAsync(HttpMethod.Patch, "/connectors/source/config", """{"mqtt.client.id":"source"}""");

        Assert.Equal(["queued"], await worker.ReadAsync("mqtt", 1));
    }

    [Fact]
    public async Task A_message_is_not_acknowledged_until_its_record_is_stored_in_Kafka()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] good = [.. Source(server, ("mqtt.topics", "t"))];
        await worker.CreateAsync("source", [.. good, ("transforms", "x"), ("transforms.x.type", "ReplaceField$Value"), ("transforms.x.exclude", "a")]);
        await worker.AwaitStartedAsync("source");
        await server.PublishAsync("t", "precious", 1);
        await worker.AwaitFailureAsync("source", "");
        var config = new System.Text.Json.Nodes.JsonObject(good.Select(pair => KeyValuePair.Create(pair.Item1, (System.Text.Json.Nodes.JsonNode?)pair.Item2)));
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Put, "/connectors/source/config", config.ToJsonString())).Status);
        Assert.Equal(["precious"], await worker.ReadAsync("mqtt", 1));
    }

    [Fact]
    public async Task The_source_reconnects_after_a_server_restart()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        await worker.CreateAsync("source", Source(server, ("mqtt.topics", "t")));
        await worker.AwaitStartedAsync("source");
        await server.KillAsync();
        await server.LaunchAsync();
        await TestWorker.AwaitAsync("a message comes through again", async () =>
        {
            await server.PublishAsync("t", "again", 1);
            return (await worker.TryReadAsync("mqtt")).Contains("again");
        });
        await worker.AwaitStartedAsync("source");
    }

    [Fact]
    public async Task A_duplicate_client_ID_is_reported_in_the_status()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        foreach (var name in (string[])["one", "other"])
            await worker.CreateAsync(name, Source(server, ("mqtt.topics", "t"), ("mqtt.client.id", "same")));
        await TestWorker.AwaitAsync("the status names the other client", async () =>
            ((string?)(await worker.GetAsync("/connectors/one/status")).Body!["tasks"]?.AsArray().FirstOrDefault()?["waits_for"])?.EndsWith(
                "when another client connects as same-0",
                StringComparison.Ordinal
            ) == true
        );
    }

    [Fact]
    public async Task TLS_verifies_the_server_certificate_against_the_configured_CA()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] tls = [.. Source(server, ("mqtt.topics", "t")).Where(pair => pair.Item1 != "mqtt.server.uri"), ("mqtt.server.uri", server.TlsUrl)];
        await worker.CreateAsync("trusting", [.. tls, ("mqtt.ssl.ca.location", server.CaFile)]);
        await worker.AwaitStartedAsync("trusting");
        await server.PublishAsync("t", "over TLS", 1);
        Assert.Equal(["over TLS"], await worker.ReadAsync("mqtt", 1));
        await worker.CreateAsync("careful", tls);
        await worker.AwaitFailureAsync("careful", "");
    }

    [Fact]
    public async Task The_client_certificate_is_sent_over_WebSockets()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] web =
        [
            .. Source(server, ("mqtt.topics", "t")).Where(pair => pair.Item1 != "mqtt.server.uri"),
            ("mqtt.server.uri", server.WebUrl),
            ("mqtt.ssl.ca.location", server.CaFile),
        ];
        await worker.CreateAsync("known", [.. web, ("mqtt.ssl.certificate.location", server.ClientFile)]);
        await worker.AwaitStartedAsync("known");
        await server.PublishAsync("t", "over the web", 1);
        Assert.Equal(["over the web"], await worker.ReadAsync("mqtt", 1));
        await worker.CreateAsync("stranger", web);
        await worker.AwaitFailureAsync("stranger", "No MQTT server could be reached");
    }

    [Fact]
    public async Task The_client_sends_its_intermediate_certificates()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] careful =
        [
            .. Source(server, ("mqtt.topics", "t")).Where(pair => pair.Item1 != "mqtt.server.uri"),
            ("mqtt.server.uri", server.MutualTlsUrl),
            ("mqtt.ssl.ca.location", server.CaFile),
        ];
        await worker.CreateAsync("known", [.. careful, ("mqtt.ssl.certificate.location", server.ChainFile)]);
        await worker.AwaitStartedAsync("known");
        await worker.CreateAsync("stranger", careful);
        await worker.AwaitFailureAsync("stranger", "No MQTT server could be reached");
    }

    [Fact]
    public async Task A_rejected_subscription_fails_the_task()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var serving = Task.Run(async () =>
        {
            using var client = await server.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
            var stream = client.GetStream();
            await ReadPacketAsync(stream);
            await stream.WriteAsync(new byte[] { 0x20, 2, 0, 0 });
            var subscribe = await ReadPacketAsync(stream);
            await stream.WriteAsync(new byte[] { 0x90, 3, subscribe[0], subscribe[1], 0x80 });
            await ReadPacketAsync(stream);
        });
        var source = new MqttSourceTask();
        var context = new SourceTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Offsets = null!,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        var config = new Dictionary<string, string>
        {
            ["mqtt.server.uri"] = $"tcp://{server.LocalEndpoint}",
            ["mqtt.topics"] = "secret/#",
            ["kafka.topic"] = "t",
            ["mqtt.version"] = "3.1.1",
        };
        var error = await Assert.ThrowsAsync<ConnectException>(() => source.StartAsync(context, config, TestContext.Current.CancellationToken));
        Assert.Equal("The MQTT server refused the subscription to secret/#: unspecified error.", error.Message);
        await source.StopAsync();
        await serving;
    }

    [Fact]
    public async Task An_oversized_message_fails_the_task_and_is_not_acknowledged()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] source = [.. Source(server, ("mqtt.topics", "t"))];
        await worker.CreateAsync("source", source);
        await worker.AwaitStartedAsync("source");
        await server.PublishBytesAsync("t", 2 * 1024 * 1024);
        await worker.AwaitFailureAsync("source", "larger");
        await server.PublishAsync("t", "after", 1);
        var config = new System.Text.Json.Nodes.JsonObject(
            source
                .Concat([("mqtt.max.message.bytes", "1000000"), ("errors.tolerance", "all")])
                .Select(pair => KeyValuePair.Create(pair.Item1, (System.Text.Json.Nodes.JsonNode?)pair.Item2))
        );
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Put, "/connectors/source/config", config.ToJsonString())).Status);
        Assert.Equal(["after"], await worker.ReadAsync("mqtt", 1));
    }

    [Fact]
    public async Task A_record_with_an_invalid_MQTT_topic_is_reported_and_the_others_are_published()
    {
        await using var server = await MqttServer.StartAsync();
        var messages = await server.SubscribeAsync("k/#", 2, 1);
        var sink = new MqttSinkTask();
        var reported = new List<string>();
        await StartAsync(sink, server, new Reporter((record, error) => reported.Add($"{record.Offset}: {error.Message}")));
        await sink.PutAsync([Record(0, "a", "1"), Record(1, "b\u0001", "2"), Record(2, "+", "3"), Record(3, "c", "4")], TestContext.Current.CancellationToken);
        Assert.Equal(["k/a 1", "k/c 4"], await messages());
        Assert.Equal(
            [
                "1: The record at t-0@1 cannot be published over MQTT: its MQTT topic has the control character U+0001",
                "2: The record at t-0@2 cannot be published over MQTT: its MQTT topic has + or #, which are wildcards",
            ],
            reported
        );
        await sink.StopAsync();
    }

    [Fact]
    public async Task Repeated_disconnects_reject_no_records_if_each_connection_makes_progress()
    {
        await using var server = await MqttServer.StartAsync();
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var relaying = RelayAsync();
        var sink = new MqttSinkTask();
        var config = Login(server).Append(("mqtt.topic", "k")).ToDictionary(pair => pair.Item1, pair => pair.Item2);
        config["mqtt.server.uri"] = $"tcp://{proxy.LocalEndpoint}";
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        await sink.StartAsync(context, config, TestContext.Current.CancellationToken);
        var records = Enumerable.Range(0, 100).Select(offset => Record(offset, "a", new string('x', 50))).ToList();
        var losses = 0;
        for (; await Xunit.Record.ExceptionAsync(() => sink.PutOrRetryAsync(context, records)) is { } error; losses++)
            Assert.IsType<RetriableException>(error);
        Assert.True(losses > 6, $"Only {losses} connections were lost.");
        await sink.StopAsync();
        proxy.Stop();
        await Task.WhenAny(relaying);

        // Closes each connection after 600 bytes from the client. Ends with an exception when the listener stops.
        async Task RelayAsync()
        {
            while (true)
            {
                using var client = await proxy.AcceptTcpClientAsync();
                using var upstream = new TcpClient { NoDelay = client.NoDelay = true };
                await upstream.ConnectAsync(IPAddress.Loopback, new Uri(server.Url).Port);
                _ = upstream.GetStream().CopyToAsync(client.GetStream());
                var buffer = new byte[600];
                for (int total = 0, read; total < buffer.Length && (read = await client.GetStream().ReadAsync(buffer.AsMemory(total))) > 0; total += read)
                    await upstream.GetStream().WriteAsync(buffer.AsMemory(total, read));
            }
        }
    }

    [Fact]
    public async Task A_record_that_makes_the_server_disconnect_is_identified_in_the_error()
    {
        await using var server = await MqttServer.StartAsync();
        var messages = await server.SubscribeAsync("k/#", 2, 1);
        var sink = new MqttSinkTask();
        var context = await StartAsync(sink, server, null);
        // Mosquitto closes the connection if a topic has more than 200 levels.
        SinkRecord[] records = [Record(0, "a", "1"), Record(1, string.Concat(Enumerable.Repeat("x/", 300)), "2"), Record(2, "b", "3")];
        ConnectException? last = null;
        for (var i = 0; i < 10 && last is null or RetriableException; i++)
            last = await Assert.ThrowsAnyAsync<ConnectException>(() => sink.PutOrRetryAsync(context, records));
        Assert.StartsWith(
            "The record at t-0@1 cannot be published over MQTT: unspecified error the server ends the connection when it gets this message",
            last!.Message,
            StringComparison.Ordinal
        );
        await sink.PutAsync(records[2..], TestContext.Current.CancellationToken);
        Assert.Equal(["k/a 1", "k/b 3"], (await messages()).Distinct());
        await sink.StopAsync();
    }

    [Fact]
    public async Task A_wrong_password_fails_the_task_with_the_server_error()
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        (string, string)[] wrong = [.. Source(server, ("mqtt.topics", "t")).Where(pair => pair.Item1 != "mqtt.password"), ("mqtt.password", "wrong")];
        await worker.CreateAsync("source", wrong);
        await worker.AwaitFailureAsync("source", "Not authorized");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Records_are_published_to_an_MQTT_topic_derived_from_the_Kafka_topic(int qos)
    {
        await using var server = await MqttServer.StartAsync();
        await using var worker = await TestWorker.StartAsync();
        var messages = await server.SubscribeAsync("kafka/#", 3, qos);
        var file = Path.Combine(worker.Folder, "in.txt");
        await System.IO.File.WriteAllTextAsync(file, "one\ntwo\nthree\n", TestContext.Current.CancellationToken);
        await worker.CreateAsync("lines", ("connector.class", "FileStreamSource"), ("file", file), ("topic", "lines"), ("value.converter", Text));
        await worker.CreateAsync(
            "sink",
            [
                .. Login(server),
                ("connector.class", "MqttSink"),
                ("topics", "lines"),
                ("mqtt.topic", "kafka/${topic}"),
                ("mqtt.qos", $"{qos}"),
                ("value.converter", Text),
            ]
        );
        Assert.Equal(["kafka/lines one", "kafka/lines two", "kafka/lines three"], await messages());
    }

    [Theory]
    [InlineData("mqtt.topics", "a/#/b", "is not an MQTT filter")]
    [InlineData("mqtt.server.uri", "http://x", "must be addresses such as")]
    [InlineData("mqtt.qos", "3", "Value must be no more than 2")]
    public async Task An_invalid_configuration_is_rejected(string key, string value, string reason)
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        var config = new System.Text.Json.Nodes.JsonObject
        {
            ["connector.class"] = "MqttSource",
            ["mqtt.server.uri"] = "tcp://h:1",
            ["mqtt.topics"] = "t",
            ["kafka.topic"] = "t",
            [key] = value,
        };
        var (status, answer) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config.ToJsonString());
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(reason, (string?)answer!["message"], StringComparison.Ordinal);
    }

    // Reads the body of a packet shorter than 128 bytes. Returns an empty array at the end of the stream.
    private static async Task<byte[]> ReadPacketAsync(Stream stream)
    {
        var head = new byte[2];
        if (await stream.ReadAtLeastAsync(head, 2, throwOnEndOfStream: false) < 2)
            return [];
        var rest = new byte[head[1]];
        await stream.ReadExactlyAsync(rest);
        return rest;
    }

    private static SinkRecord Record(long offset, string key, string value) =>
        new()
        {
            Topic = "t",
            Partition = 0,
            OriginalTopic = "t",
            OriginalPartition = 0,
            Offset = offset,
            Key = key,
            Value = value,
        };

    private static async Task<SinkTaskContext> StartAsync(MqttSinkTask sink, MqttServer server, IErrantRecordReporter? errants)
    {
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = errants,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        var config = Login(server).Append(("mqtt.topic", "k/${key}")).ToDictionary(pair => pair.Item1, pair => pair.Item2);
        await sink.StartAsync(context, config, TestContext.Current.CancellationToken);
        return context;
    }

    private static (string, string)[] Login(MqttServer server) => [("mqtt.server.uri", server.Url), ("mqtt.username", "device"), ("mqtt.password", "secret")];

    // A worker with this key records its log.
    private static Task<TestWorker> StartWorkerWithLogAsync() =>
        TestWorker.StartAsync(properties: new Dictionary<string, string> { ["config.providers"] = "" });

    private static (string, string)[] Source(MqttServer server, params (string, string)[] more) =>
        [
            .. Login(server),
            ("connector.class", "io.confluent.connect.mqtt.MqttSourceConnector"),
            ("kafka.topic", "mqtt"),
            ("key.converter", Text),
            ("value.converter", "org.apache.kafka.connect.converters.ByteArrayConverter"),
            .. more,
        ];

    private sealed class Reporter(Action<SinkRecord, Exception> report) : IErrantRecordReporter
    {
        public Task ReportAsync(SinkRecord record, Exception error)
        {
            report(record, error);
            return Task.CompletedTask;
        }
    }
}
