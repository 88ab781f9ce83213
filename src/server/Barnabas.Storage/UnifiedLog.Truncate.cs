using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Raised after a truncation, outside the append lock, so that the checkpointed offsets are lowered too.</summary>
    internal Action<UnifiedLog>? Truncated { get; set; }

    /// <summary>Durably removes all records at or above the offset. Only whole batches are removed, so the log may end below the offset.</summary>
    /// <returns>False when the log ends at or before the offset already.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public bool TruncateTo(long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flushLock)
        {
            lock (_lock)
            {
                EnsureUsable();
                if (offset >= _logEndOffset)
                {
                    OnDisk("truncating", () => _epochs.TruncateFromEnd(_logEndOffset));
                    return false;
                }

                OnDisk("truncating", () => ChangeFiles(() => TruncateUnderLock(offset)));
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
        lock (_flushLock)
        {
            lock (_lock)
            {
                EnsureUsable();
                OnDisk("truncating", () => ChangeFiles(() => TruncateFullyUnderLock(newOffset, logStartOffset ?? newOffset)));
            }
        }

        Truncated?.Invoke(this);
    }

    private void TruncateUnderLock(long offset)
    {
        if (offset < _segments[0].BaseOffset)
        {
            TruncateFullyUnderLock(offset, Math.Min(offset, _logStartOffset));
            return;
        }

        _tail.Clear();
        _truncations++;
        // Delete durably in reverse order, so that a crash cannot leave a gap in the log.
        while (_segments.Length > 1 && _segments[^1].BaseOffset >= offset)
        {
            var last = _segments[^1];
            Volatile.Write(ref _segments, _segments[..^1]);
            RemoveFiles(last);
            _services.Disk.FlushDirectory(Directory);
        }

        var active = Active;
        active.TruncateTo(offset, Config);
        active.Offsets.BecomeActive(Config.SegmentIndexBytes);
        active.Times.BecomeActive(Config.SegmentIndexBytes);
        active.IsFullyFlushed = false;
        SetEnd(active.ReadNextOffset());
        _epochs.TruncateFromEnd(_logEndOffset);
        _producers.TruncateAndReload(_segments[0].BaseOffset, _logEndOffset);
        Replay();
        _services.Disk.FlushDirectory(Directory);
        FinishTruncation();
    }

    private void TruncateFullyUnderLock(long newOffset, long logStartOffset)
    {
        _tail.Clear();
        _truncations++;
        // Make the segment with the new base offset durable before deleting the others.
        var old = _segments;
        if (Array.Find(old, segment => segment.BaseOffset == newOffset) is { } kept)
        {
            kept.TruncateTo(newOffset, Config);
            kept.Offsets.BecomeActive(Config.SegmentIndexBytes);
            kept.Times.BecomeActive(Config.SegmentIndexBytes);
            Volatile.Write(ref _segments, [kept]);
        }
        else
        {
            Volatile.Write(ref _segments, [NewSegment(newOffset)]);
            _services.Disk.FlushDirectory(Directory);
        }

        for (var i = old.Length - 1; i >= 0; i--)
        {
            if (ReferenceEquals(old[i], _segments[0]))
                continue;
            RemoveFiles(old[i]);
            _services.Disk.FlushDirectory(Directory);
        }

        _epochs.Clear();
        _producers.TruncateFullyAndStartAt(newOffset);
        _services.Disk.FlushDirectory(Directory);
        Volatile.Write(ref _logStartOffset, Math.Min(logStartOffset, newOffset));
        SetEnd(newOffset);
        FinishTruncation();
    }

    private void SetEnd(long logEndOffset)
    {
        Volatile.Write(ref _logEndOffset, logEndOffset);
        Volatile.Write(ref _flushedOffset, Math.Min(_flushedOffset, logEndOffset));
        // The active segment and its indexes were truncated, so recovery must start at its base offset.
        Volatile.Write(ref _recoveryPoint, Math.Min(_recoveryPoint, Active.BaseOffset));
        Volatile.Write(ref _logStartOffset, Math.Min(_logStartOffset, logEndOffset));
        CleanerOffset = Math.Min(CleanerOffset, logEndOffset);
    }

    private void FinishTruncation()
    {
        SetHighWatermark(Math.Min(_highWatermark, _logEndOffset));
        StorageLogMessages.Truncated(_services.Logger, TopicPartition, _logEndOffset);
    }

    /// <summary>Rebuilds the producer state by replaying the log from the latest snapshot.</summary>
    private void Replay()
    {
        foreach (var segment in _segments)
        {
            if (segment != Active && _segments[Array.IndexOf(_segments, segment) + 1].BaseOffset <= _producers.MapEndOffset)
                continue;
            using var scanner = segment.Scan(segment.PositionOf(_producers.MapEndOffset));
            while (scanner.MoveNext())
            {
                if (scanner.Header.NextOffset > _producers.MapEndOffset)
                    segment.Replay(_producers, scanner, _services.Time);
            }
        }

        _producers.MapEndOffset = _logEndOffset;
    }
}
