using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

internal sealed partial class CoordinatorContext<TShard>
{
    private void Write(LoadedShard parts, CoordinatorResult result, DeferredReply? reply)
    {
        if (result.Records.Count == 0)
        {
            if (reply is not null)
                ReplyWhenCommitted(parts, reply);
            return;
        }

        try
        {
            // The records of a non-atomic result may go into different batches; the reply waits for the last one.
            var chunkSize = result.IsAtomic ? result.Records.Count : 1;
            for (var start = 0; start < result.Records.Count; start += chunkSize)
                WriteChunk(parts, result, start, chunkSize, start + chunkSize == result.Records.Count ? reply : null);
        }
        catch (RecordsRejectedException e)
        {
            parts.Rollback.UnwindToCheckpoint();
            reply?.Complete(e.Cause);
        }

        if (_environment.Options.AppendLingerMs == 0)
            Flush();
    }

    private void ReplyWhenCommitted(LoadedShard parts, DeferredReply reply)
    {
        reply.DeadlineMs = TickMs + _environment.Options.WriteTimeoutMs;
        if (parts.Batch is { } batch)
        {
            batch.AddReply(reply);
        }
        else if (parts.CommittedOffset >= parts.WrittenOffset)
        {
            reply.Complete(null);
        }
        else
        {
            reply.Offset = parts.WrittenOffset;
            parts.Deferred.Add(reply);
        }
    }

    private void WriteChunk(LoadedShard parts, CoordinatorResult result, int start, int count, DeferredReply? reply)
    {
        var entries = Prepare(parts, result.Records, start, count, needsOwnBatch: false);
        if (result.ReplayRecords)
            Replay(parts, result, start, count);
        var batch = parts.Batch ??= NewBatch(parts);
        if (reply is not null)
        {
            reply.DeadlineMs = TickMs + _environment.Options.WriteTimeoutMs;
            batch.AddReply(reply);
        }

        foreach (var entry in entries)
            batch.Add(entry, parts.Context.NowMs);
        parts.Rollback.Checkpoint();
    }

    /// <exception cref="RecordsRejectedException">The resulting state exceeds the memory limit.</exception>
    private static void Replay(LoadedShard parts, CoordinatorResult result, int start, int count)
    {
        var (offset, bytesBefore) = (parts.WrittenOffset + (parts.Batch?.RecordCount ?? 0), parts.Context.Memory.Bytes);
        for (var i = 0; i < count; i++)
        {
            parts.Shard.Replay(offset + i, -1, result.Records[start + i]);
            FailurePoint.Reach("coordinator.write.replay");
        }

        try
        {
            if (parts.Context.Memory.Bytes > bytesBefore)
                result.CheckGrowth?.Invoke();
        }
        catch (KafkaException e)
        {
            throw new RecordsRejectedException(e);
        }
    }

    /// <summary>Serializes records. If they cannot be added to the open batch, appends that batch to the log first.</summary>
    /// <exception cref="RecordsRejectedException">The records cannot be written. None of them has been replayed.</exception>
    private CoordinatorBatch.Entry[] Prepare(LoadedShard parts, IReadOnlyList<CoordinatorRecord> records, int start, int count, bool needsOwnBatch)
    {
        var limit = parts.Partition.MaxBatchBytes;
        // Compression makes incompressible records slightly larger.
        var safeSize = _environment.Options.Compression == CompressionType.None ? limit : limit - (limit / 8);
        CoordinatorBatch.Entry[] entries;
        int maxSize;
        try
        {
            FailurePoint.Reach("coordinator.write.serialize");
            entries = CoordinatorBatch.Serialize(records, start, count, MaxUncompressedBytes(limit));
            maxSize = CoordinatorBatch.SizeOf(entries);
            if (CoordinatorBatch.HeaderBytes + maxSize > safeSize)
                EnsureBatchFits(entries, limit, parts.Context.NowMs);
        }
        catch (KafkaException e)
        {
            if (e.ErrorCode == ErrorCode.RecordListTooLarge)
                _environment.RequestLogger.BatchTooLarge(_topicPartition, limit, e.Message);
            throw new RecordsRejectedException(e);
        }

        // If the open batch fails, the state from which these records were computed is rolled back.
        if (parts.Batch is { } batch && (needsOwnBatch || batch.SizeInBytes + maxSize > safeSize) && Flush() is { } failure)
            throw new RecordsRejectedException(failure);
        return entries;
    }

    /// <summary>Limits the memory for serializing a write. Each record repeats the group ID, so the records can be far larger than their request.</summary>
    private long MaxUncompressedBytes(int batchLimit) =>
        Math.Max(4L * batchLimit, _environment.Options.Compression == CompressionType.None ? 0 : _environment.Budget.Node.LimitBytes / 2);

