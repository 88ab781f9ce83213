using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Cli.Tests.Explain;

public sealed class ExplainVerbTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Explain_and_health_report_deleted_offsets_but_only_explain_fails()
    {
        await broker.RunWithAsync("a\nb\nc\nd\n", "kafka-console-producer", "--topic", "trimmed");
        await broker.RunAsync("kafka-console-consumer", "--topic", "trimmed", "--group", "late", "--from-beginning", "--max-messages", "1");
        using var offsets = new TemporaryFile("""{"version":1,"partitions":[{"topic":"trimmed","partition":0,"offset":3}]}""");
        await broker.RunAsync("kafka-delete-records", "--offset-json-file", offsets.Path);

        var text = await broker.RunAsync("explain", "group", "late", "--observe-seconds", "0");
        Assert.Equal((1, ""), (text.Status, text.Error));
        Assert.StartsWith("FAULT    Up to 2 records of trimmed-0 were deleted before group late committed them.", text.Out, StringComparison.Ordinal);
        var json = JsonNode.Parse((await broker.RunAsync("explain", "group", "late", "--observe-seconds", "0", "--json")).Out)!;
        Assert.Equal(("offset-before-start", 2), ((string)json["findings"]![0]!["code"]!, (int)json["findings"]![0]!["evidence"]!["deleted"]!));
        Assert.Equal("""[{"topic":"trimmed","partition":0,"start":3,"end":4,"lastStable":4,"committed":1}]""", json["offsets"]!.ToJsonString());

        var health = await broker.RunAsync("cluster", "health");
        Assert.Equal(0, health.Status);
        Assert.Contains("INFO      Up to 2 records of trimmed-0", health.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("group", "expected group NAME")]
    [InlineData("queue orders", "but got 'queue orders'")]
    [InlineData("topic orders --observe-seconds 9999", "must be between")]
    [InlineData("topic orders --connect http://localhost:1", "applies only to a connector")]
    [InlineData("connector sink --connect localhost", "must be a URL")]
    public async Task Explain_rejects_invalid_arguments(string arguments, string expected)
    {
        var run = await broker.RunAsync("explain", arguments.Split(' '));
        Assert.NotEqual(0, run.Status);
        Assert.Contains(expected, string.Join(' ', run.Error.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_untrusted_worker_is_answered_with_the_keys_of_the_connection_file() =>
        Assert.Contains("connect.ssl.truststore.location", WorkerAdvice.For(new HttpRequestException(HttpRequestError.SecureConnectionError)));

    [Fact]
    public async Task An_unreachable_worker_is_reported_without_its_password()
    {
        var run = await broker.RunAsync("explain", "connector", "sink", "--connect", $"http://admin:secret@127.0.0.1:{FreePorts.Next()}");
        Assert.Equal(1, run.Status);
        Assert.Contains("Failed to read from Kafka Connect", run.Error, StringComparison.Ordinal);
        Assert.Contains("Start the worker", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_names_the_state_of_each_sink()
    {
        var (folder, rest) = (Directory.CreateTempSubdirectory("explain").FullName, $"http://127.0.0.1:{FreePorts.Next()}");
        using var properties = new TemporaryFile(
            $"""
            bootstrap.servers={broker.Servers}
            key.converter=StringConverter
            value.converter=JsonConverter
            value.converter.schemas.enable=false
            listeners={rest}
            offset.storage.file.filename={folder}/offsets
            """
        );
        await broker.RunWithAsync("{\"n\":1}\n{\"n\":2}\n", "kafka-console-producer", "--topic", "readings");
        await broker.RunWithAsync("{\"n\":1}\nnot json\n", "kafka-console-producer", "--topic", "mixed");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        using var http = new HttpClient();
        var worker = VerbRun.RunUntilAsync(["connect-standalone", properties.Path], stop.Token);
        try
        {
            await Wait.UntilAsync(async () => (await ExplainAsync("unknown")).Contains("connector-missing", StringComparison.Ordinal));
            await Task.WhenAll(
                ExpectAsync("working", "\"findings\":[],\"unknown\":[]"),
                ExpectAsync("failing", "connector-failed", "topics=mixed"),
                ExpectAsync("skipping", "has skipped 1 and sent 0", "topics=mixed", "errors.tolerance=all"),
                ExpectAsync("filtering", "connector-filtering", "transforms=drop", "transforms.drop.type=org.apache.kafka.connect.transforms.Filter"),
                ExpectAsync(
                    "waiting",
                    "connector-waiting",
                    "connector.class=io.confluent.connect.http.HttpSinkConnector",
                    $"http.api.url=http://127.0.0.1:{FreePorts.Next()}"
                ),
                ExpectAsync(
                    "buffering",
                    "flush.size",
                    "connector.class=io.confluent.connect.hdfs.HdfsSinkConnector",
                    "format.class=io.confluent.connect.hdfs.json.JsonFormat",
                    $"store.url=file://{folder}/lake",
                    "flush.size=1000"
                )
            );
            (await http.PutAsync($"{rest}/connectors/working/pause", null, Token)).EnsureSuccessStatusCode();
            await UntilExplainedAsync("working", "Connector working is PAUSED");
        }
        finally
        {
            await stop.CancelAsync();
            await worker;
            Directory.Delete(folder, recursive: true);
        }

        async Task ExpectAsync(string name, string expected, params string[] settings)
        {
            var config = new Dictionary<string, string> { ["connector.class"] = "FileStreamSink", ["topics"] = "readings" };
            foreach (var pair in settings.Select(setting => setting.Split('=', 2)))
                config[pair[0]] = pair[1];
            if (config["connector.class"] == "FileStreamSink")
                config["file"] = $"{folder}/{name}.txt";
            using var response = await http.PutAsJsonAsync($"{rest}/connectors/{name}/config", config, Token);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Token));
            await UntilExplainedAsync(name, expected);
        }

        Task UntilExplainedAsync(string name, string expected)
        {
            var last = "";
            return Wait.UntilAsync(expected, async () => (last = await ExplainAsync(name)).Contains(expected, StringComparison.Ordinal), () => last);
        }

        async Task<string> ExplainAsync(string name) =>
            (await broker.RunAsync("explain", "connector", name, "--connect", rest, "--observe-seconds", "1", "--json")).Out;
    }
}
