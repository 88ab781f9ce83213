using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Planning;

/// <summary>Plans the removal of a node. Moves only that node's replicas, and checks that the quorum can do without it. Performs no I/O.</summary>
internal static class DecommissionPlanner
{
    public static ReassignmentPlan Plan(ClusterState cluster, int nodeId, bool keepsVoter, PlanOptions options)
    {
        var placement = new Placement(cluster, options, nodeId);
        var unplaced = new List<PartitionState>();
        foreach (var partition in placement.Partitions)
        {
            if (partition.Replicas.Find(broker => broker.Id == nodeId) is not { } leaving)
                continue;
            if (placement.ChooseTarget(partition, leaving) is { } target)
                partition.Replace(leaving, target);
            else if (options.MayLowerFactor && partition.Replicas.Count > 1)
                partition.Remove(leaving);
            else
                unplaced.Add(partition.State);
        }
        Finding?[] findings = [CheckBrokers(cluster, nodeId, placement.Targets.Count, unplaced), keepsVoter ? null : CheckQuorum(cluster.Quorum, nodeId)];
        return ReassignmentPlan.Create(cluster, placement.ToMoves(), options, findings);
    }

    private static Finding? CheckBrokers(ClusterState cluster, int nodeId, int remaining, List<PartitionState> unplaced)
    {
        if (remaining == 0)
            return new(Severity.Critical, "last-broker", "No other broker can take replicas.", "Start or uncordon another broker first.");
        if (unplaced.Count > 0)
            return Finding.ForPartitions(
                Severity.Critical,
                "too-few-brokers",
                "Too few brokers would remain for the replicas of these partitions",
                unplaced,
                "Start another broker first, or add --lower-replication-factor."
            );
        return Finding.ForNodes(
            Severity.Warning,
            "default-factor-too-high",
            "Brokers whose default.replication.factor exceeds the remaining brokers",
            cluster.Brokers.Values.Where(broker => broker.Id != nodeId && broker.DefaultReplicationFactor > remaining).Select(broker => broker.Id),
            "Lower the setting, or creating topics with the default will fail."
        );
    }

    private static Finding? CheckQuorum(QuorumState? quorum, int nodeId)
    {
        const string orKeep = "or add --keep-voter to remove only the broker.";
        if (quorum?.Find(nodeId) is null)
            return null;
        var remaining = quorum.Voters.Count - 1;
        if (remaining == 0)
            return new(Severity.Critical, "last-voter", $"Node {nodeId} is the only voter.", $"Add another controller first, {orKeep}");
        if (!quorum.IsDynamic)
            return new(
                Severity.Critical,
                "static-quorum",
                $"Node {nodeId} is a voter of a static quorum, whose voters cannot be removed.",
                $"Convert the quorum with \"barnabas features upgrade --feature kraft.version=1\", {orKeep}"
            );
        if (quorum.CaughtUpWithout(nodeId) < QuorumState.MajorityOf(remaining))
            return new(
                Severity.Critical,
                "would-lose-quorum",
                $"Without node {nodeId}, the available voters would not be a majority.",
                "Start or decommission the offline voters first."
            );
        return remaining < 3
            ? new(Severity.Warning, "small-quorum", $"A quorum of {Summaries.Count(remaining, "voter")} tolerates no failure.", "Run three controllers.")
            : null;
    }
}
