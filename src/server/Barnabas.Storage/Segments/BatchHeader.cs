using System.Buffers.Binary;

namespace Barnabas.Storage.Segments;

/// <summary>A zero-copy view of the 61-byte header of a record batch (magic 2).</summary>
internal readonly ref struct BatchHeader(ReadOnlySpan<byte> bytes)
{
    /// <summary>The size of the base offset and length fields, which the batch length excludes.</summary>
    public const int Overhead = 12;

    /// <summary>The size of a version 2 batch header.</summary>
    public const int Size = 61;

    /// <summary>The position of the attributes field, which is the first byte covered by the CRC.</summary>
    public const int AttributesPosition = 21;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(_bytes);

    public int SizeInBytes => BinaryPrimitives.ReadInt32BigEndian(_bytes[8..]) + Overhead;

    public int PartitionLeaderEpoch => BinaryPrimitives.ReadInt32BigEndian(_bytes[12..]);

    public byte Magic => _bytes[16];

    public uint Crc => BinaryPrimitives.ReadUInt32BigEndian(_bytes[17..]);

    public short Attributes => BinaryPrimitives.ReadInt16BigEndian(_bytes[21..]);

    public int LastOffsetDelta => BinaryPrimitives.ReadInt32BigEndian(_bytes[23..]);

    public long BaseTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[27..]);

    public long MaxTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[35..]);

    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(_bytes[43..]);

    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(_bytes[51..]);

    public int BaseSequence => BinaryPrimitives.ReadInt32BigEndian(_bytes[53..]);

    public int RecordCount => BinaryPrimitives.ReadInt32BigEndian(_bytes[57..]);

    public long LastOffset => BaseOffset + LastOffsetDelta;

    public long NextOffset => LastOffset + 1;

    public int CompressionId => Attributes & 0x07;

    public bool IsLogAppendTime => (Attributes & 0x08) != 0;

    public bool IsTransactional => (Attributes & 0x10) != 0;

    public bool IsControl => (Attributes & 0x20) != 0;

    public bool HasProducerId => ProducerId >= 0;

    /// <summary>Whether the header is plausible for a batch that fits in the given number of bytes.</summary>
    public bool IsWellFormed(long bytesLeft) => Magic == 2 && SizeInBytes >= Size && SizeInBytes <= bytesLeft && LastOffsetDelta >= 0;

    /// <summary>Whether this batch leaves an offset gap: it starts after the expected next offset, or offsets are missing within the batch.</summary>
    public bool LeavesGapAfter(long nextOffset) => BaseOffset > nextOffset || RecordCount <= LastOffsetDelta;

    /// <summary>The sequence number of the last record. Sequence numbers wrap from int.MaxValue to 0.</summary>
    public int LastSequence =>
        BaseSequence < 0 ? BaseSequence
        : BaseSequence > int.MaxValue - LastOffsetDelta ? LastOffsetDelta - (int.MaxValue - BaseSequence) - 1
        : BaseSequence + LastOffsetDelta;
}
