using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <content>
/// Removal and renaming of files while readers take no lock. A reader notes the version of the files first, and reads again if it has changed
/// by the end, whether the read failed or not.
/// </content>
public sealed partial class UnifiedLog
{
    // Odd while a change is in progress.
    private int _filesVersion;

    internal MaintenanceLock Maintenance { get; } = new();

    /// <summary>False once the log is closed or its directory is offline.</summary>
    internal bool IsOpen => !Volatile.Read(ref _isClosed) && !LogDirectory.IsOffline;

    /// <summary>The version of the files, after waiting for a change in progress.</summary>
    private int BeginRead()
    {
        var version = Volatile.Read(ref _filesVersion);
        if (int.IsEvenInteger(version))
            return version;
        using (EnterLock())
            return _filesVersion;
    }

    /// <summary>Never blocks, because exception filters call it while the reader may still hold a file's lock.</summary>
    private bool FilesChangedSince(int version) => Volatile.Read(ref _filesVersion) != version;

    /// <summary>Retries a lookup until it completes without a concurrent segment removal, truncation or rename.</summary>
    private T ReadStable<T>(Func<T> read)
    {
        while (true)
        {
            var version = BeginRead();
            try
            {
                var result = read();
                if (!FilesChangedSince(version))
                    return result;
            }
            catch (Exception) when (FilesChangedSince(version))
            {
                // The next attempt sees the new files.
            }
            catch (ObjectDisposedException) when (!IsOpen)
            {
                EnsureUsable();
            }
        }
    }

    /// <summary>Removes, truncates or renames segments under the append lock. The caller holds the maintenance lock. Not re-entrant.</summary>
    private void ChangeFiles(Action change)
    {
        lock (_lock)
        {
            Interlocked.Increment(ref _filesVersion);
            try
            {
                change();
            }
            finally
            {
                Interlocked.Increment(ref _filesVersion);
            }
        }
    }

    /// <summary>
    /// Renames the files of a segment that has left the log, and deletes them after <c>file.delete.delay.ms</c>. The segment is closed first:
    /// a later segment with the same base offset gets the same names, so these must never be opened again. The caller flushes the directory.
    /// </summary>
    private void RemoveFiles(LogSegment segment)
    {
        segment.Dispose();
        segment.ChangeSuffix(LogFileNames.DeletedSuffix);
        DeleteLater(() =>
        {
            segment.MovedTo(Directory);
            segment.Delete();
        });
    }

    private void RemoveSnapshot(long offset)
    {
        string? path;
        lock (_lock)
            path = _producers.Snapshots.MarkDeleted(offset);
        if (path is not null)
            DeleteLater(() => _services.Disk.DeleteFile(Path.Combine(Directory, Path.GetFileName(path))));
    }

    // After this log is closed, its path may belong to another log. Its files are then deleted with its directory or at the next startup.
    private void DeleteLater(Action delete) => Workers.Schedule(Config.FileDeleteDelay, () => _services.Isolate("File deletion", this, () =>
            {
                using (Maintenance.Enter())
                {
                    if (IsOpen)
                        OnDisk("deleting files of", delete);
                }
            }));
}
