using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Cli.Tests.Maintenance;

/// <summary>Builds and changes cluster states without a cluster. <c>BARNABAS_SEED</c> selects one seed of the property tests.</summary>
internal static class ModelClusters
{
    public static void ForEachSeed(Action<Random> check)
    {
        foreach (var seed in TestSeeds.Range(150, 756421080))
        {
            if (Record.Exception(() => check(new Random(seed))) is { } failure)
                Assert.Fail($"BARNABAS_SEED={seed}: {failure}");
        }
    }

    /// <summary>A healthy cluster with brokers 1 to <paramref name="brokers"/>, of which the first three are voters.</summary>
    public static ClusterState ClusterOf(int brokers, params IEnumerable<PartitionState> partitions) =>
        new(
            Enumerable.Range(1, brokers).ToDictionary(id => id, id => new BrokerState(id, null, IsLive: true)),
            [.. partitions],
            new QuorumState(
                1,
                [.. Enumerable.Range(1, Math.Min(3, brokers)).Select(id => new VoterState(id, Uuid.Zero, IsCaughtUp: true))],
                [],
                IsDynamic: true
            )
        );

    public static PartitionState PartitionOf(string topic, int number, int[] replicas) =>
        new(new TopicPartition(topic, number), replicas[0], replicas, replicas);

    /// <summary>A healthy cluster with uneven racks, mixed replication factors and skewed placement.</summary>
    public static ClusterState RandomCluster(Random random, int maxRacks = 4)
    {
        var (brokers, racks) = (random.Next(3, 12), random.Next(1, maxRacks + 1));
        var partitions = new List<PartitionState>();
        for (var topic = random.Next(1, 8); topic > 0; topic--)
        {
            var hosts = Enumerable.Range(1, random.Next(1, brokers + 1)).ToArray();
            var factor = Math.Min(hosts.Length, random.Next(1, 5));
            for (var number = random.Next(30); number >= 0; number--)
            {
                random.Shuffle(hosts);
                partitions.Add(PartitionOf($"topic{topic}", number, hosts[..factor]) with { SizeBytes = random.Next(1000) });
            }
        }
        return ClusterOf(brokers, partitions).WithBrokers(broker => broker with { Rack = $"rack{random.Next(racks)}" });
    }

    public static ClusterState WithBrokers(this ClusterState cluster, Func<BrokerState, BrokerState> change) =>
        cluster with
        {
            Brokers = cluster.Brokers.Values.Select(change).ToDictionary(broker => broker.Id),
        };

    /// <summary>Fails a node and elects new leaders, as the controller would.</summary>
    public static ClusterState Fail(this ClusterState cluster, int id)
    {
        var voters = cluster.Quorum?.Voters.Select(voter => voter with { IsCaughtUp = voter.IsCaughtUp && voter.Id != id }).ToList() ?? [];
        var partitions =
            from partition in cluster.Partitions
            let isr = partition.Isr.Except([id]).ToList()
            select partition with
            {
                Isr = isr,
                Leader = isr.Count > 0 ? isr[0] : null,
            };
        return cluster.WithBrokers(broker => broker with { IsLive = broker.IsLive && broker.Id != id }) with
        {
            Partitions = [.. partitions],
            Quorum = 2 * voters.Count(voter => voter.IsCaughtUp) > voters.Count ? cluster.Quorum! with { Voters = voters } : null,
        };
    }

    /// <summary>Completes the moves, after checking that the controller would accept them.</summary>
    public static ClusterState Apply(this ClusterState cluster, IEnumerable<PartitionMove> moves)
    {
        var partitions = cluster.Partitions.ToDictionary(partition => partition.Id);
        foreach (var move in moves)
        {
            Assert.Distinct(move.Replicas);
            Assert.All(move.Added, id => Assert.True(cluster.Brokers[id].AcceptsReplicas));
            partitions[move.Partition.Id] = move.Partition with { Replicas = move.Replicas, Isr = move.Replicas, Leader = move.Replicas[0] };
        }
        return cluster with { Partitions = [.. partitions.Values] };
    }
}
