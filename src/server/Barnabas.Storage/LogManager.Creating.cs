using System.Collections.Concurrent;
using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>The parameters for creating a log.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="TopicId">The topic's id.</param>
/// <param name="Config">The log configuration.</param>
/// <param name="DirectoryId">The target log directory (KIP-858), or null for the least loaded one.</param>
public readonly record struct NewLog(TopicPartition Partition, Uuid TopicId, LogConfig Config, Uuid? DirectoryId);

// Creates logs in parallel: a topic with 1,000 partitions needs thousands of blocking disk operations, which the disk can overlap.
public sealed partial class LogManager
{
    private const int CreationThreads = 8;

    /// <summary>Held while logs are created. Taken before the manager's lock.</summary>
    private readonly Lock _creationLock = new();

    /// <summary>Creates the logs that do not exist yet. Failures are skipped; <see cref="GetOrCreateLog"/> reports them later.</summary>
    public void CreateLogs(IEnumerable<NewLog> logs)
    {
        ArgumentNullException.ThrowIfNull(logs);
        lock (_creationLock)
        {
            CompleteDeletions();
            List<(NewLog Log, LogDirectory Directory)> placements;
            lock (_lock)
                placements = _isShutDown ? [] : Place(logs);
            var opened = new ConcurrentQueue<UnifiedLog>();
            RunInParallel(placements, CreationThreads, placement =>
            {
                if (TryOpen(placement.Log, placement.Directory) is { } log)
                    opened.Enqueue(log);
            });
            lock (_lock)
            {
                foreach (var log in opened)
                    Admit(log);
            }
        }
    }

    private void Admit(UnifiedLog log)
    {
        if (_isShutDown || log.LogDirectory.IsOffline)
        {
            log.Dispose();
            return;
        }

        Add(log);
    }

    private void Add(UnifiedLog log)
    {
        Register(log);
        StorageLogMessages.Created(_services.Logger, log.TopicPartition, log.LogDirectory.Path);
    }

    private List<(NewLog Log, LogDirectory Directory)> Place(IEnumerable<NewLog> logs)
    {
        var placements = new List<(NewLog, LogDirectory)>();
        var planned = new Dictionary<LogDirectory, int>();
        foreach (var log in logs)
        {
            if (_logs.ContainsKey(log.Partition) || _futureLogs.ContainsKey(log.Partition))
                continue;
            try
            {
                var directory = Choose(log.Partition, log.DirectoryId, planned);
                planned[directory] = planned.GetValueOrDefault(directory) + 1;
                placements.Add((log, directory));
            }
            catch (KafkaStorageException)
            {
                // GetOrCreateLog reports the error when it is called for this log.
            }
        }

        return placements;
    }

    private UnifiedLog? TryOpen(NewLog log, LogDirectory directory)
    {
        try
        {
            return OpenNew(log, directory);
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private UnifiedLog OpenNew(NewLog log, LogDirectory directory)
    {
        EnsureNotFailed(log.Partition, log.TopicId);
        var path = Path.Combine(directory.Path, LogFileNames.PartitionDirectory(log.Partition));
        UnifiedLog? opened = null;
        directory.State.RunUntilTimeout(() =>
        {
            // Checkpoints are keyed by name, and a new log must not inherit the offsets of an earlier one after a restart.
            directory.CorrectCheckpoints(log.Partition, null);
            opened = UnifiedLog.Open(_services, directory.State, path, log.Partition, log.TopicId, log.Config, new LogOpenOptions());
        });
        return opened!;
    }
}
