using Barnabas.Protocol.Compression;
using static Barnabas.Protocol.Records.RecordBatchLayout;

namespace Barnabas.Protocol.Records;

/// <summary>
/// The steps of writing a batch again, for recompression and compaction. Unlike <see cref="RecordBatchBuilder"/>, it creates no object per header, keeps header
/// keys that are not valid UTF-8, and rents memory for the size that the result has, not for the size that it could have.
/// </summary>
internal static class BatchRewriter
{
    // The most that other offset and timestamp deltas can add to a record, including a longer length field.
    private const long MaxGrowthBytes = Varint.MaxInt32Bytes + Varint.MaxInt64Bytes - 1;

    // The block codecs reserve the worst case for their next block.
    private const long SlackBytes = 128 * 1024;
    private const long FirstLimitBytes = 2 * 1024 * 1024;

    public static RecordBatchHeader GetHeader(RecordBatch batch) =>
        new()
        {
            BaseOffset = batch.BaseOffset,
            PartitionLeaderEpoch = batch.PartitionLeaderEpoch,
            TimestampType = batch.TimestampType,
            IsTransactional = batch.IsTransactional,
            IsControl = batch.IsControl,
            HasDeleteHorizon = batch.HasDeleteHorizon,
            LastOffsetDelta = batch.LastOffsetDelta,
            BaseTimestamp = batch.BaseTimestamp,
            MaxTimestamp = batch.MaxTimestamp,
            ProducerId = batch.ProducerId,
            ProducerEpoch = batch.ProducerEpoch,
            BaseSequence = batch.BaseSequence,
            RecordCount = batch.RecordCount,
        };

    /// <summary>Creates a buffer for <see cref="WriteRecord"/> that does not have to grow, which would briefly take half as much memory again.</summary>
    public static PooledBuffer CreateBuffer(BufferPool pool, int recordCount, int recordBytes, int limitBytes) =>
        new(pool, (int)Math.Min(recordBytes + (recordCount * MaxGrowthBytes), limitBytes), limitBytes);

    /// <summary>Appends a record in its shortest encoding, without attributes.</summary>
    /// <exception cref="DecompressedSizeExceededException">The record does not fit into the buffer's limit.</exception>
    public static void WriteRecord(PooledBuffer destination, in RecordView record, int offsetDelta, long timestampDelta)
    {
        var bodyBytes = RecordSizes.BodySize(offsetDelta, timestampDelta, record.KeySizeInBytes, record.ValueSizeInBytes, null);
        bodyBytes += Varint.SizeOf(record.HeaderCount) - Varint.SizeOf(0);
        foreach (var header in record.Headers)
            bodyBytes += RecordSizes.SizeOfField(header.KeyBytes.Length) + RecordSizes.SizeOfField(header.Value?.Length ?? -1);

        var output = destination.GetSpan(Varint.SizeOf(bodyBytes) + bodyBytes);
        var written = Varint.Write(output, bodyBytes);
        output[written++] = 0;
        written += Varint.Write(output[written..], timestampDelta);
        written += Varint.Write(output[written..], offsetDelta);
        written += RecordBatchBuilder.WriteField(output[written..], !record.HasKey, record.KeyBytes.Span);
        written += RecordBatchBuilder.WriteField(output[written..], !record.HasValue, record.ValueBytes.Span);
        written += Varint.Write(output[written..], record.HeaderCount);
        foreach (var header in record.Headers)
        {
            written += RecordBatchBuilder.WriteField(output[written..], isNull: false, header.KeyBytes.Span);
            written += RecordBatchBuilder.WriteField(output[written..], header.Value is null, header.Value.GetValueOrDefault().Span);
        }
        destination.Advance(written);
    }

    /// <summary>Compresses encoded records into a new batch.</summary>
    /// <param name="header">The batch's header, apart from its compression type.</param>
    /// <param name="records">The encoded records.</param>
    /// <param name="codec">The codec.</param>
    /// <param name="expectedBytes">An estimate of the batch's size.</param>
    /// <param name="maxBytes">The maximum size of the batch.</param>
    /// <param name="pool">The pool for the compressed records.</param>
    /// <returns>The batch, or null if it exceeds <paramref name="maxBytes"/>.</returns>
    public static byte[]? TryBuild(
        RecordBatchHeader header,
        ReadOnlySpan<byte> records,
        ICompressionCodec codec,
        int expectedBytes,
        int maxBytes,
        BufferPool pool
    )
    {
        if (codec.Type == CompressionType.None)
            return Join(records);
        // zstd reserves the size of its whole input unless the buffer has a lower limit, so the limit starts low and is raised if necessary.
        var lastLimit = Math.Min(maxBytes + SlackBytes, Array.MaxLength);
        for (var limit = Math.Max(Math.Min(FirstLimitBytes, pool.GetMaxBufferBytes(buffers: 4)), expectedBytes + SlackBytes); ; limit *= 2)
        {
            using var compressed = new PooledBuffer(pool, Math.Min(expectedBytes, records.Length / 2), (int)Math.Min(limit, lastLimit));
            try
            {
                codec.Compress(records, compressed);
                return Join(compressed.WrittenSpan);
            }
            catch (DecompressedSizeExceededException)
            {
                if (limit >= lastLimit)
                    return null;
            }
        }

        byte[]? Join(ReadOnlySpan<byte> payload)
        {
            if (payload.Length > maxBytes - HeaderBytes)
                return null;
            var batch = GC.AllocateUninitializedArray<byte>(HeaderBytes + payload.Length);
            payload.CopyTo(batch.AsSpan(HeaderBytes));
            (header with { Compression = codec.Type }).Write(batch);
            return batch;
        }
    }
}
