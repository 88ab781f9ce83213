using System.Text;

namespace Barnabas.Protocol.Records;

/// <summary>Computes the uncompressed sizes of records in a batch.</summary>
public static class RecordSizes
{
    // Length, attributes, timestamp delta and offset delta at their largest.
    private const int MaxOverheadBytes = Varint.MaxInt32Bytes + 1 + Varint.MaxInt64Bytes + Varint.MaxInt32Bytes;

    /// <summary>
    /// An upper bound on the size of a single-record batch, which Kafka's producer compares with <c>max.request.size</c> and <c>batch.size</c>. Lengths are -1
    /// for null.
    /// </summary>
    public static int EstimateBatchSizeUpperBound(int keyBytes, int valueBytes, IReadOnlyList<RecordHeader>? headers) =>
        RecordBatchLayout.HeaderBytes + RecordSizeUpperBound(keyBytes, valueBytes, headers);

    /// <summary>An upper bound on the record's size in any batch.</summary>
    public static int RecordSizeUpperBound(int keyBytes, int valueBytes, IReadOnlyList<RecordHeader>? headers) =>
        checked(MaxOverheadBytes + SizeOfParts(keyBytes, valueBytes, headers));

    /// <summary>The record's size, including its length field.</summary>
    public static int RecordSize(int offsetDelta, long timestampDelta, int keyBytes, int valueBytes, IReadOnlyList<RecordHeader>? headers)
    {
        var body = BodySize(offsetDelta, timestampDelta, keyBytes, valueBytes, headers);
        return checked(body + Varint.SizeOf(body));
    }

    internal static int BodySize(int offsetDelta, long timestampDelta, int keyBytes, int valueBytes, IReadOnlyList<RecordHeader>? headers) =>
        checked(1 + Varint.SizeOf(timestampDelta) + Varint.SizeOf(offsetDelta) + SizeOfParts(keyBytes, valueBytes, headers));

    internal static int SizeOfHeaders(IReadOnlyList<RecordHeader> headers)
    {
        if (headers is EncodedHeaders encoded)
            return encoded.Bytes.Length;
        var size = Varint.SizeOf(headers.Count);
        for (var i = 0; i < headers.Count; i++)
        {
            var header = headers[i];
            size = checked(size + SizeOfField(Encoding.UTF8.GetByteCount(header.Key)) + SizeOfField(header.Value?.Length ?? -1));
        }
        return size;
    }

    private static int SizeOfParts(int keyBytes, int valueBytes, IReadOnlyList<RecordHeader>? headers) =>
        checked(SizeOfField(keyBytes) + SizeOfField(valueBytes) + (headers is null ? 1 : SizeOfHeaders(headers)));

    internal static int SizeOfField(int bytes) => bytes < 0 ? 1 : checked(Varint.SizeOf(bytes) + bytes);
}
