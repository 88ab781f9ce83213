using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// Persists one kind of offset for every log in a log directory. Each log keeps its current offset in memory; the file, which is keyed by topic name and
/// partition, is read only at startup. A stored offset that is too low is harmless. A stored offset that is too high must be corrected before the log grows
/// past that offset. Thread-safe: the offsets are read under the write lock, so an older state never overwrites a newer one.
/// </summary>
/// <param name="file">The checkpoint file.</param>
/// <param name="directory">The state of the log directory.</param>
/// <param name="logger">Receives the warning about a damaged file.</param>
/// <param name="logs">Returns the directory's current logs.</param>
/// <param name="isUnloaded">Whether a partition's log is in the directory but could not be loaded. Its entry is kept for a later start.</param>
/// <param name="offsetOf">Returns a log's offset.</param>
/// <param name="isListed">Whether a log needs an entry.</param>
internal sealed class LogOffsetCheckpoint(
    OffsetCheckpointFile file,
    LogDirectoryState directory,
    ILogger logger,
    Func<IEnumerable<UnifiedLog>> logs,
    Func<TopicPartition, bool> isUnloaded,
    Func<UnifiedLog, long> offsetOf,
    Func<UnifiedLog, bool> isListed
)
{
    private readonly Lock _lock = new();
    private Dictionary<TopicPartition, long> _stored = [];

    /// <summary>Whether <see cref="Load"/> could not parse the file.</summary>
    public bool WasDamaged { get; private set; }

    /// <summary>Reads the file; a damaged file counts as empty.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Load()
    {
        lock (_lock)
        {
            try
            {
                _stored = file.Read();
            }
            catch (InvalidDataException e)
            {
                WasDamaged = true;
                StorageLogMessages.CheckpointDamaged(logger, file.Path, e.Message);
            }

            return _stored;
        }
    }

    /// <summary>Writes the offsets of all logs.</summary>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    public void Write()
    {
        try
        {
            lock (_lock)
            {
                var offsets = _stored.Where(entry => isUnloaded(entry.Key)).ToDictionary();
                var sorted = logs()
                    .Where(isListed)
                    .OrderBy(static log => log.TopicPartition.Topic, StringComparer.Ordinal)
                    .ThenBy(static log => log.TopicPartition.Partition);
                foreach (var log in sorted)
                    offsets.TryAdd(log.TopicPartition, offsetOf(log));
                // Checked last: the logs of a directory that goes offline disappear from the list.
                if (directory.IsOffline)
                    return;
                file.Write(offsets);
                _stored = offsets;
            }
        }
        catch (IOException e)
        {
            throw directory.Fail($"Error while writing to checkpoint file {file.Path}", e);
        }
    }

    /// <summary>Rewrites the file if its entry for a log is below the log's offset, or is missing and required.</summary>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    public void Advance(UnifiedLog log, bool isRequired)
    {
        lock (_lock)
        {
            if (_stored.TryGetValue(log.TopicPartition, out var stored) ? stored >= offsetOf(log) : !isRequired)
                return;
        }
        Write();
    }

    /// <summary>Rewrites the file if its entry for a partition is above the log's offset, or if there is an entry but no log.</summary>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    public void Correct(TopicPartition partition, UnifiedLog? log)
    {
        lock (_lock)
        {
            if (!_stored.TryGetValue(partition, out var stored) || (log is null ? isUnloaded(partition) : stored <= offsetOf(log)))
                return;
        }

        Write();
    }
}
