using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Planning;

/// <summary>The safety rules that the operator has waived.</summary>
internal sealed record PlanOptions(bool IgnoresRacks = false, bool MayLowerFactor = false, bool MayGoBelowMinIsr = false);

/// <summary>A new replica list for a partition. The first replica is the preferred leader.</summary>
internal sealed record PartitionMove(PartitionState Partition, IReadOnlyList<int> Replicas)
{
    public IEnumerable<int> Added => Replicas.Where(id => !Partition.TargetReplicas.Contains(id));

    public long BytesToCopy => Partition.SizeBytes * Added.Count();

    public bool LowersFactor => Replicas.Count < Partition.TargetReplicas.Count;
}

/// <summary>The result of a planner. A plan with blockers must not be executed.</summary>
internal sealed record ReassignmentPlan(IReadOnlyList<PartitionMove> Moves, IReadOnlyList<Finding> Findings)
{
    public IReadOnlyList<Finding> Blockers => [.. Findings.Where(finding => finding.Severity == Severity.Critical)];

    /// <summary>Creates a plan with the planner's own findings and those of the checks that apply to every reassignment.</summary>
    public static ReassignmentPlan Create(ClusterState cluster, List<PartitionMove> moves, PlanOptions options, IEnumerable<Finding?> findings)
    {
        Finding?[] all = [.. HealthChecks.CheckSnapshot(cluster), .. findings, .. CheckMoves(cluster, moves, options), .. CheckDiskSpace(cluster, moves)];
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
            Affected(move => move.LowersFactor && move.Replicas.Except(move.Partition.Adding).Except(cluster.LiveIsr(move.Partition)).Any()),
            "Wait until the remaining replicas are in sync."
        );
        if (!options.MayGoBelowMinIsr)
            yield return Finding.ForPartitions(
                Severity.Critical,
                "below-min-isr",
                "Partitions that would have fewer replicas than min.insync.replicas",
                Affected(move => move.LowersFactor && move.Replicas.Count < move.Partition.MinIsr),
                "Lower that setting first, or add --allow-below-min-isr."
            );
        yield return Finding.ForPartitions(
            Severity.Warning,
            "no-spare-replica",
            "Partitions that will need every replica for acks=all writes",
            Affected(move => move.Replicas.Count != move.Partition.TargetReplicas.Count && move.Replicas.Count <= move.Partition.MinIsr),
            "Those writes will fail while one of the brokers is stopped."
        );
        yield return Finding.ForPartitions(
            Severity.Warning,
            "writes-pause",
            "Partitions that reject acks=all writes until their new replicas catch up",
            Affected(move => move.Partition.Replicas.Count < move.Partition.MinIsr && move.Added.Any()),
            "To avoid this, lower min.insync.replicas to their current replication factor during the move."
        );

        IEnumerable<PartitionState> Affected(Func<PartitionMove, bool> condition) => moves.Where(condition).Select(move => move.Partition);
    }

    private static IEnumerable<Finding> CheckDiskSpace(ClusterState cluster, List<PartitionMove> moves)
    {
        foreach (var incoming in moves.SelectMany(move => move.Added, (move, id) => (Broker: id, move.Partition.SizeBytes)).GroupBy(copy => copy.Broker))
        {
            var directories = cluster
                .Brokers[incoming.Key]
                .Directories.Values.Where(directory => directory is { UsableBytes: not null, IsCordoned: false })
                .ToList();
            var needed = incoming.Sum(copy => copy.SizeBytes);
            // Elastic file systems report sizes whose sum overflows a long.
            if (directories.Count > 0 && needed > directories.Sum(directory => (double?)directory.UsableBytes))
                yield return new(
                    Severity.Critical,
                    "no-disk-space",
                    $"Broker {incoming.Key} has no disk space for {Summaries.Megabytes(needed)} of new replicas.",
                    "Lower the retention of large topics, or add a disk or a broker."
                )
                {
                    Nodes = [incoming.Key],
                };
        }
    }
}
