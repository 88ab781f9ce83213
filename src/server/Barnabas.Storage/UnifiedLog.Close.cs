namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Flushes and closes the log, trimming the indexes and writing a producer snapshot, so that the next startup needs no recovery.</summary>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public void Close()
    {
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flushLock)
        {
            lock (_lock)
            {
                if (_isClosed)
                    return;
                LogDirectory.EnsureOnline();
            }

            FlushNow(completely: false);
            lock (_lock)
            {
                _isClosed = true;
                _tail.Clear();
                OnDisk("closing", CloseUnderLock);
            }
        }
    }

    private void CloseUnderLock()
    {
        _producers.MapEndOffset = _logEndOffset;
        _producers.TakeSnapshot(flush: true);
        Active.CloseCleanly();
        foreach (var segment in _segments.AsSpan(0, _segments.Length - 1))
            segment.Dispose();
        _epochs.Flush();
        _services.Disk.FlushDirectory(Directory);
        Volatile.Write(ref _flushedOffset, _logEndOffset);
        Volatile.Write(ref _recoveryPoint, _logEndOffset);
    }
}
