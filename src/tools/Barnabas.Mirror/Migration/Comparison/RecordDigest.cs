using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Client.Consumer;

namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>The fixed-size form in which records are compared.</summary>
/// <param name="Offset">The offset in the record's own cluster.</param>
/// <param name="Timestamp">Unix epoch milliseconds, or -1 if the record's format has no timestamp.</param>
/// <param name="Key">The hash of the key. For a record without a key, it is derived from the content and the timestamp.</param>
/// <param name="Content">The hash of the key, the value and the headers.</param>
/// <param name="IsTombstone">Whether the value is null.</param>
/// <param name="MaxBytes">An upper bound of the record's size in a log.</param>
internal readonly record struct RecordDigest(long Offset, long Timestamp, UInt128 Key, ulong Content, bool IsTombstone, int MaxBytes)
{
    // A batch header, a record header and a transaction marker.
    private const int MaxRecordOverhead = 192;
    private const int MaxHeaderOverhead = 10;

    /// <param name="record">The record.</param>
    /// <param name="hash">A reusable hash in its initial state.</param>
    public static RecordDigest Of(in ConsumeResult<byte[]?, byte[]?> record, XxHash3 hash)
    {
        var bytes = MaxRecordOverhead + Append(hash, record.Key, record.Key is null) + Append(hash, record.Value, record.Value is null);
        foreach (var header in record.Headers)
        {
            bytes += MaxHeaderOverhead + Append(hash, MemoryMarshal.AsBytes(header.Key.AsSpan()), isNull: false);
            bytes += Append(hash, header.Value.GetValueOrDefault().Span, header.Value is null);
        }

        var content = hash.GetCurrentHashAsUInt64();
        hash.Reset();
        var key = record.Key is null ? new UInt128((ulong)record.Timestamp, content) : XxHash128.HashToUInt128(record.Key);
        return new RecordDigest(record.Offset, record.Timestamp, key, content, record.Value is null, bytes);
    }

    /// <summary>Whether a target record is a copy of this source record. A producer adds a timestamp to a record that has none.</summary>
    public bool IsCopiedBy(in RecordDigest target) => Content == target.Content && (Timestamp == target.Timestamp || Timestamp < 0);

    // The length separates adjacent fields, and null from empty.
    private static int Append(XxHash3 hash, ReadOnlySpan<byte> field, bool isNull)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, isNull ? -1 : field.Length);
        hash.Append(length);
        hash.Append(field);
        return field.Length;
    }
}
