using System.Text.Json;
using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Maintenance;

/// <summary>Runs the maintenance commands against three nodes with a static quorum.</summary>
public sealed class MaintenanceVerbTests
{
    [Fact]
    public async Task An_interrupted_decommission_resumes_with_changed_topics_and_removes_only_its_own_throttle()
    {
        await using var cluster = await TestCluster.StartAsync();
        await RunAsync(cluster, "topics create heavy --replica-assignment 1:3");
        await RunAsync(cluster, "topics create doomed --replica-assignment 2:3");
        await RunAsync(cluster, "producer-perf-test --topic heavy --num-records 4000 --record-size 1000 --throughput -1");
        await RunAsync(cluster, "configs alter --topic heavy --add-config leader.replication.throttled.replicas=5:1");
        Assert.Contains("static quorum", (await RunAsync(cluster, "cluster decommission 3", status: 1)).Error);
        using var plan = JsonDocument.Parse((await RunAsync(cluster, "cluster decommission 3 --keep-voter --throttle 1 --dry-run --json")).Out);
        Assert.Equal(["[2,1]", "[1,2]"], plan.RootElement.GetProperty("partitions").EnumerateArray().Select(move => move.GetProperty("replicas").GetRawText()));
        Assert.DoesNotMatch("cordoned|throttled", (await RunAsync(cluster, "configs describe --entity-type brokers")).Out);

        using var interrupt = new CancellationTokenSource();
        var first = VerbRun.RunUntilAsync(Arguments(cluster.BootstrapServers, "cluster decommission 3 --keep-voter --throttle 1"), interrupt.Token);
        while (!(await RunAsync(cluster, "reassign-partitions list")).Out.Contains("heavy-0", StringComparison.Ordinal))
            Assert.False(first.IsCompleted);
        await interrupt.CancelAsync();
        Assert.Equal(130, (await first).Status);
        await RunAsync(cluster, "topics delete doomed");
        await RunAsync(cluster, "topics create late --replica-assignment 2:3");
        Assert.Contains("throttled.rate=1 ", (await RunAsync(cluster, "configs describe --entity-type brokers")).Out);

        Assert.Contains("Unregistered broker 3.", (await RunAsync(cluster, "cluster decommission 3 --keep-voter --throttle 100000000")).Out);

        Assert.DoesNotContain("throttled", (await RunAsync(cluster, "configs describe --entity-type brokers")).Out);
        Assert.Contains("leader.replication.throttled.replicas=5:1 ", (await RunAsync(cluster, "configs describe --topic heavy")).Out);
        Assert.Contains("The cluster is healthy: 2 brokers, 3 voters, 2 partitions", (await RunAsync(cluster, "cluster health")).Out);
    }

    [Fact]
    public async Task A_hidden_topic_prevents_a_safe_verdict_and_a_decommission()
    {
        var properties = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        await RunAsync(broker.BootstrapServers, "topics create secret");
        await RunAsync(broker.BootstrapServers, "acls add secret --allow-principal User:owner");

        Assert.Contains("incomplete-view", (await RunAsync(broker.BootstrapServers, "cluster health --can-stop 1 --json", status: 1)).Out);
        Assert.Contains("DescribeConfigs on 1 topic", (await RunAsync(broker.BootstrapServers, "cluster decommission 2", status: 1)).Error);
    }

    [Fact]
    public async Task Unregister_warns_about_a_last_copy_and_decommission_refuses_to_drop_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await RunAsync(cluster, "topics create single --replica-assignment 3");

        var run = await RunAsync(cluster, "kafka-cluster unregister --id 3");

        Assert.Equal("Broker 3 is no longer registered.\n", run.Out);
        Assert.StartsWith("Warning: Broker 3 may have the last copy of these partitions: single-0.", run.Error);
        Assert.Contains("last copy: single-0", (await RunAsync(cluster, "cluster decommission 3 --keep-voter --lower-replication-factor", status: 1)).Error);
    }

    [Fact]
    public async Task Set_replication_lowers_named_topics_only_and_health_fails_without_a_quorum()
    {
        await using var cluster = await TestCluster.StartAsync();
        await RunAsync(cluster, "topics create orders");
        Assert.Contains("do not exist: order\n", (await RunAsync(cluster, "topics set-replication order --replication-factor 2", status: 1)).Error);
        Assert.Equal("Nothing to do.\n", (await RunAsync(cluster, "topics set-replication --all --replication-factor 2")).Out);
        await RunAsync(cluster, "topics set-replication orders --replication-factor 2");
        Assert.Contains("ReplicationFactor: 2", (await RunAsync(cluster, "topics describe orders")).Out);

        cluster.Kill(2);
        cluster.Kill(3);

        Assert.Contains("No active controller", (await RunAsync(cluster, "cluster health --timeout-ms 3000", status: 1)).Out);
    }

    [Theory]
    [InlineData("cluster --help", "    decommission  ")]
    [InlineData("topics --help", "    set-replication  ")]
    [InlineData("topics --bootstrap-server localhost:1 set-replication --help", "--internal")]
    [InlineData("completion words cluster re", "rebalance\n")]
    [InlineData("completion words cluster health --ca", "--can-stop\n")]
    [InlineData("cluster decommission 1 2 --bootstrap-server localhost:1", "error:")]
    [InlineData("cluster rebalance --throttle 0 --bootstrap-server localhost:1", "--throttle:")]
    public async Task Help_completion_and_usage_errors_need_no_cluster(string line, string expected)
    {
        var run = await VerbRun.RunAsync(line.Split(' '));
        Assert.Contains(expected, run.Out + run.Error);
    }

    private static string[] Arguments(string servers, string line) => [.. line.Split(' '), "--bootstrap-server", servers];

    private static Task<VerbRun> RunAsync(TestCluster cluster, string line, int status = 0) => RunAsync(cluster.BootstrapServers, line, status);

    private static async Task<VerbRun> RunAsync(string servers, string line, int status = 0)
    {
        var run = await VerbRun.RunAsync(Arguments(servers, line));
        Assert.True(run.Status == status, $"{line} exited with code {run.Status}:\n{run.Out}{run.Error}");
        return run;
    }
}
