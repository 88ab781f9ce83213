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

    /// <summary>Guarded by <see cref="Gate"/>.</summary>
    public bool IsRevoked { get; private set; }

    /// <summary>Consecutive failures. This and the following properties belong to the fetcher's loop.</summary>
    public int Failures { get; set; }

    public long FailedAt { get; set; }

    /// <summary>Whether the log has uncommitted records but no leader epochs, without which the leader cannot detect that it diverges.</summary>
    public bool MustTruncateToHighWatermark { get; set; } = partition.Log is { LatestEpoch: null } log && log.LogEndOffset > log.HighWatermark;

    /// <summary>Orders the partitions of a fetcher by when they last received records.</summary>
    public long LastRecordsSequence { get; set; }

    /// <summary>This partition's fetch position as stored in the leader's fetch session, or the default value if the partition is not in the session.</summary>
    public ReplicaFetchTarget InSession { get; set; }

    /// <summary>Waits for a change of the log that is in progress, and prevents further ones.</summary>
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
