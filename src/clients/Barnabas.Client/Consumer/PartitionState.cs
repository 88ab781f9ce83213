using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>The initialization state of a partition's position.</summary>
internal enum PositionPhase
{
    /// <summary>The committed offset must be fetched.</summary>
    NeedsCommitted,

    /// <summary>The position must be reset according to the policy.</summary>
    NeedsReset,

    /// <summary>The leader changed, so the position must be checked for log truncation.</summary>
    NeedsValidation,

    /// <summary>The position is valid.</summary>
    Known,
}

/// <summary>The reason why a position is reset.</summary>
internal enum ResetCause
{
    /// <summary>The application requested it, or the topic was re-created.</summary>
    Seek,

    NoCommittedOffset,

    OutOfRange,
}

/// <summary>A snapshot of a partition's position and of the offsets in the last fetch response. An unknown offset is -1.</summary>
internal readonly record struct PartitionOffsets(
    long Position,
    int PositionEpoch,
    bool HasAdvanced,
    long LogStartOffset,
    long LastStableOffset,
    long HighWatermark,
    bool IsPositionConfirmed
);

/// <summary>One assigned partition. Guarded by the lock of <see cref="SubscriptionState"/>.</summary>
internal sealed class PartitionState(TopicPartition partition)
{
    private static int _lastPositionVersion;

    public TopicPartition Partition { get; } = partition;

    public PositionPhase Phase { get; private set; }

    public bool IsPausedByApplication { get; set; }

    /// <summary>Whether the subscription no longer includes the topic. The partition stays assigned until the group revokes it.</summary>
    public bool IsUnsubscribed { get; set; }

    /// <summary>Whether the partition is paused because it has no valid offset. Its position is not looked up or validated either.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>Whether the partition's records are neither fetched nor returned.</summary>
    public bool IsPaused => IsPausedByApplication || IsUnsubscribed || IsSuspended;

    /// <summary>The pending reset policy, in <see cref="PositionPhase.NeedsReset"/>.</summary>
    public OffsetReset? Reset { get; private set; }

    /// <summary>The cause of the pending reset, and the position before it.</summary>
    public (ResetCause Cause, long Position) BeforeReset { get; private set; }

    /// <summary>The offset of the next record the caller gets.</summary>
    public long Position { get; private set; } = -1;

    /// <summary>The leader epoch of the record before <see cref="Position"/>, -1 when not known.</summary>
    public int PositionEpoch { get; private set; } = -1;

    /// <summary>Whether reading has moved the position since the last seek, reset or validation.</summary>
    public bool HasAdvanced { get; private set; }

    /// <summary>Whether a fetch has succeeded since the last seek, reset, validation or fetch error. Until then, the watermarks can be stale.</summary>
    public bool IsPositionConfirmed { get; set; }

    /// <summary>The leader epoch at which the position was last validated.</summary>
    public int LeaderEpoch { get; set; } = -1;

    /// <summary>The next fetch offset: <see cref="Position"/> plus the buffered records.</summary>
    public long FetchOffset { get; private set; } = -1;

    /// <summary>Bytes fetched and not polled yet.</summary>
    public int BufferedBytes { get; set; }

    /// <summary>
    /// Changes on every seek or reset, which invalidates buffered data and in-flight requests. Versions are unique across instances, so a fetch that was
    /// sent before the partition was revoked cannot match the state of its next assignment.
    /// </summary>
    public int PositionVersion { get; private set; }

    public long HighWatermark { get; set; } = -1;

    public long LastStableOffset { get; set; } = -1;

    public long LogStartOffset { get; set; } = -1;

    /// <summary>The topic ID of the last successful fetch; zero if there was none, or the cluster has no topic IDs.</summary>
    public Uuid FetchedTopicId { get; set; }

    /// <summary>
    /// The ID of the topic that the position belongs to. After an offset reset or a seek by the application, it is zero until the next successful fetch.
    /// </summary>
    public Uuid PositionTopicId { get; set; }

