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
internal sealed class ShareDelivery(SharedPartition partition, ConsumeResult<byte[]?, byte[]?> record, int deliveryCount, AcquisitionLock acquired)
{
    public SharedPartition Partition => partition;

    public ConsumeResult<byte[]?, byte[]?> Record => record;

    public ShareRecordId Id => new(partition.TopicId, partition.Partition.Partition, record.Offset, record.LeaderEpoch);

    /// <summary>Increases if the lock expires and this member acquires the record again.</summary>
    public int DeliveryCount { get; set; } = deliveryCount;

    /// <summary>Guarded by the fetcher's lock.</summary>
    public AcquisitionLock Lock { get; set; } = acquired;

    /// <summary>The application's acknowledgement, or null if there is none yet. Can be changed until it is passed to the fetcher.</summary>
    public AcknowledgeType? Type { get; set; }

    /// <summary>Whether the application does not wait for the result of its acknowledgement, and must not receive the record again if it fails.</summary>
    public bool IsFinished { get; set; }

    public bool HasDeserializationError { get; set; }
}
