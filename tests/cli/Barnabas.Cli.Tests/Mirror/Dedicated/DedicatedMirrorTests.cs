using System.Net;
using Barnabas.Cli.Tests.Mirror.Support;
using Barnabas.Cli.Tests.Support;
using static Barnabas.Cli.Tests.Mirror.Support.MirroredCluster;

namespace Barnabas.Cli.Tests.Mirror.Dedicated;

/// <summary>connect-mirror-maker between two single brokers, with the default replication factors.</summary>
public sealed class DedicatedMirrorTests : IAsyncLifetime
{
    private const string Formatters = "org.apache.kafka.connect.mirror.formatters.";

    private static readonly HttpClient Http = new();

    private MirroredCluster _a = null!;
    private MirroredCluster _b = null!;

    public async ValueTask InitializeAsync() => (_a, _b) = (await StartAsync(), await StartAsync());

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Fact]
    public async Task A_stop_commits_offsets_and_a_restart_applies_the_changed_file()
    {
        await _a.WriteAsync("kept", Numbers(0, 10));
        await _a.WriteAsync("removed", Numbers(0, 10));
        await _a.WriteAsync("added", Numbers(0, 10));
        await using (var first = Start("topics=kept,removed"))
        {
            await _b.UntilCountAsync(first, "A.kept", 10);
            await _b.UntilCountAsync(first, "A.removed", 10);
            await first.StopAsync();
        }

        await _a.WriteAsync("kept", Numbers(10, 10));
        await _a.WriteAsync("removed", Numbers(10, 10));
        await using var second = Start("topics=kept,added");
        await _b.UntilCountAsync(second, "A.kept", 20);
        await _b.UntilCountAsync(second, "A.added", 10);
        await second.StopAsync();

        Assert.Equal(Numbers(0, 20), await _b.ValuesAsync("A.kept"));
        Assert.Equal(Numbers(0, 10), await _b.ValuesAsync("A.removed"));
    }

    [Fact]
    public async Task Both_directions_run_with_metrics_by_flow_and_internal_topics_that_the_formatters_print()
    {
        var metrics = $"127.0.0.1:{FreePorts.Next()}";
        await _a.WriteAsync("orders", Numbers(0, 10));
        await _b.WriteAsync("orders", Numbers(100, 5));
        await _a.CommitAsync("shop", "orders", 4);

        // Otherwise the source connector can list the topics before the opposite flow has created this one.
        await _a.CreateAsync("heartbeats");
        await using var mirror = Start(
            "B->A.enabled=true",
            "emit.heartbeats.enabled=true",
            "emit.checkpoints.interval.seconds=1",
            $"barnabas.metrics.listener={metrics}"
        );
        await _a.UntilCountAsync(mirror, "B.orders", 5);
        await _b.UntilCountAsync(mirror, "A.orders", 10);
        await _b.UntilCountAsync(mirror, "A.heartbeats", 1);
        await _b.UntilCountAsync(mirror, "A.checkpoints.internal", 1);

        var series = (await Http.GetStringAsync(new Uri($"http://{metrics}/metrics"))).Split('\n');
        foreach (var name in MonitoringFiles.Metrics.Where(name => name.StartsWith("barnabas_mirror_", StringComparison.Ordinal)))
            Assert.Contains($"# TYPE {name} gauge", series);
        foreach (var flow in (string[])["A->B", "B->A"])
        {
            Assert.Contains($"barnabas_mirror_flow_started{{flow=\"{flow}\"}} 1", series);
            Assert.Contains(series, line =>
                line.StartsWith("kafka_connect_mirror_", StringComparison.Ordinal) && line.Contains($"flow=\"{flow}\"", StringComparison.Ordinal)
            );
        }

        Assert.Matches(
            @"^Checkpoint\{consumerGroupId=shop, topicPartition=A\.orders-0, upstreamOffset=4, downstreamOffset=[0-4], metadata=}\n$",
            await PrintAsync(_b, "A.checkpoints.internal", "CheckpointFormatter")
        );
        Assert.Matches(
            @"^Heartbeat\{sourceClusterAlias=B, targetClusterAlias=A, timestamp=\d{13}}\n$",
            await PrintAsync(_b, "A.heartbeats", "HeartbeatFormatter")
        );
        Assert.Matches(
            @"^OffsetSync\{topicPartition=\w+-0, upstreamOffset=\d+, downstreamOffset=\d+}\n$",
            await PrintAsync(_a, "mm2-offset-syncs.B.internal", "OffsetSyncFormatter")
        );
        Assert.False(await _a.HasAsync("B.A.orders"));
    }

    [Fact]
    [LongScenario]
    public async Task Two_processes_without_the_REST_API_discover_new_topics_and_fail_over()
    {
        string[] settings = ["tasks.max=4", "refresh.topics.interval.seconds=1"];
        await _a.CreateAsync("orders", 4);
        await _a.WriteAsync("orders", Numbers(0, 100));
        await using var first = Start(settings);
        await _b.UntilCountAsync(first, "A.orders", 100);
        await using var second = Start(settings);
        await second.UntilPrintedAsync("Task MirrorSourceConnector-");

        await _a.WriteAsync("later", Numbers(0, 10));
        await _b.UntilCountAsync(first, "A.later", 10);
        Assert.DoesNotContain("Connector MirrorSourceConnector", second.Output, StringComparison.Ordinal);
        await first.StopAsync();
        await _a.WriteAsync("orders", Numbers(100, 100));
        await _b.UntilCountAsync(second, "A.orders", 200);

        Assert.Equal(Numbers(0, 200), await _b.ValuesAsync("A.orders"));
    }

    [Fact]
    public async Task Exactly_once_workers_fence_through_the_internal_REST_API_which_serves_nothing_else()
    {
        var url = $"http://127.0.0.1:{FreePorts.Next()}";
        string[] settings = ["tasks.max=4", "B.exactly.once.source.support=enabled", "dedicated.mode.enable.internal.rest=true"];
        await _a.CreateAsync("orders", 4);
        await _a.WriteAsync("orders", Numbers(0, 100));
        await using var leader = Start([.. settings, $"listeners={url}"]);
        await _b.UntilCountAsync(leader, "A.orders", 100);
        await using var follower = Start([.. settings, "listeners=http://127.0.0.1:0"]);
        await follower.UntilPrintedAsync("Task MirrorSourceConnector-");
        await _a.WriteAsync("orders", Numbers(100, 100));
        await _b.UntilCountAsync(follower, "A.orders", 200);

        Assert.Equal(Numbers(0, 200), await _b.ValuesAsync("A.orders"));
        Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(HttpMethod.Put, $"{url}/A/B/connectors/MirrorSourceConnector/fence"));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(HttpMethod.Put, $"{url}/A/C/connectors/MirrorSourceConnector/fence"));
        foreach (var path in (string[])["/", "/connectors", "/A/B/connectors", "/admin/loggers"])
            Assert.Equal(HttpStatusCode.NotFound, await SendAsync(HttpMethod.Get, url + path));
    }

    [Fact]
    public async Task An_oversized_record_is_reported_in_the_log_with_its_flow()
    {
        await _a.WriteAsync("orders", new string('x', 5000));
        await using var mirror = Start("B.producer.max.request.size=2000");

        await mirror.UntilPrintedAsync("WARN [A->B] Task MirrorSourceConnector-0 paused the source partition");
    }

    [Fact]
    public async Task An_explicit_replication_factor_is_never_lowered()
    {
        await using var mirror = Start("offset.storage.replication.factor=3");

        Assert.Equal(1, await mirror.Exit);
        Assert.Matches(@"Stopping due to error: flow A->B: .*offset\.storage\.replication\.factor", mirror.Output);
    }

    [Fact]
    public async Task A_flow_that_cannot_start_does_not_stop_the_others()
    {
        await _a.WriteAsync("orders", Numbers(0, 10));
        await using var mirror = Start(
            "clusters=A,B,C",
            "A->C.enabled=true",
            $"C.bootstrap.servers=127.0.0.1:{FreePorts.Next()}",
            "C.request.timeout.ms=200",
            "C.default.api.timeout.ms=200"
        );

        await mirror.UntilPrintedAsync("ERROR [A->C] Failed to start the flow");
        await _b.UntilCountAsync(mirror, "A.orders", 10);
        await mirror.StopAsync();
    }

    private static async Task<HttpStatusCode> SendAsync(HttpMethod method, string url)
    {
        using var request = new HttpRequestMessage(method, url);
        using var response = await Http.SendAsync(request);
        return response.StatusCode;
    }

    private static async Task<string> PrintAsync(MirroredCluster cluster, string topic, string formatter)
    {
        string[] first = ["--partition", "0", "--offset", "earliest", "--max-messages", "1"];
        return (
            await VerbRun.RunAsync([
                "kafka-console-consumer",
                "--bootstrap-server",
                cluster.Servers,
                "--topic",
                topic,
                "--formatter",
                Formatters + formatter,
                .. first,
            ])
        ).Out;
    }

    private RunningMirror Start(params string[] settings) =>
        RunningMirror.Dedicated([
            "clusters=A,B",
            $"A.bootstrap.servers={_a.Servers}",
            $"B.bootstrap.servers={_b.Servers}",
            "A->B.enabled=true",
            "emit.heartbeats.enabled=false",
            "offset.storage.partitions=1",
            "status.storage.partitions=1",
            "B.heartbeat.interval.ms=200",
            .. settings,
        ]);
}
