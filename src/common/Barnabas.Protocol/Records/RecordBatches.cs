using System.Buffers.Binary;
using static Barnabas.Protocol.Records.RecordBatchLayout;

namespace Barnabas.Protocol.Records;

/// <summary>Reads consecutive record batches, as found in requests, responses and log segments.</summary>
public static class RecordBatches
{
    /// <summary>
    /// Enumerates the batches in <paramref name="bytes"/>, which must end on a batch boundary. Validates headers but not checksums (see
    /// <see cref="RecordBatch.EnsureValid"/>). The enumerator throws <see cref="CorruptRecordException"/> for an invalid size or magic or a truncated batch,
    /// and <see cref="UnsupportedForMessageFormatException"/> for magic 0 and 1.
    /// </summary>
    public static RecordBatchEnumerable Enumerate(ReadOnlyMemory<byte> bytes) => new(bytes, int.MaxValue, allowsPartialTail: false);

    /// <summary>
    /// Enumerates the complete batches in fetched bytes and ignores a truncated last batch. <see cref="RecordBatchEnumerable.Enumerator.ConsumedBytes"/> is the
    /// end of the complete batches.
    /// </summary>
    public static RecordBatchEnumerable EnumerateComplete(ReadOnlyMemory<byte> bytes) => new(bytes, int.MaxValue, allowsPartialTail: true);

    /// <summary>
    /// Reads the size of the batch that starts at <paramref name="bytes"/> from its length field. The batch may be incomplete. Returns false if fewer than
    /// <see cref="UpToMagicBytes"/> bytes are available.
    /// </summary>
    /// <param name="bytes">The start of a batch.</param>
    /// <param name="maxBatchBytes">The maximum value of the length field.</param>
    /// <param name="sizeBytes">The size of the whole batch, 0 when unknown.</param>
    /// <exception cref="CorruptRecordException">The length or the magic is invalid.</exception>
    public static bool TryReadSize(ReadOnlySpan<byte> bytes, int maxBatchBytes, out int sizeBytes)
    {
        sizeBytes = 0;
        if (bytes.Length < LogOverheadBytes)
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(bytes[LengthOffset..]);
        if (length < SmallestLegacyRecordBytes)
            throw new CorruptRecordException($"Record size {length} is less than the minimum record overhead ({SmallestLegacyRecordBytes})");
        if (length > maxBatchBytes || length > int.MaxValue - LogOverheadBytes)
            throw new CorruptRecordException($"Record size {length} exceeds the largest allowable message size ({maxBatchBytes}).");
        if (bytes.Length < UpToMagicBytes)
            return false;
        var magic = (sbyte)bytes[MagicOffset];
        if (magic is < 0 or > CurrentMagic)
            throw new CorruptRecordException($"Invalid magic found in record: {magic}");
        sizeBytes = LogOverheadBytes + length;
        return true;
    }

    /// <summary>Returns the magic of the batch that starts at <paramref name="bytes"/>, or null if the span is too short.</summary>
    public static sbyte? ReadMagic(ReadOnlySpan<byte> bytes) => bytes.Length < UpToMagicBytes ? null : (sbyte)bytes[MagicOffset];

    internal static void RequireCurrentMagic(ReadOnlySpan<byte> bytes)
    {
        var magic = (sbyte)bytes[MagicOffset];
        if (magic != CurrentMagic)
            throw new UnsupportedForMessageFormatException(
                $"The message format version {magic} is no longer supported: record batches must have magic {CurrentMagic}"
            );
    }
}
