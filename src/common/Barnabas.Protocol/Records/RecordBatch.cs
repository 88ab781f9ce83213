using System.Buffers.Binary;
using Barnabas.Protocol.Compression;
using static Barnabas.Protocol.Records.RecordBatchLayout;

namespace Barnabas.Protocol.Records;

/// <summary>A view over one v2 record batch. It reads fields in place and is valid only as long as the underlying memory.</summary>
public readonly struct RecordBatch
{
    /// <summary>A view over exactly one batch.</summary>
    /// <exception cref="CorruptRecordException">The length field does not match the memory's size, or the magic is unknown.</exception>
    /// <exception cref="UnsupportedForMessageFormatException">It is a message of magic 0 or 1.</exception>
    public RecordBatch(ReadOnlyMemory<byte> bytes)
    {
        if (!RecordBatches.TryReadSize(bytes.Span, int.MaxValue, out var sizeBytes) || sizeBytes != bytes.Length)
            throw new CorruptRecordException($"Record batch is corrupt (the memory has {bytes.Length} bytes, the batch declares {sizeBytes})");
        RecordBatches.RequireCurrentMagic(bytes.Span);
        RequireHeader(sizeBytes);
        Bytes = bytes;
    }

    // For enumerators, which have checked size and magic.
    private RecordBatch(ReadOnlyMemory<byte> bytes, bool _) => Bytes = bytes;

    /// <summary>All bytes of the batch.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The offset of the first record as it was appended; compaction may have removed that record since.</summary>
    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(Bytes.Span);

    /// <summary>The offset of the last record.</summary>
    public long LastOffset => BaseOffset + LastOffsetDelta;

    /// <summary>The offset after the last record.</summary>
    public long NextOffset => LastOffset + 1;

    /// <summary>The last offset, relative to the base offset.</summary>
    public int LastOffsetDelta => ReadInt32(LastOffsetDeltaOffset);

    /// <summary>The size of the whole batch.</summary>
    public int SizeInBytes => Bytes.Length;

    /// <summary>The epoch of the leader that appended the batch, or -1.</summary>
    public int PartitionLeaderEpoch => ReadInt32(PartitionLeaderEpochOffset);

    /// <summary>Always 2.</summary>
    public sbyte Magic => (sbyte)Bytes.Span[MagicOffset];

    /// <summary>The stored CRC-32C, which covers the bytes from the attributes field to the end of the batch.</summary>
    public uint Crc => BinaryPrimitives.ReadUInt32BigEndian(Bytes.Span[CrcOffset..]);

    /// <summary>The attribute bits.</summary>
    public short Attributes => ReadInt16(AttributesOffset);

    /// <summary>The compression type. It is not validated and may be an undefined value.</summary>
    public CompressionType Compression => (CompressionType)(Attributes & CompressionMask);

    /// <summary>Whether the timestamps are create times or the log append time.</summary>
    public TimestampType TimestampType => (Attributes & LogAppendTimeFlag) != 0 ? TimestampType.LogAppendTime : TimestampType.CreateTime;

    /// <summary>Whether the batch belongs to a transaction.</summary>
    public bool IsTransactional => (Attributes & TransactionalFlag) != 0;

    /// <summary>Whether the batch holds control records, which consumers never see.</summary>
    public bool IsControl => (Attributes & ControlFlag) != 0;

    /// <summary>Whether <see cref="BaseTimestamp"/> is a delete horizon instead (KIP-534).</summary>
    public bool HasDeleteHorizon => (Attributes & DeleteHorizonFlag) != 0;

    /// <summary>The time after which compaction may remove the batch's tombstones, in Unix epoch milliseconds; null if unset.</summary>
    public long? DeleteHorizonMs => HasDeleteHorizon ? BaseTimestamp : null;

    /// <summary>The base of the records' timestamp deltas, in Unix epoch milliseconds, or -1.</summary>
    public long BaseTimestamp => ReadInt64(BaseTimestampOffset);

    /// <summary>The largest timestamp, in Unix epoch milliseconds, or -1.</summary>
    public long MaxTimestamp => ReadInt64(MaxTimestampOffset);

    /// <summary>The idempotent producer's id, or -1.</summary>
    public long ProducerId => ReadInt64(ProducerIdOffset);

    /// <summary>The idempotent producer's epoch, or -1.</summary>
    public short ProducerEpoch => ReadInt16(ProducerEpochOffset);

    /// <summary>Whether an idempotent producer wrote it.</summary>
    public bool HasProducerId => ProducerId > NoProducerId;

    /// <summary>The sequence number of the first record, or -1.</summary>
    public int BaseSequence => ReadInt32(BaseSequenceOffset);

    /// <summary>The sequence number of the last record, or -1.</summary>
    public int LastSequence => BaseSequence == NoSequence ? NoSequence : IncrementSequence(BaseSequence, LastOffsetDelta);

    /// <summary>The record count in the header. Negative only in a corrupt batch.</summary>
    public int RecordCount => ReadInt32(RecordCountOffset);

    /// <summary>The records that follow the header, compressed according to <see cref="Compression"/>.</summary>
    public ReadOnlyMemory<byte> Payload => Bytes[HeaderBytes..];

    /// <summary>Computes the batch's CRC-32C.</summary>
    public uint ComputeCrc() => Crc32C.Compute(Bytes.Span[AttributesOffset..]);

    /// <summary>Whether the stored checksum matches the bytes.</summary>
    public bool IsValidCrc() => Crc == ComputeCrc();

    /// <summary>Checks the checksum.</summary>
    /// <exception cref="CorruptRecordException">It does not match.</exception>
    public void EnsureValid()
    {
        var computed = ComputeCrc();
        if (Crc != computed)
            throw new CorruptRecordException($"Record is corrupt (stored crc = {Crc}, computed crc = {computed})");
    }

    /// <summary>
    /// Enumerates the records, decompressing them once into a buffer from <paramref name="pool"/> (by default <see cref="BufferPool.Shared"/>). Keys, values
    /// and headers are valid until the enumerator is disposed, which returns the buffer.
    /// </summary>
    public RecordEnumerable Records(BufferPool? pool = null) => new(this, pool ?? BufferPool.Shared);

    internal static RecordBatch Checked(ReadOnlyMemory<byte> bytes)
    {
        RequireHeader(bytes.Length);
        return new RecordBatch(bytes, true);
    }

    private static void RequireHeader(int sizeBytes)
    {
        if (sizeBytes < HeaderBytes)
        {
            throw new CorruptRecordException($"Record batch is corrupt (the size {sizeBytes} is smaller than the minimum allowed overhead {HeaderBytes})");
        }
    }

    private short ReadInt16(int offset) => BinaryPrimitives.ReadInt16BigEndian(Bytes.Span[offset..]);

    private int ReadInt32(int offset) => BinaryPrimitives.ReadInt32BigEndian(Bytes.Span[offset..]);

    private long ReadInt64(int offset) => BinaryPrimitives.ReadInt64BigEndian(Bytes.Span[offset..]);
}
