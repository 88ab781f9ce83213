using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Validation;

/// <summary>A validated batch, ready to append once its base offset and leader epoch are set.</summary>
internal readonly record struct ValidatedBatch(Memory<byte> Records, long LogAppendTimeMs);

/// <summary>
/// Validates a batch on the leader before offsets are assigned, outside the log's lock. Every record is parsed without copying its key or value, so an
/// unreadable batch never enters the log. Compressed batches are decompressed into pooled memory.
/// </summary>
internal static class LogValidator
{
    public static ValidatedBatch Validate(Memory<byte> records, TopicPartition partition, LogConfig config, AppendOrigin origin, long nowMs, BufferPool pool)
    {
        var batch = SingleBatch(records.Span, partition, config, origin);
        var bytes = records[..batch.SizeInBytes];
        var source = (CompressionType)batch.CompressionId;
        var target = config.CompressionType ?? source;
        // Uncompressed control batches are never compressed.
        var recompress = source != target && !(source == CompressionType.None && batch.IsControl);
        var summary = CheckRecords(new RecordBatch(bytes), partition, config, nowMs, pool);
        if (!summary.AreConsecutive && origin == AppendOrigin.Client)
        {
            // Old clients assign wrong offset deltas in compressed batches. Rebuild those batches, as Kafka does.
            recompress |= source != CompressionType.None;
            if (!recompress)
                throw new InvalidRecordException($"The records of the batch in the append to {partition} are not numbered from 0 without gaps");
        }

        if (recompress)
            return new ValidatedBatch(Recompressor.Rebuild(bytes, target, partition, config, nowMs, pool), AppendTime(config, nowMs));
        SetTimestamp(bytes.Span, batch, config, summary.MaxTimestamp, nowMs);
        return new ValidatedBatch(bytes, AppendTime(config, nowMs));
    }

    /// <exception cref="RecordValidationException">Some records are invalid.</exception>
    /// <exception cref="InvalidRecordException">The records cannot be decompressed, are malformed, or do not match the header's record count.</exception>
    /// <exception cref="DecompressedSizeExceededException">The decompressed records exceed the pool's size limit.</exception>
    /// <exception cref="BufferPoolExhaustedException">All of the pool's memory is in use.</exception>
    private static RecordsSummary CheckRecords(RecordBatch batch, TopicPartition partition, LogConfig config, long nowMs, BufferPool pool)
    {
        RecordsSummary summary;
        using (var records = batch.Records(pool).GetEnumerator())
            summary = records.Summarize();
        // The range check can overflow for a negative timestamp.
        var hasValidTimestamps =
            summary.MinTimestamp >= RecordBatchLayout.NoTimestamp
            && !IsOutOfRange(summary.MinTimestamp, config, nowMs)
            && !IsOutOfRange(summary.MaxTimestamp, config, nowMs);
        if (!hasValidTimestamps || batch.TimestampType == TimestampType.LogAppendTime || (RequiresKeys(batch, config) && !summary.HaveKeys))
            CheckEachRecord(batch, partition, config, nowMs, pool);
        return summary;
    }

    private static bool RequiresKeys(RecordBatch batch, LogConfig config) => config.Compact && !batch.IsControl;

    private static void CheckEachRecord(RecordBatch batch, TopicPartition partition, LogConfig config, long nowMs, BufferPool pool)
    {
        var keysRequired = RequiresKeys(batch, config);
        using var records = batch.Records(pool).GetEnumerator();
        List<RecordError> errors = [];
        var timestampErrors = false;
        for (var index = 0; records.MoveNext(); index++)
        {
            ref readonly var record = ref records.Current;
            var timestamp = record.Timestamp;
            if (keysRequired && !record.HasKey)
            {
                errors.Add(new RecordError(index, $"Compacted topic cannot accept message without key in topic partition {partition}"));
            }
            else if (config.TimestampType == TimestampType.CreateTime && timestamp != RecordBatchLayout.NoTimestamp)
            {
                if (IsOutOfRange(timestamp, config, nowMs))
                {
                    errors.Add(new RecordError(index, OutOfRange(timestamp, record.Offset, config, nowMs)));
                    timestampErrors = true;
                }
            }
            else if (batch.TimestampType == TimestampType.LogAppendTime)
            {
                errors.Add(
                    new RecordError(
                        index,
                        $"Invalid timestamp type in message at offset {record.Offset}. Producer should not set timestamp type to LogAppendTime."
                    )
                );
                timestampErrors = true;
            }
        }

        if (errors.Count > 0)
            throw CreateValidationException(errors, timestampErrors);
    }

