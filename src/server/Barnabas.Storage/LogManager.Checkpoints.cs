using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <content>The checkpoint files: writing them, and deciding at startup which of their entries belong to the loaded logs.</content>
public sealed partial class LogManager
{
    /// <summary>Writes the recovery points, log start offsets, high watermarks and cleaner offsets of all online directories.</summary>
    public void Checkpoint() => ForEachLive(CheckpointJob, WriteCheckpoints);

    /// <summary>
    /// Persists the log start offsets of the directories that hold these logs, on the storage threads. A full or failed directory reports its own
    /// error and does not fail the task, because deleting records must remain possible on a full disk.
    /// </summary>
    internal async Task CheckpointLogStartOffsetsAsync(IEnumerable<UnifiedLog> logs)
    {
        foreach (var directory in logs.Select(DirectoryOf).Distinct())
        {
            var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var isQueued = _services
                .Workers.For(directory.State)
                .Run(() =>
                {
                    _services.Isolate(CheckpointJob, directory.State, directory.LogStartOffsets.Write);
                    written.SetResult();
                });
            // If the workers have stopped, the shutdown writes the checkpoint.
            if (isQueued)
                await written.Task;
        }
    }

    private static void WriteCheckpoints(LogDirectory directory)
    {
        directory.RecoveryPoints.Write();
        directory.LogStartOffsets.Write();
        directory.HighWatermarks.Write();
        directory.CleanerOffsets.Write();
    }

    private void RestoreOffsets(
        LogDirectory directory,
        IReadOnlyList<DiskEntry> entries,
        IReadOnlyDictionary<TopicPartition, long> highWatermarks,
        IReadOnlyDictionary<TopicPartition, long> cleanerOffsets
    )
    {
        HashSet<TopicPartition> strays = [];
        foreach (var entry in entries)
        {
            if (LogFileNames.HasSuffix(entry.Name, LogFileNames.StrayDirSuffix) && LogFileNames.TryParsePartitionDirectory(entry.Name, out var stray))
                strays.Add(stray.Value);
        }

        // A future log gets its high watermark from the log that it copies, and has never been compacted.
        foreach (var log in LogsIn(directory).Where(static log => !IsFuture(log)))
        {
            log.CheckpointedHighWatermark = highWatermarks.GetValueOrDefault(log.TopicPartition);
            log.MaybeIncrementHighWatermark(log.CheckpointedHighWatermark);
            var offset = cleanerOffsets.GetValueOrDefault(log.TopicPartition);
            if (MayBeStale(offset, log, strays.Contains(log.TopicPartition), out var reason))
                MaintenanceLogMessages.CleanerOffsetIgnored(_services.Logger, offset, log.TopicPartition, reason);
            else
                log.CleanerOffset = offset;
        }
    }

    /// <summary>
    /// Whether a checkpointed cleaner offset may belong to a deleted log. Earlier Barnabas versions and Apache Kafka can leave such an offset behind.
    /// Trusting a stale offset would remove tombstones but not the records that they delete, whereas ignoring a valid offset only repeats a compaction.
    /// </summary>
    private static bool MayBeStale(long cleanerOffset, UnifiedLog log, bool hasStray, [NotNullWhen(true)] out string? reason)
    {
        reason =
            cleanerOffset <= log.FirstSegmentBaseOffset ? null
            : cleanerOffset > log.LogEndOffset ? "it is above the log end offset"
            : hasStray ? "it may belong to the stray log of the same name"
            : log.Config.Compact && !log.Segments.Any(segment => segment.BaseOffset == cleanerOffset) ? "no segment starts there"
            : null;
        return reason is not null;
    }

    // On a full disk, the checkpoints are rewritten before the directory accepts records again.
    private void RemoveStaleOffsets(LogDirectory directory, HashSet<TopicPartition> listed) =>
        TryWrite(() =>
        {
            var logs = LogsIn(directory).ToLookup(static log => log.TopicPartition);
            foreach (var partition in listed)
                directory.CorrectCheckpoints(partition, logs[partition].FirstOrDefault());
        });
}
