using System.Collections;
using System.Numerics;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Filters batches during one compaction pass. Retains the latest record for each key, tombstones and markers until their delete horizon (KIP-534), and an
/// empty batch if it is needed to preserve a producer's last sequence number. Not thread-safe.
/// </summary>
internal sealed class BatchFilter(
    OffsetMap map,
    long mappedEnd,
    CleanedTransactions transactions,
    IReadOnlyDictionary<long, LastRecord> producers,
    long roundEnd,
    DeleteHorizons horizons,
    BufferPool pool
)
{
    // For each record of the current data batch, whether it is retained.
    private readonly BitArray _isRetained = new(1024);

    /// <summary>Records read and kept.</summary>
    public (long Read, long Kept) Records { get; private set; }

    /// <summary>Returns the original batch, a rewritten batch, or empty memory if the batch is discarded.</summary>
    /// <exception cref="InvalidRecordException">The batch cannot be read.</exception>
    public ReadOnlyMemory<byte> Filter(ReadOnlyMemory<byte> bytes)
    {
        var header = new BatchHeader(bytes.Span);
        var batch = new RecordBatch(bytes);
        var isDiscardable = header.IsControl ? transactions.OnControlBatch(header, bytes) : transactions.OnBatch(header);
        var discardsRecords = isDiscardable && (!header.IsControl || batch.DeleteHorizonMs <= horizons.ExpiredMs);
        var retainsEmptyBatch = IsLastOfProducer(header) || header.NextOffset == roundEnd;
        Records = (Records.Read + header.RecordCount, Records.Kept);
        if (discardsRecords)
            return retainsEmptyBatch ? Empty(batch) : default;
        using var records = DecompressedRecords.OfStored(batch, pool);
        var (kept, keptBytes, hasTombstone) = header.IsControl ? (header.RecordCount, records.Bytes.Length, isDiscardable) : Count(records);
        Records = (Records.Read, Records.Kept + kept);
        if (kept == 0)
            return retainsEmptyBatch ? Empty(batch) : default;
        var needsHorizon = hasTombstone && !batch.HasDeleteHorizon;
        if (kept == header.RecordCount && !needsHorizon)
            return bytes;
        return Rebuild(records, kept, keptBytes, needsHorizon ? horizons.NewMs : batch.DeleteHorizonMs ?? RecordBatchLayout.NoTimestamp);
    }

    private static ReadOnlyMemory<byte> Empty(RecordBatch batch) => batch.RecordCount == 0 ? batch.Bytes : EmptyRecordBatch.Of(batch);

    private bool IsLastOfProducer(in BatchHeader header) =>
        header.HasProducerId
        && producers.TryGetValue(header.ProducerId, out var last)
        && (last.DataOffset >= 0 ? header.LastOffset == last.DataOffset : header.IsControl && header.ProducerEpoch == last.ProducerEpoch);

    private (int Kept, int KeptBytes, bool HasTombstone) Count(in DecompressedRecords records)
    {
        var (index, kept, keptBytes) = (0, 0, 0);
        var hasTombstone = false;
        foreach (ref readonly var record in records)
        {
            var isRetained = ShouldRetain(records.Batch, record);
            if (index == _isRetained.Length)
                _isRetained.Length *= 2;
            _isRetained[index++] = isRetained;
            if (!isRetained)
                continue;
            kept++;
            keptBytes += record.SizeInBytes;
            // A tombstone's retention starts when the values before it are removed, which needs its key in the map.
            hasTombstone |= !record.HasValue && record.Offset < mappedEnd;
        }
        return (kept, keptBytes, hasTombstone);
    }

    private bool ShouldRetain(RecordBatch batch, in RecordView record)
    {
        if (record.Offset >= mappedEnd)
            return true;
        // A record without a key cannot be compacted; Kafka drops it too.
        if (!record.HasKey || map.IsSuperseded(record.KeyBytes.Span, record.Offset))
            return false;
        return record.HasValue || !(batch.DeleteHorizonMs <= horizons.ExpiredMs);
    }

    private ReadOnlyMemory<byte> Rebuild(in DecompressedRecords records, int kept, int keptBytes, long deleteHorizonMs)
    {
        var batch = records.Batch;
        using var output = BatchRewriter.CreateBuffer(pool, kept, keptBytes, GetMaxRebuiltBytes(records));
        RecordBatchHeader header;
        try
        {
            header = CopyRetained(records, output, deleteHorizonMs);
        }
        catch (DecompressedSizeExceededException)
        {
            // Another base timestamp lengthens the timestamp deltas. A batch that cannot grow keeps its base, and its tombstones, until it has fewer records.
            if (kept == batch.RecordCount)
                return batch.Bytes;
            output.Clear();
            header = CopyRetained(records, output, deleteHorizonMs: null);
        }
        records.Dispose();
        return BatchRewriter.TryBuild(
            header with
            {
                RecordCount = kept,
            },
            output.WrittenSpan,
            CompressionCodecs.Get(batch.Compression),
            batch.SizeInBytes,
            Array.MaxLength,
            pool
        ) ?? throw new InvalidRecordException($"The batch at offset {batch.BaseOffset} is too large to be rewritten");
    }

    // A compressed batch must not outgrow the memory in which this node, or librdkafka, can decompress it.
    private int GetMaxRebuiltBytes(in DecompressedRecords records)
    {
        if (records.Batch.Compression == CompressionType.None)
            return Array.MaxLength;
        var bufferBytes = Math.Max(pool.GetMaxBufferBytes(), BitOperations.RoundUpToPowerOf2((uint)records.Bytes.Length));
        return (int)Math.Max(records.Bytes.Length, Math.Min(bufferBytes, ZstdCodec.MaxPortableContentBytes));
    }

    /// <summary>
    /// Copies the retained records and returns their header. The base timestamp becomes the delete horizon, or the first record's timestamp if the horizon is
    /// negative. It is unchanged if the horizon is null.
    /// </summary>
    private RecordBatchHeader CopyRetained(in DecompressedRecords records, PooledBuffer output, long? deleteHorizonMs)
    {
        var batch = records.Batch;
        var baseTimestamp =
            deleteHorizonMs is null ? batch.BaseTimestamp
            : deleteHorizonMs >= 0 ? deleteHorizonMs
            : null;
        var (index, maxTimestamp) = (0, RecordBatchLayout.NoTimestamp);
        foreach (ref readonly var record in records)
        {
            if (!batch.IsControl && !_isRetained[index++])
                continue;
            baseTimestamp ??= record.Timestamp;
            maxTimestamp = Math.Max(maxTimestamp, record.Timestamp);
            BatchRewriter.WriteRecord(
                output,
                record,
                record.OffsetDelta,
                deleteHorizonMs is null ? record.TimestampDelta : record.Timestamp - baseTimestamp.Value
            );
        }
        return BatchRewriter.GetHeader(batch) with
        {
            HasDeleteHorizon = deleteHorizonMs is null ? batch.HasDeleteHorizon : deleteHorizonMs >= 0,
            BaseTimestamp = baseTimestamp.GetValueOrDefault(),
            MaxTimestamp = maxTimestamp,
        };
    }
}

/// <summary>The delete horizons of one compaction, in Unix epoch milliseconds.</summary>
/// <param name="NewMs">The horizon given to tombstones and markers that have none.</param>
/// <param name="ExpiredMs">Tombstones and markers with a horizon up to this time are removed.</param>
internal readonly record struct DeleteHorizons(long NewMs, long ExpiredMs);

/// <summary>The position of a producer's last write.</summary>
/// <param name="DataOffset">The last offset of the producer's last data batch, or -1 if its last write was a marker.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
internal readonly record struct LastRecord(long DataOffset, short ProducerEpoch);