    private static BatchHeader SingleBatch(ReadOnlySpan<byte> bytes, TopicPartition partition, LogConfig config, AppendOrigin origin)
    {
        if (bytes.Length < RecordBatchLayout.UpToMagicBytes)
            throw new InvalidRecordException("Record batch has no batches at all");
        var magic = bytes[RecordBatchLayout.UpToMagicBytes - 1];
        if (magic != RecordBatchLayout.CurrentMagic)
            throw new InvalidRecordException($"Record batches in topic partition {partition} are only allowed with magic version 2, not {magic}");
        if (bytes.Length < BatchHeader.Size)
            throw new InvalidRecordException("Record batch has no batches at all");
        var batch = new BatchHeader(bytes);
        var size = batch.SizeInBytes;
        if (size < BatchHeader.Size || size > bytes.Length)
            throw new CorruptRecordException($"Record batch of {size} bytes in the append to {partition} does not fit the {bytes.Length} bytes sent");
        if (size < bytes.Length)
            throw new InvalidRecordException("Compressed outer record has more than one batch");
        if (origin == AppendOrigin.Client && batch.BaseOffset != 0)
            throw new InvalidRecordException($"The baseOffset of the record batch in the append to {partition} should be 0, but it is {batch.BaseOffset}");
        if (size > config.MaxMessageBytes)
            throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"The record batch size in the append to {partition} is {size} bytes which exceeds the maximum configured value of {config.MaxMessageBytes}."
            );
        if (Crc32C.Compute(bytes[BatchHeader.AttributesPosition..]) != batch.Crc)
            throw new CorruptRecordException($"Record is corrupt (stored crc = {batch.Crc}) in topic partition {partition}.");
        if (batch.CompressionId > (int)CompressionType.Zstd)
            throw new InvalidRecordException($"Unknown compression type id: {batch.CompressionId} in topic partition {partition}");
        var count = batch.RecordCount;
        if (origin != AppendOrigin.Client)
        {
            if (count <= 0 || batch.LastOffsetDelta != count - 1)
                throw new InvalidRecordException($"Inconsistent batch offset range and count of records {count} in topic partition {partition}");
            return batch;
        }

        if (batch.LastOffsetDelta < 0)
            throw new InvalidRecordException($"Batch has an invalid offset range: [{batch.BaseOffset}, {batch.LastOffset}] in topic partition {partition}");
        if (count <= 0)
            throw new InvalidRecordException($"Invalid reported count for record batch: {count} in topic partition {partition}");
        if (batch.LastOffsetDelta != count - 1)
            throw new InvalidRecordException(
                $"Inconsistent batch offset range [{batch.BaseOffset}, {batch.LastOffset}] and count of records {count} in topic partition {partition}"
            );
        if (batch.IsControl)
            throw new InvalidRecordException($"Clients are not allowed to write control records in topic partition {partition}");
        if (batch.HasProducerId && batch.BaseSequence < 0)
            throw new InvalidRecordException(
                $"Invalid sequence number {batch.BaseSequence} in record batch with producerId {batch.ProducerId} in topic partition {partition}"
            );
        return batch;
    }

    private static bool IsOutOfRange(long timestamp, LogConfig config, long nowMs)
    {
        var difference = nowMs - timestamp;
        return difference > config.TimestampBeforeMaxMs || -difference > config.TimestampAfterMaxMs;
    }

    private static string OutOfRange(long timestamp, long offset, LogConfig config, long nowMs) =>
        $"Timestamp {timestamp} of message with offset {offset} is out of range. The timestamp should be within "
        + $"[{unchecked(nowMs - config.TimestampBeforeMaxMs)}, {unchecked(nowMs + config.TimestampAfterMaxMs)}]";

    private static RecordValidationException CreateValidationException(List<RecordError> errors, bool timestampErrors) =>
        timestampErrors
            ? new RecordValidationException(ErrorCode.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp", errors)
            : new RecordValidationException(
                ErrorCode.InvalidRecord,
                $"One or more records have been rejected due to {errors.Count} record errors in total, and only showing the first three errors at most: "
                    + $"[{string.Join(", ", errors.Take(3).Select(static e => $"RecordError(batchIndex={e.BatchIndex}, message='{e.Message}')"))}]",
                errors
            );

    private static void SetTimestamp(Span<byte> bytes, BatchHeader batch, LogConfig config, long maxTimestamp, long nowMs)
    {
        if (config.TimestampType == TimestampType.LogAppendTime)
            RecordBatchMutator.SetMaxTimestamp(bytes, TimestampType.LogAppendTime, nowMs);
        else if (batch.IsLogAppendTime || batch.MaxTimestamp != maxTimestamp)
            RecordBatchMutator.SetMaxTimestamp(bytes, TimestampType.CreateTime, maxTimestamp);
    }

    private static long AppendTime(LogConfig config, long nowMs) => config.TimestampType == TimestampType.LogAppendTime ? nowMs : -1;
}
