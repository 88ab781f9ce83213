using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    // Recovery takes a gap between two unflushed segments for lost writes, unless the log is compacted or has gaps within its segments.
    // Such a log must therefore flush each segment before it creates the next.
    private bool _hasOffsetGaps;

    /// <summary>Rolls a new segment at the log end offset, unless the active segment is empty.</summary>
    public void Roll()
    {
        lock (_lock)
        {
            EnsureUsable();
            OnDisk("rolling", () => RollUnderLock(_logEndOffset));
        }
    }

    /// <summary>The base offset of a new segment for the given offsets. A gap before them lies within that segment, where recovery can recognize it.</summary>
    private long BaseOffsetFor(long firstOffset, long lastOffset) =>
        lastOffset - _logEndOffset <= int.MaxValue ? _logEndOffset : Math.Max(firstOffset - 1, lastOffset - int.MaxValue);

    private void NoteFirstOffsetGap()
    {
        FlushSegments(_segments.Length - 1);
        _hasOffsetGaps = true;
    }

    private void FlushSegments(int count)
    {
        foreach (var segment in _segments.AsSpan(0, count))
        {
            if (!segment.IsFullyFlushed)
                segment.FlushLog();
        }

        if (count > 0 && _directoryVersion != _flushedDirectoryVersion)
            _services.Disk.FlushDirectory(Directory);
    }

    private void RollUnderLock(long newBaseOffset)
    {
        var active = Active;
        if (active.Size == 0 && active.BaseOffset == newBaseOffset)
            return;
        _hasOffsetGaps |= Config.Compact;
        if (_hasOffsetGaps)
            FlushSegments(_segments.Length);
        if (active.Size == 0)
        {
            // Replace an empty segment whose base offset is too low, because relative offsets in the index could overflow.
            var first = NewSegment(newBaseOffset);
            active.Delete();
            _segments = [.. _segments.AsSpan(0, _segments.Length - 1), first];
            return;
        }

        var mapEndOffset = _producers.MapEndOffset;
        try
        {
            active.BecomeInactive();
            _producers.MapEndOffset = newBaseOffset;
            _producers.TakeSnapshot(flush: false);
            Volatile.Write(ref _segments, [.. _segments, NewSegment(newBaseOffset)]);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            _producers.MapEndOffset = mapEndOffset;
            active.StayActive(Config.SegmentIndexBytes);
            throw;
        }

        StorageLogMessages.Rolled(_services.Logger, TopicPartition, newBaseOffset);
        BeginFlush(here: false);
    }

    private LogSegment NewSegment(long baseOffset)
    {
        var config = Config;
        var segment = new LogSegment(_services.Disk, Directory, baseOffset, config, _services.NextJitterMs(config), _services.NowMs);
        try
        {
            segment.Create(config.Preallocate, config.SegmentBytes);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            // After a restart, a leftover file would be mistaken for the next segment.
            segment.Delete();
            throw;
        }

        _directoryVersion++;
        return segment;
    }
}
