using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Validation;

/// <summary>A validated batch, ready to append once its base offset and leader epoch are set.</summary>
internal readonly record struct ValidatedBatch(Memory<byte> Records, long LogAppendTimeMs);

/// <summary>
/// Validates a batch on the leader before offsets are assigned, outside the log's lock. Every record is parsed without copying its key or value, so an
/// unreadable batch never enters the log. A valid batch that the Java client or librdkafka would misread is rebuilt. Compressed batches are decompressed once,
/// into pooled memory.
/// </summary>
internal static class LogValidator
{
    /// <summary>The maximum number of record errors listed for a batch. A few kilobytes of compressed data can contain millions of invalid records.</summary>
    public const int MaxRecordErrors = 1000;

    /// <exception cref="RecordValidationException">Some records are invalid.</exception>
    /// <exception cref="InvalidRecordException">The records cannot be decompressed, are malformed, or do not match the header's record count.</exception>
    /// <exception cref="DecompressedSizeExceededException">The decompressed records can never fit into the pool.</exception>
    /// <exception cref="BufferPoolExhaustedException">All of the pool's memory is in use.</exception>
    public static ValidatedBatch Validate(Memory<byte> records, TopicPartition partition, LogConfig config, AppendOrigin origin, long nowMs, BufferPool pool)
    {
        var batch = SingleBatch(records.Span, partition, config, origin);
        var bytes = records[..batch.SizeInBytes];
        var source = (CompressionType)batch.CompressionId;
        var target = config.CompressionType ?? source;
        // Uncompressed control batches are never compressed.
        var recompress = source != target && !(source == CompressionType.None && batch.IsControl);
        using var decompressed = DecompressedRecords.OfProduced(new RecordBatch(bytes), pool);
        var summary = CheckRecords(decompressed, partition, config, nowMs);
        if (!summary.AreConsecutive && origin == AppendOrigin.Client)
        {
            // Old clients assign wrong offset deltas in compressed batches. Rebuild those batches, as Kafka does.
            recompress |= source != CompressionType.None;
            if (!recompress)
                throw new InvalidRecordException($"The records of the batch in the append to {partition} are not numbered from 0 without gaps");
        }

        if (recompress)
            CheckConvertible(decompressed.Batch, summary, partition);
        if (recompress || !decompressed.IsPortable || summary.AreAmbiguous)
        {
            var rebuilt = Recompressor.Rebuild(decompressed, summary, recompress ? target : source, partition, config, nowMs, pool);
            return new ValidatedBatch(rebuilt, AppendTime(config, nowMs));
        }
        SetTimestamp(bytes.Span, batch, config, summary.MaxTimestamp, nowMs);
        return new ValidatedBatch(bytes, AppendTime(config, nowMs));
    }

    private static RecordsSummary CheckRecords(in DecompressedRecords records, TopicPartition partition, LogConfig config, long nowMs)
    {
        var batch = records.Batch;
        var summary = records.Summarize();
        // The range check can overflow for a negative timestamp.
        var hasValidTimestamps =
            summary.MinTimestamp >= RecordBatchLayout.NoTimestamp
            && !IsOutOfRange(summary.MinTimestamp, config, nowMs)
            && !IsOutOfRange(summary.MaxTimestamp, config, nowMs);
        if (!hasValidTimestamps || batch.TimestampType == TimestampType.LogAppendTime || (RequiresKeys(batch, config) && !summary.HaveKeys))
            CheckEachRecord(records, partition, config, nowMs);
        return summary;
    }

    private static bool RequiresKeys(RecordBatch batch, LogConfig config) => config.Compact && !batch.IsControl;

    private static void CheckEachRecord(in DecompressedRecords records, TopicPartition partition, LogConfig config, long nowMs)
    {
        var keysRequired = RequiresKeys(records.Batch, config);
        var isLogAppendTime = records.Batch.TimestampType == TimestampType.LogAppendTime;
        List<RecordError> errors = [];
        string? keyError = null;
        var (index, count, timestampErrors) = (-1, 0, false);
        foreach (ref readonly var record in records)
        {
            index++;
            var lacksKey = keysRequired && !record.HasKey;
            var hasCreateTime = config.TimestampType == TimestampType.CreateTime && record.Timestamp != RecordBatchLayout.NoTimestamp;
            if (!lacksKey && !(hasCreateTime ? IsOutOfRange(record.Timestamp, config, nowMs) : isLogAppendTime))
                continue;
            timestampErrors |= !lacksKey;
            if (++count > MaxRecordErrors)
                continue;
            var message =
                lacksKey ? keyError ??= $"Compacted topic cannot accept message without key in topic partition {partition}"
                : hasCreateTime ? OutOfRange(record.Timestamp, record.Offset, config, nowMs)
                : $"Invalid timestamp type in message at offset {record.Offset}. Producer should not set timestamp type to LogAppendTime.";
            errors.Add(new RecordError(index, message));
        }

        if (count > 0)
            throw CreateValidationException(errors, count, timestampErrors);
    }

    // Kafka checks these only in a batch that it rebuilds.
    private static void CheckConvertible(RecordBatch batch, RecordsSummary summary, TopicPartition partition)
    {
        const int None = -1;
        if (batch.ProducerId == None ? batch.IsTransactional : batch.ProducerEpoch == None || (batch.BaseSequence < 0 && !batch.IsControl))
        {
            throw new InvalidRecordException(
                $"Producer id {batch.ProducerId}, epoch {batch.ProducerEpoch} and sequence number {batch.BaseSequence} of the batch in the append "
                    + $"to {partition} are inconsistent"
            );
        }
        if (summary.MinTimestamp < RecordBatchLayout.NoTimestamp)
            throw new InvalidRecordException($"A record of the batch in the append to {partition} has the negative timestamp {summary.MinTimestamp}");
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

    private static RecordValidationException CreateValidationException(List<RecordError> errors, int count, bool timestampErrors) =>
        timestampErrors
            ? new RecordValidationException(ErrorCode.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp", errors)
            : new RecordValidationException(
                ErrorCode.InvalidRecord,
                $"One or more records have been rejected due to {count} record errors in total, and only showing the first three errors at most: "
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
