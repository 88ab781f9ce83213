using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Planning;

/// <summary>The safety rules that the operator has waived, and the throttle in bytes per second, or null for none.</summary>
internal sealed record PlanOptions(bool IgnoresRacks = false, bool MayLowerFactor = false, bool MayGoBelowMinIsr = false, long? Throttle = null)
{
    /// <summary>Whether a rebalance leaves the brokers' bytes uneven.</summary>
    public bool BalancesCountsOnly { get; init; }
}

/// <summary>A new replica list for a partition. The first replica is the preferred leader.</summary>
internal sealed record PartitionMove(PartitionState Partition, IReadOnlyList<int> Replicas)
{
    public IEnumerable<int> Added => Replicas.Where(id => !Partition.TargetReplicas.Contains(id));

    public long BytesToCopy => Partition.SizeBytes * Added.Count();

    public bool LowersFactor => Replicas.Count < Partition.TargetReplicas.Count;

    /// <summary>The topic's <c>min.insync.replicas</c> after the move.</summary>
    public int MinIsr => Partition.HasDefaultMinIsr && Replicas.Count <= Partition.MinIsr ? 1 : Partition.MinIsr;

    /// <summary>Whether acks=all writes fail during the copy. The new replicas at once count towards the cap on <c>min.insync.replicas</c>.</summary>
    public bool PausesWrites => Partition.Replicas.Count < Partition.MinIsr && Added.Any();
}

/// <summary>The result of a planner. A plan with blockers must not be executed.</summary>
internal sealed record ReassignmentPlan(IReadOnlyList<PartitionMove> Moves, IReadOnlyList<Finding> Findings)
{
    // Producers retry for delivery.timeout.ms, two minutes by default. The rate is a cautious estimate for an unthrottled copy.
    private const int MaxWritePauseSeconds = 30;
    private const long MaxCopyRate = 50_000_000;

    public IReadOnlyList<Finding> Blockers => [.. Findings.Where(finding => finding.Severity == Severity.Critical)];

    /// <summary>Creates a plan with the planner's own findings and those of the checks that apply to every reassignment.</summary>
    public static ReassignmentPlan Create(ClusterState cluster, List<PartitionMove> moves, PlanOptions options, IEnumerable<Finding?> findings)
    {
        Finding?[] all = [.. HealthChecks.CheckSnapshot(cluster), .. findings, .. CheckMoves(cluster, moves, options), .. DiskSpace.Check(cluster, moves)];
        // These blockers may only follow from a broker that this client cannot reach.
        static bool AssumesFailure(Finding? finding) => finding is { Severity: Severity.Critical, Code: "partition-offline" or "broker-down" };
        if (HealthChecks.CheckReach(cluster) is { } unknown && Array.Exists(all, AssumesFailure))
            all = [unknown, .. all.Where(finding => !AssumesFailure(finding))];
        return new(moves, [.. all.OfType<Finding>()]);
    }

    private static IEnumerable<Finding?> CheckMoves(ClusterState cluster, List<PartitionMove> moves, PlanOptions options)
    {
        if (moves.Count > 0 && cluster.HasMissingRacks && !options.IgnoresRacks)
            yield return new(
                Severity.Critical,
                "rack-missing",
                "Only some brokers have a rack.",
                "Set broker.rack on all brokers, or add --disable-rack-aware."
            );
        yield return Finding.ForPartitions(
            Severity.Critical,
            "partition-offline",
            "Offline partitions cannot be moved without losing their last copy",
            Affected(move => !cluster.IsOnline(move.Partition)),
            "Start their brokers. If the data is permanently lost, delete the topics."
        );
        yield return Finding.ForPartitions(
            Severity.Critical,
            "remaining-replica-lags",
            "Partitions that would lose a replica while another is out of sync",
            Affected(move => move.LowersFactor && move.Replicas.Except(move.Partition.Adding).Except(move.Added).Except(cluster.LiveIsr(move.Partition)).Any()),
            "Wait until the remaining replicas are in sync. If their brokers are lost, remove those replicas with barnabas topics set-replication."
        );
        if (!options.MayGoBelowMinIsr)
            yield return Finding.ForPartitions(
                Severity.Critical,
                "below-min-isr",
                "Partitions that would have fewer replicas than min.insync.replicas",
                Affected(move => move.LowersFactor && move.Replicas.Count < move.MinIsr),
                "Lower that setting first, or add --allow-below-min-isr."
            );
        yield return Finding.ForPartitions(
            Severity.Warning,
            "no-spare-replica",
            "Partitions that will need every replica for acks=all writes",
            Affected(move => move.Replicas.Count != move.Partition.TargetReplicas.Count && move.Replicas.Count <= move.MinIsr),
            "Those writes will fail while one of the brokers is stopped."
        );
        var pauseSeconds = moves.Where(move => move.PausesWrites).Sum(move => move.BytesToCopy) / Math.Min(options.Throttle ?? MaxCopyRate, MaxCopyRate);
        var isTooLong = pauseSeconds > MaxWritePauseSeconds && !options.MayGoBelowMinIsr;
        yield return Finding.ForPartitions(
            isTooLong ? Severity.Critical : Severity.Warning,
            "writes-pause",
            $"Partitions that reject acks=all writes until their new replicas catch up, in about {Summaries.Duration(pauseSeconds)}",
            Affected(move => move.PausesWrites),
            $"Lower min.insync.replicas to their current replication factor during the move{(isTooLong ? ", or add --allow-below-min-isr" : "")}."
        );
        if (!options.IgnoresRacks && cluster.Brokers.Values.Any(broker => broker.Rack is not null))
            yield return Finding.ForPartitions(
                Severity.Warning,
                "fewer-racks",
                "Partitions that will be in fewer racks",
                Affected(move => CountRacks(move.Replicas) < Math.Min(move.Replicas.Count, CountRacks(move.Partition.TargetReplicas))),
                "Start a broker in the missing rack, and run: barnabas cluster rebalance"
            );

        IEnumerable<PartitionState> Affected(Func<PartitionMove, bool> condition) => moves.Where(condition).Select(move => move.Partition);

        int CountRacks(IEnumerable<int> ids) => ids.Select(id => cluster.Brokers.GetValueOrDefault(id)?.Rack).OfType<string>().Distinct().Count();
    }
}
