using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <content>Removal of files while readers take no lock. <see cref="LocalLog"/> describes how readers detect it.</content>
public sealed partial class UnifiedLog
{
    /// <summary>Retries a lookup until it completes without a concurrent segment removal, truncation or rename.</summary>
    private T ReadStable<T>(Func<T> read)
    {
        while (true)
        {
            var version = _local.BeginRead();
            try
            {
                var result = read();
                if (!_local.FilesChangedSince(version))
                    return result;
            }
            catch (Exception) when (_local.FilesChangedSince(version))
            {
                // The next attempt sees the new files.
            }
            catch (ObjectDisposedException) when (!IsOpen)
            {
                EnsureUsable();
            }
        }
    }

    /// <summary>
    /// Renames the files of a segment that has left the log, and deletes them after <c>file.delete.delay.ms</c>. The segment is closed first: a later
    /// segment with the same base offset gets the same file names, so the removed segment must never reopen its files. The caller flushes the directory.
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
        lock (_appendLock)
            path = _producers.Snapshots.MarkDeleted(offset);
        if (path is not null)
            DeleteLater(() => _services.Disk.DeleteFile(Path.Combine(Directory, Path.GetFileName(path))));
    }

    // After this log is closed, its path may belong to another log. Its files are then deleted with its directory or at the next startup.
    private void DeleteLater(Action delete) =>
        LogDirectory.Deletions.Schedule(_local.Workers, Config.FileDeleteDelay, () => _services.Isolate("File deletion", this, () =>
            {
                using (Maintenance.Enter())
                {
                    if (IsOpen)
                        _local.OnDisk("deleting files of", delete);
                }
            }));
}
