using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Health;

/// <summary>Determines whether a cluster can do without a node. An empty result means that the action is safe. Performs no I/O.</summary>
internal static class NodeSafety
{
    /// <summary>Returns the reasons why stopping the node would interrupt reads, acks=all writes or metadata changes.</summary>
    public static List<Finding> CheckStop(ClusterState cluster, int nodeId)
    {
        const string remedy = "Wait until the other replicas are in sync, or add replicas with barnabas topics set-replication.";
        var needed = cluster.PartitionsOn(nodeId).Where(partition => OthersInSync(cluster, partition, nodeId) < partition.EffectiveMinIsr).ToList();
        List<Finding?> findings =
        [
            .. HealthChecks.CheckSnapshot(cluster),
            Finding.ForPartitions(
                Severity.Critical,
                "would-be-offline",
                "Partitions with no other in-sync replica",
                needed.Where(partition => OthersInSync(cluster, partition, nodeId) == 0),
                remedy
            ),
            Finding.ForPartitions(
                Severity.Critical,
                "would-be-under-min-isr",
                "Partitions that would be below min.insync.replicas",
                needed.Where(partition => OthersInSync(cluster, partition, nodeId) > 0),
                remedy
            ),
        ];
        if (!cluster.HasNode(nodeId) && cluster.Quorum?.Observers.Contains(nodeId) == false)
            findings.Add(new(Severity.Critical, "unknown-node", $"Node {nodeId} is not a member of this cluster.", "Check the ID and the bootstrap servers."));
        if (cluster.Quorum is { } quorum && quorum.CaughtUpWithout(nodeId) < QuorumState.MajorityOf(quorum.Voters.Count))
            findings.Add(
                new(
                    Severity.Critical,
                    "would-lose-quorum",
                    $"The quorum would lose its majority: {quorum.CaughtUpWithout(nodeId)} of {Summaries.Count(quorum.Voters.Count, "voter")} would remain.",
                    "Start the other controllers, or add voters."
                )
                {
                    Nodes = [nodeId],
                }
            );
        return [.. findings.OfType<Finding>()];
    }

    /// <summary>Returns the reasons why unregistering the broker would endanger the partitions in the snapshot.</summary>
    public static List<Finding> CheckUnregister(ClusterState cluster, int brokerId)
    {
        var byLastCopy = cluster.PartitionsOn(brokerId).ToLookup(partition => OthersInSync(cluster, partition, brokerId) == 0);
        Finding?[] findings =
        [
            Finding.ForPartitions(
                Severity.Critical,
                "last-copy",
                $"Broker {brokerId} may have the last copy of these partitions",
                byLastCopy[true],
                $"They are offline without it. Keep its disks, restart it, and run: barnabas cluster decommission {brokerId}"
            ),
            Finding.ForPartitions(
                Severity.Warning,
                "has-replicas",
                $"Broker {brokerId} still has replicas of these partitions",
                byLastCopy[false],
                $"They stay under-replicated until you run: barnabas cluster decommission {brokerId}"
            ),
        ];
        return [.. findings.OfType<Finding>()];
    }

    private static int OthersInSync(ClusterState cluster, PartitionState partition, int nodeId) => cluster.LiveIsr(partition).Count(id => id != nodeId);
}
