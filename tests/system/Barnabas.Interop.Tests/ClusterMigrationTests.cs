using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Barnabas.Interop.Tests;

/// <summary>Migrates a three-node Apache Kafka cluster to a three-node Barnabas cluster with <c>barnabas mirror</c>.</summary>
[Collection(Alone.Name)]
public sealed class ClusterMigrationTests
{
    private const string Topic = "orders";
    private const int ConsumedOnSource = 1500;
    private static readonly string Launcher = Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas");

    private static readonly string[] Settings =
    [
        "broker.session.timeout.ms=4000",
        "broker.heartbeat.interval.ms=500",
        "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
    ];

    [Fact]
    public async Task A_group_that_moves_sees_every_record_once_although_the_mirror_and_a_broker_on_each_side_are_killed()
    {
        var kafka = Distribution.ApacheKafka();
        // A run without the long scenarios starts only one JVM for the source.
        var other = LongScenario.IsIncluded ? kafka : Distribution.Barnabas;
        await using var source = await NodeCluster.StartAsync([other, kafka, other], Settings);
        await using var target = await NodeCluster.StartAsync([.. Enumerable.Repeat(Distribution.Barnabas, 3)], Settings);
        string[] atSource = ["--bootstrap-server", source.Bootstrap, "--topic", Topic];
        string[] mirror = ["mirror", "--from", source.Bootstrap, "--to", target.Bootstrap];
        await source.AwaitInSyncAsync();
        (await Distribution.Barnabas.RunAsync("kafka-topics", [.. atSource, "--create", "--partitions", "6"])).EnsureSuccess();

        // Transaction markers make the offsets differ between the clusters. The values of the two producers differ in their prefix.
        string[] transactional = ["--transactional-id", "load", "--transaction-duration-ms", "100", "--payload-monotonic"];
        (
            await Distribution.Barnabas.RunAsync("kafka-producer-perf-test", [.. atSource, .. transactional, "--num-records", "2000", "--throughput", "2000"])
        ).EnsureSuccess();
        using var load = new PrintingProcess(
            Distribution.Barnabas.Tool("kafka-verifiable-producer"),
            [.. atSource, "--throughput", "500", "--acks", "-1", "--value-prefix", "7"]
        );
        string[] before;
        using (var killed = new PrintingProcess(Launcher, mirror))
        {
            await AwaitProgressAsync(killed);
            before = await ConsumeAsGroupAsync(source, ConsumedOnSource);
        }

        using var resumed = new PrintingProcess(Launcher, mirror);
        await AwaitProgressAsync(resumed);
        await Task.WhenAll(source.KillAsync(0), target.KillAsync(1));
        await AwaitAcknowledgementsAsync(load, 2000);
        await Task.WhenAll(source.RestartAsync(0), target.RestartAsync(1));
        await AwaitAcknowledgementsAsync(load, 500);
        await load.EndAsync();

        var begin = Stopwatch.GetTimestamp();
        CommandResult verified;
        do verified = await Command.RunAsync(Launcher, [.. mirror, "--verify", "--idle-seconds", "2"]);
        while (verified.ExitCode != 0 && Stopwatch.GetElapsedTime(begin) < Command.DefaultTimeout);
        Assert.StartsWith("Cutover is safe", verified.EnsureSuccess().Lines[^1], StringComparison.Ordinal);

        // The second mirror has outlived the failures of both brokers.
        Assert.Equal(0, await resumed.EndAsync());

        // The expected records come from the source itself. The group's consumer is Apache Kafka's.
        var written = await ReadAllAsync(source);
        Assert.True(written.Length >= 4500, $"{written.Length} records");
        var after = await ConsumeAsGroupAsync(target, written.Length - before.Length);
        Assert.Equal(written.Order(StringComparer.Ordinal), before.Concat(after).Order(StringComparer.Ordinal));
        Assert.Equal(written.Length, (await ReadAllAsync(target)).Length);
    }

    private static Task AwaitProgressAsync(PrintingProcess mirror) =>
        mirror.WaitForAsync(line => line.Contains(", copied ", StringComparison.Ordinal) && !line.Contains(", copied 0 ", StringComparison.Ordinal));

    private static Task AwaitAcknowledgementsAsync(PrintingProcess producer, int count)
    {
        var since = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return producer.WaitForAsync(line =>
            line.Contains("producer_send_success", StringComparison.Ordinal) && (long)JsonNode.Parse(line)!["timestamp"]! > since && --count == 0
        );
    }

    private static async Task<string[]> ConsumeAsGroupAsync(NodeCluster cluster, int count) =>
        (
            await Distribution
                .ApacheKafka()
                .RunAsync("kafka-console-consumer", [.. ConsumerArguments(cluster), "--max-messages", $"{count}", "--group", "billing"])
        )
            .EnsureSuccess()
            .Lines;

    private static async Task<string[]> ReadAllAsync(NodeCluster cluster) =>
        (await Distribution.Barnabas.RunAsync("kafka-console-consumer", [.. ConsumerArguments(cluster), "--timeout-ms", "5000"])).Lines;

    private static string[] ConsumerArguments(NodeCluster cluster) =>
        ["--bootstrap-server", cluster.Bootstrap, "--topic", Topic, "--from-beginning", "--isolation-level", "read_committed"];
}
