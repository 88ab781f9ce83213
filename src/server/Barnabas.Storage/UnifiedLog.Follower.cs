using Barnabas.Storage.Segments;
using Barnabas.Storage.Validation;

namespace Barnabas.Storage;

/// <content>Appends of batches whose offsets another replica assigned. They need not fit this replica's segments or its log start offset.</content>
public sealed partial class UnifiedLog
{
    /// <summary>
    /// Restarts an empty follower log at the base offset of the first fetched batch, if that batch begins before the log start offset. DeleteRecords can
    /// leave the leader's log start offset inside a batch, and the follower then receives the whole batch (KAFKA-6975).
    /// </summary>
    private LogAppendInfo? TryRestartAtFirstBatch(ReadOnlyMemory<byte> records, int leaderEpoch, long nowMs)
    {
        LogAppendInfo info;
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flusher.FlushLock)
        {
            lock (_appendLock)
            {
                EnsureUsable();
                if (leaderEpoch >= 0)
                    EnsureNotFenced(leaderEpoch);
                var first = new BatchHeader(records.Span);
                var (start, baseOffset) = (LogStartOffset, first.BaseOffset);
                if (LogEndOffset != start || baseOffset >= start || first.LastOffset < start)
                    return null;
                _local.OnDisk("truncating", () => _local.ChangeFiles(() => TruncateFullyUnderLock(baseOffset, baseOffset)));
                info = WriteAssigned(records, AppendOrigin.Replication, nowMs);
                IncrementLogStartOffset(start, "the leader's log starts inside a batch");
                info = info with { LogStartOffset = start };
            }
        }

        OnTruncated();
        return info;
    }

    /// <summary>Writes the batches with as many appends as the segment size and the range of relative offsets require.</summary>
    private LogAppendInfo WriteAssigned(ReadOnlyMemory<byte> records, AppendOrigin origin, long nowMs)
    {
        var config = Config;
        LogAppendInfo? total = null;
        while (true)
        {
            var length = AssignedBatches.LengthForOneSegment(records.Span, LogEndOffset, config.SegmentBytes, out var hasGap);
            if (hasGap && !_flusher.HasOffsetGaps)
                _local.OnDisk("flushing", _flusher.FlushBeforeFirstOffsetGap);
            var info = Write(records[..length], origin, config, nowMs, -1, default);
            total = total is not { } before
                ? info
                : info with
                {
                    FirstOffset = before.FirstOffset,
                    MaxTimestamp = Math.Max(before.MaxTimestamp, info.MaxTimestamp),
                    SizeInBytes = before.SizeInBytes + info.SizeInBytes,
                    BatchCount = before.BatchCount + info.BatchCount,
                };
            records = records[length..];
            if (records.IsEmpty)
                return total.Value;
        }
    }
}
