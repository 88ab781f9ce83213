using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Loading;

namespace Barnabas.Storage;

/// <content>Logs whose files are damaged. Each stays offline, with its files in place, until a later start can load it.</content>
public sealed partial class LogManager
{
    private readonly ConcurrentDictionary<TopicPartition, FailedLog> _failedLogs = new();

    /// <summary>Looks up a partition in the metadata during <see cref="Startup"/>; returns null if it is not assigned to this broker.</summary>
    internal Func<TopicPartition, ReplicaAssignment?>? AssignmentOf { get; set; }

    /// <summary>Opens an existing log; null if its files cannot be used.</summary>
    private UnifiedLog? TryLoad(
        LogDirectory directory,
        string path,
        TopicPartition partition,
        LogConfig config,
        LogOpenOptions options,
        Func<TopicPartition, Uuid, bool>? isStray
    )
    {
        var assignment = AssignmentOf?.Invoke(partition);
        var isFuture = LogFileNames.HasSuffix(path, LogFileNames.FutureDirSuffix);
        var topicId = ReadTopicId(path, partition, assignment);
        if (assignment is null && topicId == Uuid.Zero && isStray?.Invoke(partition, topicId) == true)
        {
            // The directory may only be named like a partition, as backup-2025 is. Opening it would delete its temporary files.
            RenameToStray(partition, new FailedLog(directory, path, topicId, "It has no topic ID"));
            return null;
        }

        try
        {
            options = options with { Redundancy = isFuture ? Redundancy.InSyncReplica : assignment?.Redundancy ?? Redundancy.None };
            options = options with { IsRepairable = !isFuture && options.Redundancy != Redundancy.None };
            var lastEpoch = options.Redundancy == Redundancy.Followers ? ReadLastEpoch(path) : null;
            var log = UnifiedLog.Open(_services, directory.State, path, partition, topicId, config, options);
            log.CheckpointedEpoch = lastEpoch;
            return log;
        }
        catch (InvalidDataException e)
        {
            var reason = e.InnerException is CorruptLogException ? $"{e.Message}. {CorruptionRemedy(path)}" : e.Message;
            var failed = new FailedLog(directory, path, topicId, reason);
            _services.Faults.CountCorruption();
            RecoveryLogMessages.LogOffline(_services.Logger, partition, failed.Reason);
            if (isFuture || isStray?.Invoke(partition, topicId) == true)
                RenameToStray(partition, failed);
            else
                _failedLogs[partition] = failed;
            return null;
        }
    }

    private bool HasFailedLog(LogDirectory directory, TopicPartition partition) => _failedLogs.GetValueOrDefault(partition)?.Directory == directory;

    private static string CorruptionRemedy(string path) =>
        "Restore the file from a backup, or make another replica the leader, and restart this broker. To drop only the damaged batches instead, "
        + $"create the file {Path.Combine(path, RecoveryMarker.SkipCorruptBatches)} and restart.";

    private Uuid ReadTopicId(string path, TopicPartition partition, ReplicaAssignment? assignment)
    {
        try
        {
            if (PartitionMetadataFile.Read(_services.Disk, path) is { } topicId)
                return topicId;
            if (assignment is not null)
                RecoveryLogMessages.TopicIdUnreadable(_services.Logger, partition, $"{LogFileNames.PartitionMetadata} is missing");
        }
        catch (InvalidDataException e)
        {
            RecoveryLogMessages.TopicIdUnreadable(_services.Logger, partition, e.Message);
        }

        // The log may belong to an earlier topic of the same name. If another replica has the records, it becomes a stray log.
        return assignment is { Redundancy: not Redundancy.InSyncReplica } assigned ? assigned.TopicId : Uuid.Zero;
    }

    private EpochEntry? ReadLastEpoch(string path)
    {
        try
        {
            var checkpoint = new LeaderEpochCheckpointFile(_services.Disk, Path.Combine(path, LogFileNames.LeaderEpochCheckpoint));
            return checkpoint.Read() is [.., var last] ? last : null;
        }
        catch (InvalidDataException)
        {
            // Loading the log reports the file and rebuilds it.
            return null;
        }
    }

    /// <summary>
    /// Returns which of two logs of the same partition to discard. Duplicates occur when a disk comes back online after its replicas were re-created elsewhere.
    /// If only one log has records, that log is kept. Failing that, the log in the directory assigned in the metadata is kept. Returns null if no choice can be
    /// made.
    /// </summary>
    private UnifiedLog? ChooseDuplicateToDiscard(UnifiedLog first, UnifiedLog second)
    {
        if (AssignmentOf?.Invoke(first.TopicPartition) is not { } assignment)
            return null;
        if ((first.LogEndOffset == 0) != (second.LogEndOffset == 0))
            return first.LogEndOffset == 0 ? first : second;
        if (DirectoryOf(second).Id == assignment.DirectoryId)
            return first;
        return DirectoryOf(first).Id == assignment.DirectoryId || second.LogEndOffset == 0 ? second : null;
    }

    private void DiscardDuplicate(UnifiedLog discarded, UnifiedLog kept)
    {
        var (partition, directory) = (discarded.TopicPartition, DirectoryOf(discarded));
        var stray = Path.Combine(directory.Path, LogFileNames.StrayDirectory(partition, _services.NextUnique()));
        RecoveryLogMessages.DuplicateDiscarded(_services.Logger, partition, kept.Directory, kept.LogEndOffset, discarded.LogEndOffset, stray);
        discarded.CloseAs(stray);
        _services.Disk.FlushDirectory(directory.Path);
    }

    /// <summary>Prevents an empty log from replacing one that failed to load, unless the topic has been re-created.</summary>
    /// <exception cref="KafkaStorageException">The log of this partition is offline.</exception>
    private void EnsureNotFailed(TopicPartition partition, Uuid topicId)
    {
        if (!_failedLogs.TryGetValue(partition, out var failed))
            return;
        if (failed.TopicId == topicId || failed.TopicId == Uuid.Zero || topicId == Uuid.Zero)
            throw new KafkaStorageException($"The log {partition} is offline: {failed.Reason}");
        RenameToStray(partition, failed);
        _failedLogs.TryRemove(partition, out _);
    }

    private void RenameToStray(TopicPartition partition, FailedLog failed)
    {
        var directory = failed.Directory;
        try
        {
            StorageLogMessages.Stray(_services.Logger, partition, directory.Path);
            _services.Disk.Rename(failed.Path, Path.Combine(directory.Path, LogFileNames.StrayDirectory(partition, _services.NextUnique())));
            _services.Disk.FlushDirectory(directory.Path);
        }
        catch (IOException e)
        {
            throw directory.State.Fail($"Error while renaming {failed.Path}", e);
        }
    }

    private sealed record FailedLog(LogDirectory Directory, string Path, Uuid TopicId, string Reason);
}
