using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Durably removes all records at or above the offset. Only whole batches are removed, so the log may end below the offset.</summary>
    /// <returns>False when the log ends at or before the offset already.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public bool TruncateTo(long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flusher.FlushLock)
        {
            lock (_appendLock)
            {
                EnsureUsable();
                if (offset >= LogEndOffset)
                {
                    _local.OnDisk("truncating", () => _epochs.TruncateFromEnd(LogEndOffset));
                    return false;
                }

                _local.OnDisk("truncating", () => _local.ChangeFiles(() => TruncateUnderLock(offset)));
            }
        }

        Truncated?.Invoke(this);
        return true;
    }

    /// <summary>Deletes all records and restarts the log at an offset, for example when a follower falls behind the leader's log start offset.</summary>
    /// <param name="newOffset">The new log end offset.</param>
    /// <param name="logStartOffset">The new log start offset; <paramref name="newOffset"/> when null.</param>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public void TruncateFullyAndStartAt(long newOffset, long? logStartOffset = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(newOffset);
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flusher.FlushLock)
        {
            lock (_appendLock)
            {
                EnsureUsable();
                _local.OnDisk("truncating", () => _local.ChangeFiles(() => TruncateFullyUnderLock(newOffset, logStartOffset ?? newOffset)));
            }
        }

        Truncated?.Invoke(this);
    }

    private void TruncateUnderLock(long offset)
    {
        // The producer state at a remote offset is unknown, so the replica starts again, and restores the state from remote storage.
        if (offset < _localStartOffset && _logStartOffset < _localStartOffset)
        {
            TruncateFullyUnderLock(Math.Min(offset, _logStartOffset), _logStartOffset);
            return;
        }

        if (offset < Segments[0].BaseOffset)
        {
            TruncateFullyUnderLock(offset, Math.Min(offset, _logStartOffset));
            return;
        }

        _tail.Clear();
        _local.CountTruncation();
        // Delete durably in reverse order, so that a crash cannot leave a gap in the log.
        while (Segments.Length > 1 && Segments[^1].BaseOffset >= offset)
        {
            var last = Segments[^1];
            _local.Segments = Segments[..^1];
            RemoveFiles(last);
            _services.Disk.FlushDirectory(Directory);
        }

        var active = _local.Active;
        active.TruncateTo(offset, Config);
        active.Offsets.BecomeActive(Config.SegmentIndexBytes);
        active.Times.BecomeActive(Config.SegmentIndexBytes);
        active.IsFullyFlushed = false;
        ResetLogEndOffset(active.ReadNextOffset());
        _epochs.TruncateFromEnd(LogEndOffset);
        _producers.TruncateAndReload(ProducerStateManager.SnapshotFloor(Segments[0].BaseOffset, Config), LogEndOffset);
        _producers.Replay(Segments, LogEndOffset, Config.Compact, _services.Logger);
        _services.Disk.FlushDirectory(Directory);
        FinishTruncation();
    }

    private void TruncateFullyUnderLock(long newOffset, long logStartOffset)
    {
        _tail.Clear();
        _local.CountTruncation();
        // Make the segment with the new base offset durable before deleting the others.
        var old = Segments;
        if (Array.Find(old, segment => segment.BaseOffset == newOffset) is { } kept)
        {
            kept.TruncateTo(newOffset, Config);
            kept.Offsets.BecomeActive(Config.SegmentIndexBytes);
            kept.Times.BecomeActive(Config.SegmentIndexBytes);
            _local.Segments = [kept];
        }
        else
        {
            _local.Segments = [_local.NewSegment(newOffset, Config)];
            _services.Disk.FlushDirectory(Directory);
        }

        for (var i = old.Length - 1; i >= 0; i--)
        {
            if (ReferenceEquals(old[i], Segments[0]))
                continue;
            RemoveFiles(old[i]);
            _services.Disk.FlushDirectory(Directory);
        }

        _epochs.Clear();
        _producers.TruncateFullyAndStartAt(newOffset);
        _services.Disk.FlushDirectory(Directory);
        Volatile.Write(ref _logStartOffset, Math.Min(logStartOffset, newOffset));
        Volatile.Write(ref _localStartOffset, 0);
        ResetLogEndOffset(newOffset);
        FinishTruncation();
    }

    private void ResetLogEndOffset(long logEndOffset)
    {
        _local.LogEndOffset = logEndOffset;
        _flusher.OnTruncated();
        Volatile.Write(ref _logStartOffset, Math.Min(_logStartOffset, logEndOffset));
        Volatile.Write(ref _localStartOffset, Math.Min(_localStartOffset, logEndOffset));
        CleanerOffset = Math.Min(CleanerOffset, logEndOffset);
    }

    private void FinishTruncation()
    {
        SetHighWatermark(Math.Min(_highWatermark, LogEndOffset));
        OnBoundsChanged?.Invoke();
        StorageLogMessages.Truncated(_services.Logger, TopicPartition, LogEndOffset);
    }
}
