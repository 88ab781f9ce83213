namespace Barnabas.Coordination.Sharing;

/// <summary>The configuration of the share coordinator. Durations in milliseconds.</summary>
public sealed record ShareCoordinatorConfig
{
    /// <summary>share.coordinator.snapshot.update.records.per.snapshot: the number of update records between snapshots of a share partition.</summary>
    public int UpdatesPerSnapshot { get; init; } = 500;

    /// <summary>share.coordinator.cold.partition.snapshot.interval.ms: the idle time after which a new snapshot of a share partition is written.</summary>
    public int ColdPartitionSnapshotIntervalMs { get; init; } = 300_000;

    /// <summary>share.coordinator.state.topic.prune.interval.ms: how often records superseded by snapshots are deleted.</summary>
    public int PruneIntervalMs { get; init; } = 300_000;
}