    /// <summary>The records that the application has received and not committed; null if there are none.</summary>
    public Membership.UncommittedRange? Uncommitted { get; set; }

    /// <summary>The preferred read replica, or -1 to fetch from the leader (KIP-392).</summary>
    public int PreferredReplica { get; set; } = -1;

    public long PreferredReplicaUntilTimestamp { get; set; }

    /// <summary>The earliest time for the next fetch.</summary>
    public long NotBeforeTimestamp { get; set; }

    /// <summary>
    /// The deadline for the metadata to catch up with the position's leader epoch. Null if the consumer has not started waiting for that since the last seek.
    /// </summary>
    public long? MetadataDeadlineTimestamp { get; set; }

    /// <summary>Whether the last batch was too large to decompress whole, so that the next one probably is too. Used only by the poll.</summary>
    public bool HasLargeBatches { get; set; }

    public bool IsFetchable => Phase == PositionPhase.Known && !IsPaused;

    public bool IsPositionOfAnotherTopic(Uuid topicId) => PositionTopicId != Uuid.Zero && topicId != Uuid.Zero && topicId != PositionTopicId;

    public void SeekTo(long offset, int leaderEpoch)
    {
        InvalidateFetches();
        Phase = PositionPhase.Known;
        (Position, PositionEpoch, FetchOffset) = (offset, leaderEpoch, offset);
        LeaderEpoch = -1;
        MetadataDeadlineTimestamp = null;
    }

    /// <summary>Whether the position came from a seek or a committed offset and has a newer leader epoch than the given one.</summary>
    public bool IsAheadOf(int leaderEpoch) => LeaderEpoch < 0 && leaderEpoch >= 0 && PositionEpoch > leaderEpoch;

    public void RequestReset(OffsetReset reset, ResetCause cause = ResetCause.Seek)
    {
        BeforeReset = (cause, Position);
        InvalidateFetches();
        Phase = PositionPhase.NeedsReset;
        Reset = reset;
        Position = -1;
        PositionTopicId = Uuid.Zero;
    }

    public void RequestValidation()
    {
        InvalidateFetches();
        FetchOffset = Position;
        Phase = PositionPhase.NeedsValidation;
    }

    /// <summary>
    /// Whether the next fetch may go to the leader of this epoch. A new leader may have a shorter log (KIP-320), so this method requests position validation
    /// first.
    /// </summary>
    public bool MayFetchFrom(int leaderEpoch)
    {
        if (LeaderEpoch == leaderEpoch)
            return true;
        // Drain the buffer first. The caller may be processing one of its records, which validation would redeliver.
        if (FetchOffset != Position)
            return false;
        if (PositionEpoch >= 0 && leaderEpoch >= 0 && (LeaderEpoch >= 0 || PositionEpoch != leaderEpoch))
        {
            RequestValidation();
            return false;
        }

        LeaderEpoch = leaderEpoch;
        return true;
    }

    public void CompleteValidation(int leaderEpoch)
    {
        LeaderEpoch = leaderEpoch;
        Phase = PositionPhase.Known;
    }

    /// <summary>Records that all offsets before <paramref name="next"/> were consumed.</summary>
    public void Advance(long next, int leaderEpoch)
    {
        HasAdvanced |= next != Position;
        Position = next;
        if (leaderEpoch >= 0)
            PositionEpoch = leaderEpoch;
    }

    /// <summary>Records that all offsets before <paramref name="next"/> were fetched.</summary>
    public void AdvanceFetch(long next) => FetchOffset = next;

    private void InvalidateFetches()
    {
        PositionVersion = Interlocked.Increment(ref _lastPositionVersion);
        HasAdvanced = false;
        IsPositionConfirmed = false;
        BufferedBytes = 0;
        PreferredReplica = -1;
        NotBeforeTimestamp = 0;
    }
}
