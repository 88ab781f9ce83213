using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Planning;

/// <summary>Plans a change of the replication factor. A partition either gains or loses replicas; the others stay in place. Performs no I/O.</summary>
internal static class ReplicationFactorPlanner
{
    public static ReassignmentPlan Plan(ClusterState cluster, Func<PartitionState, bool> isSelected, int factor, PlanOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(factor);
        var placement = new Placement(cluster, options);
        var selected = placement.Partitions.FindAll(partition => isSelected(partition.State));
        var changing = selected.FindAll(partition => partition.Replicas.Count < factor || (partition.Replicas.Count > factor && options.MayLowerFactor));
        foreach (var partition in changing)
        {
            while (partition.Replicas.Count < factor && placement.ChooseTarget(partition) is { } target)
                partition.Add(target);
            while (partition.Replicas.Count > factor)
                partition.Remove(ChooseSurplus(cluster, partition));
        }
        LeaderBalancer.Balance(changing);
        Finding?[] findings =
        [
            Finding.ForPartitions(
                Severity.Critical,
                "too-few-brokers",
                $"Too few brokers are available for {factor} replicas of these partitions",
                selected.Where(partition => partition.Replicas.Count < factor).Select(partition => partition.State),
                $"Only {Summaries.Count(placement.Targets.Count, "broker")} can take replicas. Start more brokers, or choose a lower replication factor."
            ),
            Finding.ForPartitions(
                Severity.Warning,
                "factor-not-lowered",
                "Partitions that keep their higher replication factor",
                selected.Where(partition => partition.Replicas.Count > factor).Select(partition => partition.State),
                "To lower it, name the topics or add --lower-replication-factor."
            ),
        ];
        return ReassignmentPlan.Create(cluster, placement.ToMoves(), options, findings);
    }

    private static Placement.Broker ChooseSurplus(ClusterState cluster, Placement.Partition partition) =>
        partition
            .Replicas.OrderBy(broker => cluster.LiveIsr(partition.State).Contains(broker.Id))
            .ThenBy(broker => broker.IsTarget)
            .ThenByDescending(broker => partition.CountInRack(broker.Rack, broker))
            .ThenBy(broker => broker.Id == partition.State.Leader)
            .ThenByDescending(broker => (broker.TopicLoad[partition.Topic], broker.Load))
            .First();
}
