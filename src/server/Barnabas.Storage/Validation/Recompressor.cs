using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Validation;

/// <summary>Rebuilds a validated batch with another codec, or in a form that both the Java client and librdkafka can read.</summary>
internal static class Recompressor
{
    /// <exception cref="KafkaException">MESSAGE_TOO_LARGE, or REQUEST_TIMED_OUT if the pool is exhausted.</exception>
    public static byte[] Rebuild(
        in DecompressedRecords records,
        RecordsSummary summary,
        CompressionType target,
        TopicPartition partition,
        LogConfig config,
        long nowMs,
        BufferPool pool
    )
    {
        var batch = records.Batch;
        var header = BatchRewriter.GetHeader(batch) with
        {
            TimestampType = config.TimestampType,
            HasDeleteHorizon = false,
            MaxTimestamp = config.TimestampType == TimestampType.LogAppendTime ? nowMs : summary.MaxTimestamp,
        };
        if (summary is { AreConsecutive: true, AreAmbiguous: false } && batch.TimestampType == TimestampType.CreateTime)
            return Compress(header, records.Bytes.Span, batch, target, partition, config, pool);

        var limitBytes = pool.GetMaxBufferBytes(buffers: batch.Compression == CompressionType.None ? 1 : 2);
        using var output = BatchRewriter.CreateBuffer(pool, batch.RecordCount, records.Bytes.Length, limitBytes);
        var index = 0;
        foreach (ref readonly var record in records)
        {
            if (index == 0)
                header = header with { BaseTimestamp = record.Timestamp };
            BatchRewriter.WriteRecord(output, record, index++, record.Timestamp - header.BaseTimestamp);
        }
        records.Dispose();
        return Compress(header, output.WrittenSpan, batch, target, partition, config, pool);
    }

    private static byte[] Compress(
        RecordBatchHeader header,
        ReadOnlySpan<byte> records,
        RecordBatch original,
        CompressionType target,
        TopicPartition partition,
        LogConfig config,
        BufferPool pool
    )
    {
        // Every client can read gzip, of any size.
        if (target == CompressionType.Zstd && records.Length > ZstdCodec.MaxPortableContentBytes)
            target = CompressionType.Gzip;
        var level = (target == config.CompressionType ? config.CompressionLevel : null) ?? CompressionTypes.DefaultLevel(target);
        var codec = target == CompressionType.Zstd ? new PooledZstdCodec(level, pool) : CompressionCodecs.Create(target, level);
        var rebuilt = BatchRewriter.TryBuild(header, records, codec, original.SizeInBytes, config.MaxMessageBytes, pool);
        // Independent blocks compress less than linked ones. The producer's batch was within the limit, and gzip usually keeps it there.
        if (rebuilt is null && target == original.Compression && target is CompressionType.Lz4 or CompressionType.Snappy)
            rebuilt = BatchRewriter.TryBuild(header, records, CompressionCodecs.Get(CompressionType.Gzip), original.SizeInBytes, config.MaxMessageBytes, pool);
        return rebuilt
            ?? throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"After recompression, the batch of {original.SizeInBytes} bytes in the append to partition {partition} exceeds the maximum configured size of "
                    + $"{config.MaxMessageBytes}."
            );
    }
}
