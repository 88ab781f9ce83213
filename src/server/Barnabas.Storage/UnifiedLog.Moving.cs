namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Whether this process has begun to copy into this future log. Guarded by the maintenance lock of the source log.</summary>
    internal bool HasCopyBegun { get; set; }

    /// <summary>
    /// Runs the action that replaces this log with its future log, while nothing is appended, flushed or maintained. Afterwards this log is
    /// closed: a waiting append fails and must look up the new log.
    /// </summary>
    internal void HandOver(Action replace)
    {
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flushLock)
        {
            lock (_lock)
            {
                EnsureUsable();
                replace();
                Dispose();
            }
        }
    }

    /// <summary>Renames the partition's directory and closes the log in one step. The caller flushes the log directory.</summary>
    internal void CloseAs(string directory)
    {
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flushLock)
        {
            lock (_lock)
            {
                try
                {
                    LogDirectory.EnsureOnline();
                    OnDisk("renaming", () => ChangeFiles(() => RenameUnderLock(directory)));
                }
                finally
                {
                    Dispose();
                }
            }
        }
    }

    /// <summary>Durably renames the partition directory within its log directory, and updates the file paths.</summary>
    internal void RenameDirectory(string directory)
    {
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flushLock)
        {
            OnDisk("renaming", () =>
            {
                ChangeFiles(() => RenameUnderLock(directory));
                _services.Disk.FlushDirectory(LogDirectory.Path);
            });
        }
    }

    private void RenameUnderLock(string directory)
    {
        _services.Disk.Rename(Directory, directory);
        Directory = directory;
        foreach (var segment in _segments)
            segment.MovedTo(directory);
        _producers.Snapshots.MovedTo(directory);
        _epochs.MovedTo(directory);
    }
}
