using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage.Epochs;

/// <summary>
/// Maps leader epochs to their start offsets (KIP-101). Owned by a <see cref="UnifiedLog"/>; thread-safe. New entries are persisted by the next
/// <see cref="Flush"/>, before the recovery point passes them; recovery rebuilds later entries from the batches. Truncation from the end is persisted
/// immediately.
/// </summary>
internal sealed class LeaderEpochFileCache
{
    public const int UndefinedEpoch = -1;
    public const long UndefinedEpochOffset = -1;

    // Only the file lock is held during a write, so that fetches and appends do not wait for its fsync.
    private readonly Lock _fileLock = new();
    private readonly Lock _lock = new();
    private readonly List<EpochEntry> _entries = [];
    private LeaderEpochCheckpointFile _checkpoint;
    private bool _dirty;

    public LeaderEpochFileCache(LeaderEpochCheckpointFile checkpoint, IReadOnlyList<EpochEntry> entries)
    {
        _checkpoint = checkpoint;
        foreach (var entry in entries)
            AssignUnderLock(entry.Epoch, entry.StartOffset);
        _dirty = false;
    }

    public int? LatestEpoch
    {
        get
        {
            lock (_lock)
                return _entries.Count == 0 ? null : _entries[^1].Epoch;
        }
    }

    public EpochEntry? EarliestEntry
    {
        get
        {
            lock (_lock)
                return _entries.Count == 0 ? null : _entries[0];
        }
    }

    public IReadOnlyList<EpochEntry> Entries
    {
        get
        {
            lock (_lock)
                return _entries.ToArray();
        }
    }

    /// <summary>Records an epoch's start offset and removes any conflicting entries.</summary>
    public void Assign(int epoch, long startOffset)
    {
        lock (_lock)
            AssignUnderLock(epoch, startOffset);
    }

    /// <summary>Returns the largest epoch at or below the requested one and its end offset, or (-1, -1) if unknown.</summary>
    public OffsetAndEpoch EndOffsetFor(int requestedEpoch, long logEndOffset)
    {
        lock (_lock)
        {
            if (requestedEpoch == UndefinedEpoch || _entries.Count == 0)
                return new OffsetAndEpoch(UndefinedEpochOffset, UndefinedEpoch);
            if (_entries[^1].Epoch == requestedEpoch)
                return new OffsetAndEpoch(logEndOffset, requestedEpoch);
            if (_entries[^1].Epoch < requestedEpoch)
                return new OffsetAndEpoch(UndefinedEpochOffset, UndefinedEpoch);
            var higher = FirstIndexAbove(requestedEpoch);
            // An epoch older than all known epochs ends at the start offset of the first known epoch.
            return higher == 0
                ? new OffsetAndEpoch(_entries[0].StartOffset, requestedEpoch)
                : new OffsetAndEpoch(_entries[higher].StartOffset, _entries[higher - 1].Epoch);
        }
    }

    /// <summary>The epoch an offset was written in; null when unknown.</summary>
    public int? EpochForOffset(long offset)
    {
        lock (_lock)
        {
            for (var i = _entries.Count - 1; i >= 0; i--)
            {
                if (_entries[i].StartOffset <= offset)
                    return _entries[i].Epoch;
            }

            return null;
        }
    }

    /// <summary>Drops all entries that start at or after the offset.</summary>
    public void TruncateFromEnd(long endOffset)
    {
        lock (_lock)
        {
            var removed = _entries.RemoveAll(e => e.StartOffset >= endOffset);
            if (removed == 0)
                return;
            _dirty = true;
        }
        FlushUnlessDiskFull();
    }

    /// <summary>
    /// Removes the epochs that end before the given offset, and moves the start of the first remaining epoch to that offset. The change is persisted by the
    /// next flush.
    /// </summary>
    public void TruncateFromStart(long startOffset)
    {
        lock (_lock)
        {
            var last = _entries.FindLastIndex(e => e.StartOffset <= startOffset);
            if (last < 0)
                return;
            if (last == 0 && _entries[0].StartOffset == startOffset)
                return;
            var entry = _entries[last] with { StartOffset = startOffset };
            _entries.RemoveRange(0, last + 1);
            _entries.Insert(0, entry);
            _dirty = true;
        }
    }

    /// <summary>Inserts the entries that start before the first one and do not have a later epoch. The change is persisted by the next flush.</summary>
    public void Prepend(IReadOnlyList<EpochEntry> earlier)
    {
        lock (_lock)
        {
            EpochEntry[] known = [.. _entries];
            _entries.Clear();
            foreach (var entry in earlier.Concat(known))
                AssignUnderLock(entry.Epoch, entry.StartOffset);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _entries.Clear();
            _dirty = true;
        }
        FlushUnlessDiskFull();
    }

    /// <summary>Writes the checkpoint file if the entries have changed.</summary>
    public void Flush()
    {
        lock (_fileLock)
        {
            EpochEntry[] entries;
            lock (_lock)
            {
                if (!_dirty)
                    return;
                (entries, _dirty) = ([.. _entries], false);
            }
            try
            {
                _checkpoint.Write(entries);
            }
            catch
            {
                lock (_lock)
                    _dirty = true;
                throw;
            }
        }
    }

    /// <summary>Flushes unless the disk is full, in which case the next flush retries. The recovery point does not advance until then.</summary>
    private void FlushUnlessDiskFull()
    {
        try
        {
            Flush();
        }
        catch (IOException e) when (e.IsDiskFull()) { }
    }

    /// <summary>Updates the file path after the partition directory is renamed.</summary>
    public void MovedTo(string directory)
    {
        lock (_fileLock)
            _checkpoint = _checkpoint.In(directory);
    }

    private void AssignUnderLock(int epoch, long startOffset)
    {
        if (epoch < 0 || startOffset < 0)
            throw new ArgumentOutOfRangeException(
                nameof(epoch),
                $"Cannot assign leader epoch {epoch} at start offset {startOffset}: neither value may be negative."
            );
        if (_entries.Count > 0 && _entries[^1] is var last && last.Epoch == epoch && startOffset >= last.StartOffset)
            return;
        _entries.RemoveAll(e => e.Epoch >= epoch || e.StartOffset >= startOffset);
        _entries.Add(new EpochEntry(epoch, startOffset));
        _dirty = true;
    }

    private int FirstIndexAbove(int epoch)
    {
        var index = 0;
        while (_entries[index].Epoch <= epoch)
            index++;
        return index;
    }
}
