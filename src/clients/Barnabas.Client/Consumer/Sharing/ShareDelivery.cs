using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>An acquisition lock, as far as the client knows it.</summary>
/// <param name="Session">The session that acquired the record and must carry its acknowledgement.</param>
/// <param name="Generation">The session's generation at that time. A lost session loses its locks.</param>
/// <param name="Expiry">When the lock expires, on the fetcher's clock.</param>
internal readonly record struct AcquisitionLock(ShareSession Session, int Generation, TimeSpan Expiry)
{
    /// <summary>Returns the time until the lock expires; zero or negative if it has expired or is lost.</summary>
    public TimeSpan RemainingAt(TimeSpan now) => Generation == Session.Generation ? Expiry - now : TimeSpan.Zero;
}

/// <summary>The identity of a record across deliveries. The leader epoch distinguishes a record that replaced another one after an unclean election.</summary>
internal readonly record struct ShareRecordId(Uuid TopicId, int Partition, long Offset, int LeaderEpoch);

/// <summary>An acquired record that awaits its final acknowledgement.</summary>
internal sealed class ShareDelivery(
    SharedPartition partition,
    ConsumeResult<byte[]?, byte[]?> record,
    int leaderEpoch,
    int deliveryCount,
    AcquisitionLock acquired
)
{
    private ConsumeResult<byte[]?, byte[]?> _record = record;

    public SharedPartition Partition => partition;

    /// <summary>The record. If it is still compressed, this decompresses it.</summary>
    public ConsumeResult<byte[]?, byte[]?> Record
    {
        get
        {
            Batch?.LoadThrough(Offset);
            return _record;
        }
    }

    /// <summary>The compressed batch that has the key and the value; null if they were copied at once.</summary>
    public DeferredBatch? Batch { get; init; }

    public long Offset { get; } = record.Offset;

    public ShareRecordId Id { get; } = new(partition.TopicId, partition.Partition.Partition, record.Offset, leaderEpoch);

    /// <summary>Increases if the lock expires and this member acquires the record again.</summary>
    public int DeliveryCount { get; set; } = deliveryCount;

    /// <summary>Guarded by the fetcher's lock.</summary>
    public AcquisitionLock Lock { get; set; } = acquired;

    /// <summary>The application's acknowledgement, or null if there is none yet. Can be changed until it is passed to the fetcher.</summary>
    public AcknowledgeType? Type { get; set; }

    /// <summary>Whether the application does not wait for the result of its acknowledgement, and must not receive the record again if it fails.</summary>
    public bool IsFinished { get; set; }

    public bool HasDeserializationError { get; set; }

    /// <summary>Called by <see cref="Batch"/>.</summary>
    public void Fill(ConsumeResult<byte[]?, byte[]?> loaded) => _record = loaded;
}