    /// <exception cref="KafkaException">RECORD_LIST_TOO_LARGE: a batch of only these records exceeds max.message.bytes after compression.</exception>
    private void EnsureBatchFits(CoordinatorBatch.Entry[] entries, int limit, long nowMs)
    {
        var size = CoordinatorBatch.Measure(entries, _environment.Options.Compression, nowMs);
        if (size <= limit)
            return;
        throw new KafkaException(
            ErrorCode.RecordListTooLarge,
            $"Message batch size is {size} bytes in append to partition {_topicPartition}, which exceeds the maximum configured size of {limit}."
        );
    }

    private CoordinatorBatch NewBatch(LoadedShard parts)
    {
        var linger = _environment.Options.AppendLingerMs;
        return new CoordinatorBatch(_environment.Options.Compression, linger > 0 ? TickMs + linger : long.MaxValue);
    }

    /// <summary>Appends the open batch, if any.</summary>
    /// <returns>The error if they were not appended, otherwise null.</returns>
    private KafkaException? Flush()
    {
        if (_parts is not { Batch: { } batch } parts)
            return null;

        parts.Batch = null;
        using (batch)
        {
            Memory<byte> bytes = default;
            long endOffset;
            try
            {
                FailurePoint.Reach("coordinator.append.build");
                bytes = batch.Build();
                using var timeout = AbandonOnTimeout(parts);
                _flushingThreadId = Environment.CurrentManagedThreadId;
                endOffset = parts.Partition.Append(bytes, _epoch);
                FailurePoint.Reach("coordinator.append.written");
            }
            catch (Exception e) when (IsAppendAbsent(parts, e))
            {
                var failure = CoordinatorErrors.Wrap(e);
                // A failed or full log directory logs the error itself, once.
                if (failure.ErrorCode != ErrorCode.KafkaStorageError)
                    _environment.RequestLogger.AppendFailed(e, _topicPartition, bytes.Length, failure.ErrorCode);
                parts.Rollback.Unwind();
                batch.FailAll(failure);
                return failure;
            }
            finally
            {
                _flushingThreadId = 0;
            }

            parts.Rollback.ClearToCheckpoint();
            var expected = parts.WrittenOffset + batch.RecordCount;
            if (endOffset != expected)
            {
                _environment.Logger.UnexpectedOffset(_topicPartition, expected, endOffset);
                var failure = new KafkaException(ErrorCode.NotCoordinator);
                batch.FailAll(failure);
                Reload();
                return failure;
            }

            parts.WrittenOffset = endOffset;
            FailurePoint.Reach("coordinator.append.defer");
            batch.DeferAll(endOffset, parts.Deferred);
            Advance(parts, parts.Partition.HighWatermark);
            return null;
        }
    }

    /// <summary>Whether an append that threw has left the log unchanged. Otherwise a rollback would make the state differ from the log.</summary>
    private static bool IsAppendAbsent(LoadedShard parts, Exception failure) =>
        parts.Partition.LogEndOffset == parts.WrittenOffset || failure is KafkaException { ErrorCode: ErrorCode.NotLeaderOrFollower };

    // A flush reads the high watermark after its append, and so needs no event, which would wake another thread.
    private void PostHighWatermark(ICoordinatorPartition? partition, long highWatermark)
    {
        if (_flushingThreadId == Environment.CurrentManagedThreadId)
            return;

        try
        {
            FailurePoint.Reach("coordinator.commit.notify");
            Post(HighWatermarkEvent(partition, highWatermark));
        }
        catch (OutOfMemoryException)
        {
            WakeUpSoon();
        }
    }

    // A separate method, because a method allocates its closure before it enters a try block.
    private static Action<CoordinatorContext<TShard>> HighWatermarkEvent(ICoordinatorPartition? partition, long highWatermark) =>
        self => self.OnHighWatermark(partition, highWatermark);

    private void OnHighWatermark(ICoordinatorPartition? partition, long highWatermark)
    {
        if (_parts is { } parts && ReferenceEquals(parts.Partition, partition))
            Advance(parts, highWatermark);
    }

    private void Advance(LoadedShard parts, long highWatermark)
    {
        if (highWatermark <= parts.CommittedOffset)
            return;

        parts.CommittedOffset = highWatermark;
        parts.Context.NowMs = NowMs;
        parts.Deferred.CompleteUpTo(highWatermark);
    }

    /// <summary>Distinguishes records that were rejected, which are rolled back, from a failure during replay, which requires a reload.</summary>
    private sealed class RecordsRejectedException(KafkaException cause) : Exception(cause.Message, cause)
    {
        public KafkaException Cause { get; } = cause;
    }
}
