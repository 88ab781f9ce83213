using System.Text.Json;
using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Tests for kafka-reassign-partitions on a three-node cluster.</summary>
public sealed class ReassignmentTests
{
    private const string Plan =
        "{\"version\":1,\"partitions\":[{\"topic\":\"heavy\",\"partition\":0,\"replicas\":[2,3]},{\"topic\":\"heavy\",\"partition\":1,\"replicas\":[1,3]}]}";

    [Fact]
    public async Task A_throttled_reassignment_reports_progress_and_clears_throttles_on_completion()
    {
        await using var cluster = await TestCluster.StartAsync();
        await RunAsync("kafka-topics", "--create", "--topic", "heavy", "--replica-assignment", "1:2,2:3");
        await RunAsync("kafka-producer-perf-test", "--topic", "heavy", "--num-records", "3000", "--record-size", "1000", "--throughput", "-1");
        using var plan = new TemporaryFile(Plan);

        var started = await RunAsync("kafka-reassign-partitions", "--execute", "--reassignment-json-file", plan.Path, "--throttle", "1");
        Assert.Contains("The inter-broker throttle limit was set to 1 B/s\nSuccessfully started partition reassignments for heavy-0,heavy-1\n", started);
        var topic = await RunAsync("kafka-configs", "--describe", "--entity-type", "topics", "--entity-name", "heavy");
        Assert.Contains("leader.replication.throttled.replicas=0:1,0:2,1:2,1:3 ", topic);
        Assert.Contains("follower.replication.throttled.replicas=0:3,1:1 ", topic);
        foreach (var id in (string[])["1", "2", "3"])
            Assert.Contains(
                "leader.replication.throttled.rate=1 ",
                await RunAsync("kafka-configs", "--describe", "--entity-type", "brokers", "--entity-name", id)
            );

        // 3 MB plus batch overhead, almost none of which has been copied.
        var followed = await VerbRun.RunOnTerminalAsync(
            "kafka-reassign-partitions",
            "--bootstrap-server",
            cluster.BootstrapServers,
            "--verify",
            "--reassignment-json-file",
            plan.Path
        );
        Assert.Matches(
            "Reassignment of partition heavy-0 is still in progress.\nReassignment of partition heavy-1 is still in progress.\n\n"
                + "[0-2] of 3 MB copied, replicas in progress: 2\n",
            followed.Out
        );

        var ended = await RunAsync(
            "kafka-reassign-partitions",
            "--execute",
            "--additional",
            "--wait",
            "--reassignment-json-file",
            plan.Path,
            "--throttle",
            "100000000"
        );
        Assert.EndsWith(
            "Status of partition reassignment:\nReassignment of partition heavy-0 is completed.\nReassignment of partition heavy-1 is completed.\n"
                + "\nClearing broker-level throttles on brokers 1,2,3\nClearing topic-level throttles on topic heavy\n",
            ended,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("throttled", await RunAsync("kafka-configs", "--describe", "--entity-type", "topics", "--entity-name", "heavy"));
        Assert.DoesNotContain("throttled", await RunAsync("kafka-configs", "--describe", "--entity-type", "brokers", "--entity-name", "1"));

        async Task<string> RunAsync(string tool, params string[] arguments)
        {
            var run = await VerbRun.RunAsync([tool, "--bootstrap-server", cluster.BootstrapServers, .. arguments]);
            Assert.True(run.Status == 0, run.Out + run.Error);
            return run.Out;
        }
    }

    [Fact]
    public async Task The_printed_rollback_plan_restores_the_original_log_directories()
    {
        await using var cluster = await TestCluster.StartAsync();
        string[] tool = ["kafka-reassign-partitions", "--bootstrap-server", cluster.BootstrapServers, "--execute", "--wait", "--reassignment-json-file"];
        Assert.Equal(
            0,
            (
                await VerbRun.RunAsync(
                    "kafka-topics",
                    "--bootstrap-server",
                    cluster.BootstrapServers,
                    "--create",
                    "--topic",
                    "heavy",
                    "--replica-assignment",
                    "1:2,2:3"
                )
            ).Status
        );
        using var plan = new TemporaryFile(Plan);
        var moved = await VerbRun.RunAsync([.. tool, plan.Path]);
        var before = moved.Out.Split('\n').First(line => line.StartsWith('{'));
        Assert.DoesNotContain(
            "any",
            JsonDocument.Parse(before).RootElement.GetProperty("partitions")[0].GetProperty("log_dirs").EnumerateArray().Select(d => d.GetString())
        );
        using var rollback = new TemporaryFile(before);
        var rolledBack = await VerbRun.RunAsync([.. tool, rollback.Path]);
        Assert.Equal((0, ""), (rolledBack.Status, rolledBack.Error));
        Assert.Contains("Successfully started log directory moves for: ", rolledBack.Out);
        Assert.Contains(
            "Reassignment of partition heavy-0 is completed.\nReassignment of partition heavy-1 is completed.\n"
                + "Reassignment of replica heavy-0-1 completed successfully.\n",
            rolledBack.Out
        );
    }

    [Fact]
    public async Task Replicas_can_be_moved_off_an_offline_broker()
    {
        await using var cluster = await TestCluster.StartAsync();
        Assert.Equal(
            0,
            (
                await VerbRun.RunAsync(
                    "kafka-topics",
                    "--bootstrap-server",
                    cluster.BootstrapServers,
                    "--create",
                    "--topic",
                    "heavy",
                    "--replica-assignment",
                    "1:2:3"
                )
            ).Status
        );
        cluster.Kill(3);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        using var plan = new TemporaryFile("{\"version\":1,\"partitions\":[{\"topic\":\"heavy\",\"partition\":0,\"replicas\":[1,2]}]}");
        var moved = await VerbRun.RunAsync(
            "kafka-reassign-partitions",
            "--bootstrap-server",
            cluster.BootstrapServers,
            "--execute",
            "--wait",
            "--throttle",
            "1000000",
            "--reassignment-json-file",
            plan.Path
        );
        Assert.Equal((0, ""), (moved.Status, moved.Error));
        Assert.EndsWith(
            "Reassignment of partition heavy-0 is completed.\n\nClearing broker-level throttles on brokers 1,2\n"
                + "Clearing topic-level throttles on topic heavy\n",
            moved.Out,
            StringComparison.Ordinal
        );
    }
}
