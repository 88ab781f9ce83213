using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>
    /// Advances the log start offset for DeleteRecords or retention, or to follow the leader. Segments entirely below it are deleted by the next
    /// <see cref="DeleteOldSegments"/>.
    /// </summary>
    /// <returns>Whether the log start offset changed.</returns>
    /// <exception cref="KafkaException">OFFSET_OUT_OF_RANGE: the offset is above the high watermark.</exception>
    public bool MaybeIncrementLogStartOffset(long newLogStartOffset, string reason = "client delete records request")
    {
        using (_local.EnterLock())
        {
            EnsureUsable();
            if (newLogStartOffset > HighWatermark)
            {
                throw new KafkaException(
                    ErrorCode.OffsetOutOfRange,
                    $"Cannot increment the log start offset to {newLogStartOffset} of partition {TopicPartition} since it is larger than the high "
                        + $"watermark {HighWatermark}"
                );
            }

            return IncrementLogStartOffset(newLogStartOffset, reason);
        }
    }

    /// <summary>
    /// Deletes the segments below the log start offset and those beyond <c>retention.bytes</c> or <c>retention.ms</c>. During a compaction of
    /// this log it does nothing, and the cleaner calls it afterwards.
    /// </summary>
    /// <returns>How many segments were deleted.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public int DeleteOldSegments()
    {
        var deleted = 0;
        if (ExpireSegments(applyLimits: true))
        {
            while (DeleteFirstExpiredSegment())
                deleted++;
        }

        return deleted;
    }

    /// <summary>The first step of retention: moves the log start offset past the segments to delete.</summary>
    /// <param name="applyLimits">False to ignore <c>retention.bytes</c> and <c>retention.ms</c>.</param>
    /// <returns>Whether there are segments to delete.</returns>
    internal bool ExpireSegments(bool applyLimits)
    {
        using var maintenance = Maintenance.Enter();
        EnsureUsable();
        if (Maintenance.TryDeferRetention())
            return false;
        lock (_appendLock)
        {
            var config = Config;
            if (config.Tiering is { } tiering)
                return ExpireLocalSegments(config, tiering, applyLimits);
            DropRemoteLogIfDisabled();
            var (count, reason) = _retention.CountExpired(config, LogStartOffset, HighWatermark, applyLimits);
            // On a full disk, the other segments must be deleted before there is space for a new one.
            if (count == Segments.Length && !TryRollExpired())
                count--;
            if (count == 0)
                return false;
            StorageLogMessages.DeletingSegments(_services.Logger, TopicPartition, count, Segments[count].BaseOffset, reason);
            IncrementLogStartOffset(Segments[count].BaseOffset, "segment deletion");
            return true;
        }
    }

    /// <summary>
    /// Applies the local retention of a tiered log, which deletes only uploaded segments. The log start offset is moved by the leader, which knows both tiers.
    /// </summary>
    private bool ExpireLocalSegments(LogConfig config, TieredLogConfig tiering, bool applyLimits)
    {
        var limits = config with { Delete = true, RetentionMs = tiering.LocalRetentionMs, RetentionBytes = tiering.LocalRetentionBytes };
        var (count, reason) = _retention.CountExpired(limits, LocalLogStartOffset, HighWatermark, applyLimits);
        var deletableEnd = Math.Max(LocalLogStartOffset, UploadedEndOffset);
        // An expired active segment is rolled, so that it can be uploaded.
        if (count == Segments.Length && _local.Active.BaseOffset <= deletableEnd)
            TryRollExpired();
        count = Math.Min(count, LocalLog.IndexOfFloor(Segments, deletableEnd));
        if (count <= 0)
            return false;
        StorageLogMessages.DeletingSegments(_services.Logger, TopicPartition, count, Segments[count].BaseOffset, reason);
        _offsets.AdvanceRemoteEnd(Segments[count].BaseOffset);
        return true;
    }

    private bool TryRollExpired() => _local.OnDisk("rolling", () => _local.WriteUnlessDiskFull(() => RollUnderLock(LogEndOffset)));

    /// <summary>
    /// Durably deletes the oldest segment if it is entirely below the local log start offset. Retention deletes one segment at a time, so that a crash cannot
    /// leave a gap in the log. Appends continue during the fsync.
    /// </summary>
    /// <returns>Whether a segment was deleted.</returns>
    internal bool DeleteFirstExpiredSegment()
    {
        using var maintenance = Maintenance.Enter();
        EnsureUsable();
        if (Segments is not [var first, var next, ..] || next.BaseOffset > LocalLogStartOffset || Maintenance.TryDeferRetention())
            return false;
        if (next.BaseOffset > LogStartOffset)
            LocalTier.PersistStateBefore(next.BaseOffset);
        else if (Config.Tiering is null)
            PersistUnlistedStartOffset();
        lock (_flusher.FlushLock)
        {
            // The next segment and its producer snapshot must be durable first, or a crash could reset the log's offsets.
            if (!first.IsFullyFlushed)
                _flusher.Flush(completely: false);
            _local.ChangeFiles(() => _local.Segments = Segments[1..]);
        }

        // If the files stayed while later segments are deleted, the log would have a gap after a restart.
        _local.Finish("deleting segments of", () => _local.OnDisk("deleting segments of", RemoveFirst));
        return true;

        void RemoveFirst()
        {
            FailurePoint.Reach("log.retention.segment-removed");
            _flusher.OnSegmentsRemoved();
            RemoveFiles(first);
            _services.Disk.FlushDirectory(Directory);
            // A segment that a crash restores needs its snapshot. Loading deletes a snapshot without a segment.
            RemoveSnapshot(first.BaseOffset);
        }
    }

    private bool IncrementLogStartOffset(long newLogStartOffset, string reason)
    {
        if (newLogStartOffset <= LogStartOffset)
            return false;
        _offsets.AdvanceStart(newLogStartOffset);
        _local.Finish("advancing the log start offset of", () =>
        {
            FailurePoint.Reach("log.start-offset.advanced");
            _epochs.TruncateFromStart(LogStartOffset);
            _producers.OnLogStartOffsetIncremented(LogStartOffset);
            UpdateFirstUnstableOffset();
            OnBoundsChanged?.Invoke();
        });
        StorageLogMessages.LogStartOffsetMoved(_services.Logger, TopicPartition, newLogStartOffset, reason);
        return true;
    }
}
