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

/// <summary>Persistent sessions across reconfigurations, and the sink's handling of failures that name no cause.</summary>
public sealed class MqttRecoveryTests : IOffsetReader, IErrantRecordReporter
{
    private readonly Dictionary<KeyValuePair<string, object?>, IReadOnlyDictionary<string, object?>?> _offsets = [];
    private readonly List<long> _reported = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("5")]
    [InlineData("3.1.1")]
    public async Task Reconfiguration_neither_loses_nor_repeats_messages(string version)
    {
        await using var server = await MqttServer.StartAsync();
        await server.PublishAsync("a", "retained", 1, "-r");
        Assert.Equal(["retained"], await RunAsync(server, version, "a,b", 2, "a", "b"));

        await server.PublishAsync("b", "queued for the second task", 1);
        Assert.Equal(["queued for the second task"], await RunAsync(server, version, "a,b,c", 1, "a", "b"));

        // By position, c would move to the second task. The filter b is removed.
        await server.PublishAsync("d", "retained for a new filter", 1, "-r");
        Assert.Equal(["retained for a new filter"], await RunAsync(server, version, "a,c,e,d", 2, "a", "d"));
        await server.PublishAsync("b", "removed", 1);
        await server.PublishAsync("c", "once", 1);
        Assert.Equal(["once"], await RunAsync(server, version, "a,c,e,d", 2, "a", "d"));
    }

    [Theory]
    [InlineData("tcp", false)]
    [InlineData("tcp", true)]
    [InlineData("ssl", false)]
    [InlineData("ssl", true)]
    [InlineData("ws", false)]
    [InlineData("wss", true)]
    public async Task A_sink_that_starts_behind_a_proxy_that_closes_connections_waits(string scheme, bool readsRequest)
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var closing = Task.Run(CloseConnectionsAsync, Token);
        string? reason = null;
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            WaitsFor = text =>
            {
                if (text?.StartsWith("No MQTT server", StringComparison.Ordinal) != true)
                    return;
                reason = text;
                stop.Cancel();
            },
        };
        var config = new Dictionary<string, string> { ["mqtt.server.uri"] = $"{scheme}://{proxy.LocalEndpoint}", ["mqtt.topic"] = "t" };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new MqttSinkTask().StartAsync(context, config, stop.Token));
        Assert.NotNull(reason);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => closing);

        async Task CloseConnectionsAsync()
        {
            while (true)
            {
                using var client = await proxy.AcceptSocketAsync(stop.Token);
                if (readsRequest)
                    await client.ReceiveAsync(new byte[8192], stop.Token);
            }
        }
    }

    [Fact]
    public async Task Session_without_a_stored_offset_keeps_its_queued_messages()
    {
        await using var server = await MqttServer.StartAsync();
        await RunAsync(server, "5", "a,b", 2, "a", "b");
        _offsets.Clear();
        await server.PublishAsync("b", "queued", 1);
        Assert.Equal(["queued"], await RunAsync(server, "5", "a,b", 2, "a", "b"));
    }

    [Theory]
    [InlineData("5")]
    [InlineData("3.1.1")]
    public async Task A_filter_that_is_removed_after_an_offset_reset_is_unsubscribed_and_queued_messages_are_kept(string version)
    {
        await using var server = await MqttServer.StartAsync();
        await RunAsync(server, version, "a,b/+", 1, "a");
        Assert.True(_offsets.Remove(new("session", "c-0")));
        await server.PublishAsync("a", "queued", 1);
        Assert.Equal(["queued"], await RunAsync(server, version, "a", 1, "a"));
        await server.PublishAsync("b/1", "removed", 1);
        Assert.Empty(await RunAsync(server, version, "a", 1, "a"));
    }

    [Fact]
    public async Task A_removed_filter_is_unsubscribed_with_the_offsets_of_an_earlier_release()
    {
        await using var server = await MqttServer.StartAsync();
        await RunAsync(server, "5", "a,b", 1, "a");
        Assert.True(_offsets.Remove(new(SourceConnector.StateField, "c-0")));
        await RunAsync(server, "5", "a", 1, "a");
        await server.PublishAsync("b", "removed", 1);
        Assert.Empty(await RunAsync(server, "5", "a", 1, "a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_record_that_makes_the_server_disconnect_is_skipped_if_other_records_are_acknowledged(int invalid)
    {
        await using var server = await MqttServer.StartAsync();

        // Mosquitto closes the connection if a topic has more than 200 levels.
        var records = Records(offset => offset == invalid ? string.Concat(Enumerable.Repeat("x/", 300)) : "a");
        Assert.Null(await PutAsync(Login(server), records));
        Assert.Equal([invalid], _reported);
    }

    [Theory]
    [InlineData(null, typeof(RetriableException))]
    [InlineData((byte)0x80, typeof(RetriableException))]
    [InlineData((byte)0x87, typeof(ConnectException))]
    public async Task Server_that_fails_every_publish_skips_no_record(byte? reasonCode, Type expected)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ServeAsync();
        Assert.IsType(expected, await PutAsync(new() { ["mqtt.server.uri"] = $"tcp://{listener.LocalEndpoint}" }, Records(_ => "a")));
        Assert.Empty(_reported);
        listener.Stop();
        await Task.WhenAny(serving);

        // Ends with an exception when the listener stops.
        async Task ServeAsync()
        {
            while (true)
                _ = RespondAsync(await listener.AcceptTcpClientAsync(Token));
        }

        // Accepts CONNECT, then rejects each PUBLISH, or closes the connection if there is no reason code.
        async Task RespondAsync(TcpClient client)
        {
            using var owned = client;
            var stream = client.GetStream();
            for (var header = new byte[2]; await stream.ReadAtLeastAsync(header, 2, throwOnEndOfStream: false, Token) == 2; )
            {
                var packet = new byte[header[1]];
                await stream.ReadExactlyAsync(packet, Token);
                if (header[0] == 0x10)
                    await stream.WriteAsync(new byte[] { 0x20, 3, 0, 0, 0 }, Token);
                else if (header[0] == 0x32 && reasonCode is { } code)
                    await stream.WriteAsync(new byte[] { 0x40, 4, packet[3], packet[4], code, 0 }, Token);
                else
                    return;
            }
        }
    }

    Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> IOffsetReader.ReadAsync(
        IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlyList<IReadOnlyDictionary<string, object?>?>>([.. partitions.Select(key => _offsets.GetValueOrDefault(key.Single()))]);

    Task IErrantRecordReporter.ReportAsync(SinkRecord record, Exception error)
    {
        _reported.Add(record.Offset);
        return Task.CompletedTask;
    }

    private static Dictionary<string, string> Login(MqttServer server) =>
        new()
        {
            ["mqtt.server.uri"] = server.Url,
            ["mqtt.username"] = "device",
            ["mqtt.password"] = "secret",
        };

    private static List<SinkRecord> Records(Func<int, string> key) =>
        [
            .. Enumerable
                .Range(0, 3)
                .Select(offset => new SinkRecord
                {
                    Topic = "t",
                    Partition = 0,
                    OriginalTopic = "t",
                    OriginalPartition = 0,
                    Offset = offset,
                    Key = key(offset),
                    Value = "v",
                }),
        ];

    // Returns the exception of the last of up to 15 attempts.
    private async Task<Exception?> PutAsync(Dictionary<string, string> config, List<SinkRecord> records)
    {
        config["mqtt.topic"] = "${key}";
        var sink = new MqttSinkTask();
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = this,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        await sink.StartAsync(context, config, Token);
        Exception? error;
        var attempts = 0;
        do error = await Record.ExceptionAsync(() => sink.PutOrRetryAsync(context, records));
        while (error is RetriableException && ++attempts < 15);
        await sink.StopAsync();
        return error;
    }

    // Runs the tasks until a marker has arrived for each marker topic (one per session), and returns the other messages.
    private async Task<List<string>> RunAsync(MqttServer server, string version, string filters, int maxTasks, params string[] markerTopics)
    {
        var config = Login(server);
        (config["mqtt.topics"], config["kafka.topic"], config["mqtt.version"]) = (filters, "t", version);
        var connector = new MqttSourceConnector();
        await connector.StartAsync(null!, config, Token);
        var tasks = new List<MqttSourceTask>();
        foreach (var (number, taskConfig) in connector.TaskConfigs(maxTasks).Index())
        {
            tasks.Add(new MqttSourceTask());
            SourceTaskContext context = new()
            {
                ConnectorName = "c",
                TaskNumber = number,
                Offsets = this,
                Time = TimeProvider.System,
                Logger = NullLogger.Instance,
            };
            await tasks[number].StartAsync(context, taskConfig, Token);
        }

        var marker = $"marker {Guid.NewGuid()}";
        foreach (var topic in markerTopics)
            await server.PublishAsync(topic, marker, 1);
        var values = new List<string>();
        foreach (var (number, task) in tasks.Index())
        {
            await TestWorker.AwaitAsync($"task {number} has received its markers", async () =>
            {
                foreach (var record in await task.PollAsync(Token))
                {
                    if (record.Value is byte[] payload)
                        values.Add(System.Text.Encoding.UTF8.GetString(payload));
                    else
                        _offsets[record.SourcePartition!.Single()] = record.SourceOffset;
                    await task.CommitRecordAsync(record, null);
                }

                return values.Count(value => value == marker) >= markerTopics.Length * (number + 1) / tasks.Count;
            });
            await task.StopAsync();
        }

        return values.FindAll(value => value != marker);
    }
}
