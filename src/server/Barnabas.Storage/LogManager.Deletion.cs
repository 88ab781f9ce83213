using Barnabas.Protocol;

namespace Barnabas.Storage;

public sealed partial class LogManager
{
    // Renamed for deletion, but not durably yet. Guarded by the lock.
    private readonly List<UnifiedLog> _deleted = [];

    /// <summary>
    /// Removes a log. Its directory is durably renamed to <c>topic-N.UNIQUE-delete</c> immediately and deleted after <c>file.delete.delay.ms</c>.
    /// </summary>
    /// <returns>False when there is no such log.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public bool AsyncDelete(TopicPartition partition)
    {
        try
        {
            return BeginDelete(partition);
        }
        finally
        {
            CompleteDeletions();
        }
    }

    /// <summary>Like <see cref="AsyncDelete"/>, but without an fsync. After the last of many deletions, call <see cref="CompleteDeletions"/>.</summary>
    /// <returns>False when there is no such log.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public bool BeginDelete(TopicPartition partition)
    {
        lock (_lock)
        {
            if (_futureLogs.TryRemove(partition, out var future))
                Delete(future);
            if (!_logs.TryRemove(partition, out var log))
                return false;
            Delete(log);
            return true;
        }
    }

    /// <summary>
    /// Makes the deletions since the last call durable, with at most one rewrite of each checkpoint file. A failure takes the directory offline.
    /// </summary>
    public void CompleteDeletions()
    {
        lock (_lock)
        {
            if (_deleted.Count == 0)
                return;
            var byDirectory = _deleted.ToLookup(DirectoryOf);
            _deleted.Clear();
            foreach (var logs in byDirectory)
                _services.Isolate("Deleting logs", logs.Key.State, () => logs.Key.State.RunUntilTimeout(() => CompleteDeletionsIn(logs.Key, logs)));
        }
    }

    /// <summary>Describes every log directory for a DescribeLogDirs response.</summary>
    public IReadOnlyList<LogDirectoryDescription> Describe()
    {
        var descriptions = new List<LogDirectoryDescription>(Directories.Count);
        ILookup<LogDirectoryState, LogDescription> logs;
        // The lock prevents a log from switching directories during the listing.
        lock (_lock)
            logs = AllLogs().ToLookup(static l => l.LogDirectory, static l => new LogDescription(l.TopicPartition, l.SizeInBytes, l.LogEndOffset, l.IsFuture));
        foreach (var directory in Directories)
        {
            if (directory.State.IsOffline)
            {
                descriptions.Add(new LogDirectoryDescription(directory.Path, ErrorCode.KafkaStorageError, new DiskSpace(-1, -1), [], IsCordoned(directory)));
                continue;
            }

            try
            {
                descriptions.Add(
                    new LogDirectoryDescription(
                        directory.Path,
                        ErrorCode.None,
                        _services.Disk.Space(directory.Path),
                        [.. logs[directory.State]],
                        IsCordoned(directory)
                    )
                );
            }
            catch (IOException e)
            {
                directory.State.Fail($"Error while describing log dir {directory.Path}", e);
                descriptions.Add(new LogDirectoryDescription(directory.Path, ErrorCode.KafkaStorageError, new DiskSpace(-1, -1), [], IsCordoned(directory)));
            }
        }

        return descriptions;
    }

    private void Delete(UnifiedLog log)
    {
        var path = Path.Combine(log.LogDirectory.Path, LogFileNames.DeleteDirectory(log.TopicPartition, _services.NextUnique()));
        log.LogDirectory.RunUntilTimeout(() => log.CloseAs(path));
        _deleted.Add(log);
        StorageLogMessages.LogDeleted(_services.Logger, log.TopicPartition, log.LogDirectory.Path, log.Config.FileDeleteDelayMs);
    }

    private void CompleteDeletionsIn(LogDirectory directory, IEnumerable<UnifiedLog> logs)
    {
        directory.State.EnsureOnline();
        try
        {
            _services.Disk.FlushDirectory(directory.Path);
        }
        catch (IOException e)
        {
            throw directory.State.Fail($"Error while deleting logs in {directory.Path}", e);
        }

        foreach (var log in logs)
            ScheduleDirectoryDeletion(directory, log.Directory, log.Config.FileDeleteDelay);
        foreach (var log in logs)
            directory.CorrectCheckpoints(log.TopicPartition, null);
    }

    private void ScheduleDirectoryDeletion(LogDirectory directory, string path, TimeSpan delay) =>
        directory.State.Deletions.Schedule(_services.Workers.For(directory.State), delay, () =>
        {
            try
            {
                _services.Disk.DeleteDirectory(path);
            }
            catch (IOException e)
            {
                throw directory.State.Fail($"Error while deleting {path}", e);
            }
        });
}

/// <summary>A log directory as DescribeLogDirs shows it.</summary>
/// <param name="Path">The directory.</param>
/// <param name="ErrorCode">None, or KAFKA_STORAGE_ERROR when it is offline.</param>
/// <param name="Space">The volume's space in bytes; -1 when offline.</param>
/// <param name="Logs">The logs in the directory.</param>
/// <param name="IsCordoned">Whether the directory is cordoned and accepts no new partitions.</param>
public sealed record LogDirectoryDescription(string Path, ErrorCode ErrorCode, DiskSpace Space, IReadOnlyList<LogDescription> Logs, bool IsCordoned);

/// <summary>A log as DescribeLogDirs shows it.</summary>
/// <param name="TopicPartition">The partition.</param>
/// <param name="SizeInBytes">The total size of the segments.</param>
/// <param name="LogEndOffset">The log end offset, used to compute the lag.</param>
/// <param name="IsFuture">Whether this is a future log that is being moved to this directory (KIP-113).</param>
public readonly record struct LogDescription(TopicPartition TopicPartition, long SizeInBytes, long LogEndOffset, bool IsFuture = false);
