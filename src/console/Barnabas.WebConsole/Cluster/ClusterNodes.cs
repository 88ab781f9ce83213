using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Lists the nodes of a sample: registered brokers, voters, and unregistered brokers that are still assigned replicas.</summary>
internal static class ClusterNodes
{
    public static IEnumerable<NodeNow> List(ClusterSample sample)
    {
        var partitions = sample.Topics.Values.SelectMany(topic => topic.Partitions).ToList();
        var leaders = partitions.CountBy(partition => partition.Leader?.Id ?? -1).ToDictionary();
        var replicas = partitions.SelectMany(partition => partition.Replicas).CountBy(node => node.Id).ToDictionary();
        var registered = sample.Cluster.Nodes.ToDictionary(node => node.Id);
        var quorum = sample.Controller.Quorum;
        // In DescribeCluster, a KRaft cluster reports a random broker as its controller.
        var active = sample.Controller.IsWithoutKRaft ? sample.Cluster.Controller?.Id : quorum?.LeaderId;
        foreach (var id in registered.Keys.Union(replicas.Keys).Union(quorum?.Voters.Select(voter => voter.Id) ?? []).Order())
        {
            var (broker, voter, disks) = (registered.GetValueOrDefault(id), quorum?.Find(id), sample.Disks.GetValueOrDefault(id)?.Values);
            var isBroker = broker is not null || replicas.ContainsKey(id);
            var role =
                (isBroker ? NodeRole.Broker : NodeRole.None)
                | (voter is null ? NodeRole.None : NodeRole.Controller)
                | (id == active ? NodeRole.ActiveController : NodeRole.None);
            yield return new NodeNow(
                id,
                broker is null ? null : $"{broker.Host}:{broker.Port}",
                broker?.Rack,
                role,
                leaders.GetValueOrDefault(id),
                replicas.GetValueOrDefault(id),
                disks?.Sum(disk => disk.Replicas.Values.Sum(replica => replica.SizeInBytes)),
                // Elastic file systems report sizes whose sum overflows a long. The conversion saturates.
                (long?)disks?.Sum(disk => (double?)disk.UsableBytes),
                (long?)disks?.Sum(disk => (double?)disk.TotalBytes),
                sample.Latencies.GetValueOrDefault(id) is { } latency ? Math.Round(latency.TotalMilliseconds, 2) : null
            )
            {
                State =
                    sample.Cluster.FencedNodes.Contains(id) ? NodeState.Fenced
                    : isBroker && !sample.IsLive(id) ? NodeState.Unreachable
                    : voter is { IsCaughtUp: false } ? NodeState.VoterLagging
                    : NodeState.Online,
            };
        }
    }
}
