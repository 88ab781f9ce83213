using Barnabas.Client.Admin;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using static Barnabas.Cli.Tests.Maintenance.ModelClusters;

namespace Barnabas.Cli.Tests.Maintenance;

public sealed class HealthCheckTests
{
    private static readonly PartitionState Orders = PartitionOf("orders", 0, [1, 2, 3]) with { MinIsr = 2 };

    [Fact]
    public void A_node_can_stop_exactly_if_stopping_it_causes_no_critical_problem() =>
        ForEachSeed(random =>
        {
            var cluster = RandomCluster(random);
            var minIsr = random.Next(1, 3);
            cluster = cluster with { Partitions = [.. cluster.Partitions.Select(partition => partition with { MinIsr = minIsr })] };
            foreach (var id in cluster.Brokers.Keys.OrderBy(_ => random.Next()))
            {
                var isHarmless = HealthChecks.Run(cluster.Fail(id)).TrueForAll(finding => finding.Severity != Severity.Critical);
                Assert.Equal(isHarmless, NodeSafety.CheckStop(cluster, id).Count == 0);
                cluster = isHarmless ? cluster.Fail(id) : cluster;
            }
        });

    [Fact]
    public void A_rolling_restart_waits_for_the_quorum_and_for_the_other_replicas()
    {
        var cluster = ClusterOf(3, Orders, PartitionOf("single", 0, [1]));
        var lagging = cluster with { Partitions = [Orders with { Isr = [1, 2] }] };

        Assert.Null(NodeSafety.FindRestartObstacle(cluster, 1));
        Assert.Equal("Replicas are not in sync: orders-0.", NodeSafety.FindRestartObstacle(lagging, 1));
        Assert.Null(NodeSafety.FindRestartObstacle(lagging, 3));
        Assert.NotNull(NodeSafety.FindLag(lagging.Partitions));
        Assert.Null(NodeSafety.FindLag([Orders with { Isr = [1, 2], Adding = [3] }]));
        Assert.Contains("majority", NodeSafety.FindRestartObstacle(cluster.Fail(3), 1), StringComparison.Ordinal);
        Assert.Contains("unknown", NodeSafety.FindRestartObstacle(cluster with { Quorum = null }, 1), StringComparison.Ordinal);
    }

    [Fact]
    public void An_offline_partition_names_the_stopped_brokers_and_the_offline_replicas_of_running_ones()
    {
        var replicas = new Dictionary<TopicPartition, ReplicaOnDisk> { [Orders.Id] = new(100, 0, false) };
        var disks = new Dictionary<string, LogDirectory> { ["/a"] = new(null, replicas, 1000, 900, IsCordoned: false) };
        var cluster = ClusterOf(4, Orders with { Leader = null, Isr = [] })
            .WithBrokers(broker => broker.Id == 1 ? broker with { Directories = disks } : broker with { IsLive = broker.Id != 3 });

        var remedy = HealthChecks.Run(cluster).Single(finding => finding.Code == "partition-offline").Remedy;

        Assert.Matches("^Restore the brokers that have their records: 3\\. .*: orders-0 on broker 2\\. ", remedy);
    }

    [Fact]
    public void Each_failure_has_its_findings()
    {
        var cluster = ClusterOf(3, Orders);
        var full = new LogDirectory(null, new Dictionary<TopicPartition, ReplicaOnDisk>(), 1000, 10, IsCordoned: false);
        var disks = new Dictionary<string, LogDirectory> { ["/a"] = full, ["/b"] = full with { Error = new KafkaException(ErrorCode.KafkaStorageError) } };

        Assert.Empty(HealthChecks.Run(cluster));
        Assert.Equal("broker-down voter-down under-replicated", Problems(cluster.Fail(3)));
        Assert.Equal("no-quorum under-min-isr broker-down under-replicated", Problems(cluster.Fail(3).Fail(2)));
        Assert.Equal(
            "disk-almost-full log-dir-offline",
            Problems(cluster.WithBrokers(broker => broker.Id == 1 ? broker with { Directories = disks } : broker))
        );
        var overQuota = new Dictionary<string, LogDirectory> { ["/a"] = full with { UsableBytes = 900, IsFull = true } };
        Assert.Equal("disk-full", Problems(cluster.WithBrokers(broker => broker.Id == 1 ? broker with { Directories = overQuota } : broker)));
        Assert.Equal("internal-single-replica", Problems(ClusterOf(3, PartitionOf("__consumer_offsets", 0, [1]) with { IsInternal = true })));
        Assert.Equal("", Problems(ClusterOf(3, Orders with { Isr = [1, 2], Adding = [3] })));

        static string Problems(ClusterState state) =>
            string.Join(' ', HealthChecks.Run(state).Where(finding => finding.Severity > Severity.Info).Select(finding => finding.Code));
    }

    [Fact]
    public void The_remedy_for_an_offline_partition_names_its_eligible_leader_replicas() =>
        Assert.Contains("records: 2.", HealthChecks.Run(ClusterOf(3, Orders with { Leader = null, Isr = [], Elr = [2] }).Fail(2))[0].Remedy);

    [Fact]
    public void An_unreachable_broker_does_not_count_although_it_is_still_in_the_ISR()
    {
        var cluster = ClusterOf(3, Orders).WithBrokers(broker => broker with { IsLive = broker.Id != 2 });
        Assert.Equal("would-be-under-min-isr", Assert.Single(NodeSafety.CheckStop(cluster, 3)).Code);
    }

    [Fact]
    public void A_broker_that_only_this_client_cannot_reach_is_unknown_and_its_partitions_are_not_offline()
    {
        var cluster = ClusterOf(3, Orders).WithBrokers(broker => broker with { IsLive = broker.Id != 1, IsUnreachable = broker.Id == 1 });
        Assert.All([HealthChecks.FindProblems(cluster), NodeSafety.CheckStop(cluster, 3)], findings =>
            Assert.True(findings is [{ Code: "broker-unreachable", IsUnknown: true, Severity: Severity.Critical, Nodes: [1] }])
        );
    }

    [Fact]
    public void A_dedicated_controller_can_stop_only_if_a_majority_remains()
    {
        var cluster = ClusterOf(1) with { Quorum = ClusterOf(3).Quorum };
        Assert.Empty(NodeSafety.CheckStop(cluster, 3));
        Assert.Equal("would-lose-quorum", Assert.Single(NodeSafety.CheckStop(cluster.Fail(2), 3)).Code);
        Assert.Equal("unknown-node", Assert.Single(NodeSafety.CheckStop(cluster, 4)).Code);
    }
}
