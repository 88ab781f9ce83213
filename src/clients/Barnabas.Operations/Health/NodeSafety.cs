using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Health;

/// <summary>Determines whether a cluster can do without a node. An empty result means that the action is safe. Performs no I/O.</summary>
internal static class NodeSafety
{
    /// <summary>Returns the reasons why stopping the node would interrupt reads, acks=all writes or metadata changes.</summary>
    public static List<Finding> CheckStop(ClusterState cluster, int nodeId)
    {
        const string remedy = "Wait until the other replicas are in sync, or add replicas with barnabas topics set-replication.";
        var reported = cluster.AsReported();
        var needed = Needing(reported);
        List<Finding?> findings =
        [
            .. HealthChecks.CheckSnapshot(cluster),
            Needing(cluster).Count > needed.Count ? HealthChecks.CheckReach(cluster) : null,
            Finding.ForPartitions(
                Severity.Critical,
                "would-be-offline",
                "Partitions with no other in-sync replica",
                needed.Where(partition => OthersInSync(reported, partition, nodeId) == 0),
                remedy
            ),
            Finding.ForPartitions(
                Severity.Critical,
                "would-be-under-min-isr",
                "Partitions that would be below min.insync.replicas",
                needed.Where(partition => OthersInSync(reported, partition, nodeId) > 0),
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

        List<PartitionState> Needing(ClusterState state) =>
            [.. state.PartitionsOn(nodeId).Where(partition => OthersInSync(state, partition, nodeId) < partition.EffectiveMinIsr)];
    }

    /// <summary>
    /// Returns the reason why a rolling restart must not stop the node yet, or null. Unlike <see cref="CheckStop"/>, it accepts the interruptions that no
    /// waiting avoids: those of a partition with one replica, and of a quorum with fewer than three voters.
    /// </summary>
    public static string? FindRestartObstacle(ClusterState cluster, int nodeId)
    {
        if (cluster.Quorum is not { } quorum)
            return "The cluster's state is unknown.";
        // A full ISR does not imply a full quorum: a voter with a new disk is only an observer.
        if (quorum.Voters.Count > 2 && quorum.CaughtUpWithout(nodeId) < QuorumState.MajorityOf(quorum.Voters.Count))
            return "The controller quorum would lose its majority without this node.";
        return FindLag(cluster.Partitions, nodeId);
    }

    /// <summary>Describes the under-replicated partitions, or returns null if all replicas have caught up.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="restarted">A node whose restart cannot harm the partitions in whose ISR it is missing, and may repair them.</param>
    public static string? FindLag(IEnumerable<PartitionState> partitions, int? restarted = null) =>
        Finding
            .ForPartitions(
                Severity.Warning,
                "under-replicated",
                "Replicas are not in sync",
                partitions.Where(one => one.Isr.Count < one.OriginalReplicas.Count && !one.Replicas.Except(one.Isr).Any(id => id == restarted)),
                ""
            )
            ?.Problem;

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
