namespace Barnabas.Interop.Tests;

/// <summary>Tests for three-process clusters, both Barnabas-only and mixed with Apache Kafka.</summary>
public sealed class ClusterTests
{
    private const string Topic = "rows";

    // A Kafka controller waits for a dead broker's session to expire, which exceeds the tool's default 1.5 s request timeout.
    private const string RequestTimeoutMs = "60000";

    [Theory]
    [InlineData("barnabas", "barnabas", "barnabas")]
    [LongScenarioData("barnabas", "kafka", "barnabas")]
    public async Task Produce_continues_after_a_node_is_killed_and_the_node_catches_up_on_restart(params string[] kinds)
    {
        await using var cluster = await NodeCluster.StartAsync([.. kinds.Select(kind => kind == "kafka" ? Distribution.ApacheKafka() : Distribution.Barnabas)]);
        string[] at = ["--bootstrap-server", cluster.Bootstrap];
        (await Distribution.Barnabas.RunAsync("kafka-topics", [.. at, "--create", "--topic", Topic, "--partitions", "3"])).EnsureSuccess();
        await WriteAsync(at, 0);
        await cluster.KillAsync(0);
        await WriteAsync(at, 1);
        await cluster.RestartAsync(0);
        await cluster.AwaitInSyncAsync();
        await cluster.KillAsync(2);
        await WriteAsync(at, 2);
        var read = (await Distribution.Barnabas.RunAsync("kafka-console-consumer", [.. at, "--topic", Topic, "--from-beginning", "--max-messages", "300"]))
            .EnsureSuccess()
            .Lines;
        Assert.Equal(Enumerable.Range(0, 300).Select(row => $"{row}").Order(StringComparer.Ordinal), read.Order(StringComparer.Ordinal));
    }

    private static async Task WriteAsync(string[] at, int round) =>
        (
            await Command.RunAsync(
                Distribution.Barnabas.Tool("kafka-console-producer"),
                [.. at, "--topic", Topic, "--command-property", "acks=all", "--request-timeout-ms", RequestTimeoutMs],
                string.Concat(Enumerable.Range(round * 100, 100).Select(row => $"{row}\n"))
            )
        ).EnsureSuccess();
}
