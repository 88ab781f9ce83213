namespace Barnabas.Broker.Replication;

/// <summary>
/// The assignment of a replica to one fetcher for one leader epoch. The fetcher changes the log only while it holds <see cref="Gate"/> and the
/// assignment is not revoked, so a response that arrives after the replica has moved to another fetcher has no effect.
/// </summary>
internal sealed class FollowedPartition(Partition partition)
{
    public Partition Partition => partition;

    public int LeaderEpoch { get; } = partition.LeaderEpoch;

    public Lock Gate { get; } = new();

    /// <summary>Whether the replica has been removed from this fetcher. Guarded by <see cref="Gate"/>.</summary>
    public bool IsRevoked { get; private set; }

    /// <summary>The number of consecutive failures for this partition. Only the fetcher's loop accesses this property and the properties below it.</summary>
    public int Failures { get; set; }

    public long FailedAt { get; set; }

    /// <summary>The latest attempt to restore the replica's state from remote storage or saved batches. The partition is not fetched until it ends.</summary>
    public Task Restore { get; set; } = Task.CompletedTask;

    /// <summary>The last offset at which the leader's log was corrupt and the saved batches were searched.</summary>
    public long? SavedBatchesSearchedAt { get; set; }

    /// <summary>
    /// Whether the log must be truncated to its high watermark, because it has uncommitted records but no leader epochs. Without epochs, the leader cannot
    /// detect that the follower's log has diverged.
    /// </summary>
    public bool MustTruncateToHighWatermark { get; set; } = partition.Log is { LatestEpoch: null } log && log.LogEndOffset > log.HighWatermark;

    /// <summary>A sequence number that the fetcher assigns whenever this partition receives records. The fetcher sorts its partitions by this value.</summary>
    public long LastRecordsSequence { get; set; }

    /// <summary>This partition's fetch position as stored in the leader's fetch session, or the default value if the partition is not in the session.</summary>
    public ReplicaFetchTarget InSession { get; set; }

    /// <summary>Revokes the assignment, so that the fetcher can no longer modify the log. Waits for any modification that is in progress.</summary>
    public void Revoke()
    {
        // Nothing can change a log whose directory has timed out.
        var hasGate = partition.Log.LogDirectory.TryEnter(Gate);
        IsRevoked = true;
        partition.HasFetchFailed = false;
        if (hasGate)
            Gate.Exit();
    }
}
