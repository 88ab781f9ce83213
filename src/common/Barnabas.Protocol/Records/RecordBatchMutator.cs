using System.Buffers.Binary;
using static Barnabas.Protocol.Records.RecordBatchLayout;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Modifies a batch's header in place. The checksum does not cover the base offset and leader epoch, so they are cheap to set; the other setters recompute it
/// over the whole batch.
/// </summary>
public static class RecordBatchMutator
{
    /// <summary>Sets the base offset, which shifts the offsets of all records.</summary>
    public static void SetBaseOffset(Span<byte> batch, long baseOffset) => BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);

    /// <summary>Sets the base offset so that the last record has <paramref name="lastOffset"/>.</summary>
    public static void SetLastOffset(Span<byte> batch, long lastOffset) =>
        SetBaseOffset(batch, lastOffset - BinaryPrimitives.ReadInt32BigEndian(batch[LastOffsetDeltaOffset..]));

    /// <summary>Sets the leader's epoch.</summary>
    public static void SetPartitionLeaderEpoch(Span<byte> batch, int epoch) => BinaryPrimitives.WriteInt32BigEndian(batch[PartitionLeaderEpochOffset..], epoch);

    /// <summary>Sets the timestamp type and maximum timestamp, and updates the checksum. Does nothing if both are unchanged.</summary>
    public static void SetMaxTimestamp(Span<byte> batch, TimestampType timestampType, long maxTimestamp)
    {
        var attributes = BinaryPrimitives.ReadInt16BigEndian(batch[AttributesOffset..]);
        var changed = (short)(timestampType == TimestampType.LogAppendTime ? attributes | LogAppendTimeFlag : attributes & ~LogAppendTimeFlag);
        if (changed == attributes && BinaryPrimitives.ReadInt64BigEndian(batch[MaxTimestampOffset..]) == maxTimestamp)
            return;
        BinaryPrimitives.WriteInt16BigEndian(batch[AttributesOffset..], changed);
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestampOffset..], maxTimestamp);
        UpdateCrc(batch);
    }

    /// <summary>Sets the idempotent producer's fields and updates the checksum.</summary>
    public static void SetProducerState(Span<byte> batch, long producerId, short producerEpoch, int baseSequence)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[ProducerIdOffset..], producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch[ProducerEpochOffset..], producerEpoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[BaseSequenceOffset..], baseSequence);
        UpdateCrc(batch);
    }

    /// <summary>Computes the checksum of the whole batch and stores it.</summary>
    public static void UpdateCrc(Span<byte> batch) => BinaryPrimitives.WriteUInt32BigEndian(batch[CrcOffset..], Crc32C.Compute(batch[AttributesOffset..]));
}
