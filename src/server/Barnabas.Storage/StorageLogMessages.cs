using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage;

/// <summary>Log messages of the storage layer.</summary>
internal static partial class StorageLogMessages
{
    [LoggerMessage(
        1,
        LogLevel.Error,
        "Log directory {Directory} failed ({What}). Taking it offline: "
            + "its partitions return KAFKA_STORAGE_ERROR until the broker restarts with a working disk. Other directories are not affected."
    )]
    public static partial void DirectoryOffline(ILogger logger, string directory, string what, Exception cause);

    [LoggerMessage(2, LogLevel.Error, "A background storage task failed. Retrying at its next scheduled run.")]
    public static partial void BackgroundWorkFailed(ILogger logger, Exception cause);

    [LoggerMessage(
        3,
        LogLevel.Information,
        "Loaded log {Partition} with {Segments} segments, log start offset {LogStartOffset} and log end offset {LogEndOffset}."
    )]
    public static partial void Loaded(ILogger logger, TopicPartition partition, int segments, long logStartOffset, long logEndOffset);

    [LoggerMessage(4, LogLevel.Information, "Recovering segment {Segment} of {Partition}: verifying its batches and rebuilding its indexes.")]
    public static partial void RecoveringSegment(ILogger logger, TopicPartition partition, string segment);

    [LoggerMessage(5, LogLevel.Warning, "Found {Bytes} invalid bytes after offset {Offset} in {Segment} of {Partition} (a torn write). Truncating them.")]
    public static partial void TornTail(ILogger logger, TopicPartition partition, string segment, int bytes, long offset);

    [LoggerMessage(7, LogLevel.Warning, "Index of {Segment} of {Partition} cannot be used ({Reason}). Rebuilding it from the log.")]
    public static partial void IndexRebuilt(ILogger logger, TopicPartition partition, string segment, string reason);

    [LoggerMessage(8, LogLevel.Warning, "Leader epoch checkpoint of {Partition} cannot be used ({Reason}). Rebuilding it from the log.")]
    public static partial void EpochsRebuilt(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(9, LogLevel.Information, "Rolled {Partition} to a new segment at offset {Offset}.")]
    public static partial void Rolled(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(10, LogLevel.Information, "Deleting {Segments} segments of {Partition} below offset {Offset}: {Reason}.")]
    public static partial void DeletingSegments(ILogger logger, TopicPartition partition, int segments, long offset, string reason);

    [LoggerMessage(11, LogLevel.Information, "Truncated {Partition} to offset {Offset}.")]
    public static partial void Truncated(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(12, LogLevel.Information, "Log start offset of {Partition} moved to {Offset}: {Reason}.")]
    public static partial void LogStartOffsetMoved(ILogger logger, TopicPartition partition, long offset, string reason);

    [LoggerMessage(13, LogLevel.Information, "Log {Partition} in {Directory} was renamed for deletion. Its files will be deleted in {DelayMs} ms.")]
    public static partial void LogDeleted(ILogger logger, TopicPartition partition, string directory, long delayMs);

    [LoggerMessage(
        14,
        LogLevel.Warning,
        "The log end offset {LogEndOffset} of {Partition} is below the log start offset {LogStartOffset}. "
            + "Deleting all segments and resetting the log to its start offset."
    )]
    public static partial void LogEndsBeforeStart(ILogger logger, TopicPartition partition, long logEndOffset, long logStartOffset);

    [LoggerMessage(15, LogLevel.Information, "Log directory {Directory}: loaded {Count} logs in {ElapsedMs} ms, {State}.")]
    public static partial void DirectoryLoaded(ILogger logger, string directory, int count, long elapsedMs, string state);

    [LoggerMessage(17, LogLevel.Warning, "Checkpoint {Path} is damaged ({Reason}). Treating it as empty; recovery may take longer.")]
    public static partial void CheckpointDamaged(ILogger logger, string path, string reason);

    [LoggerMessage(
        18,
        LogLevel.Warning,
        "Log {Partition} in {Directory} belongs to no topic of this cluster. Renaming it to a stray directory and keeping its data."
    )]
    public static partial void Stray(ILogger logger, TopicPartition partition, string directory);

    [LoggerMessage(19, LogLevel.Information, "Created log {Partition} in {Directory}.")]
    public static partial void Created(ILogger logger, TopicPartition partition, string directory);

    [LoggerMessage(
        20,
        LogLevel.Information,
        "Log {Partition} is being moved from {Source} to {Destination}. It is served from the source until the copy completes."
    )]
    public static partial void MoveBegun(ILogger logger, TopicPartition partition, string source, string destination);

    [LoggerMessage(21, LogLevel.Information, "Log {Partition} was moved from {Source} to {Destination}.")]
    public static partial void MoveDone(ILogger logger, TopicPartition partition, string source, string destination);

    [LoggerMessage(
        22,
        LogLevel.Error,
        "Log directory {Directory} is full ({Reason}). Its partitions reject writes until space is available. "
            + "Reads continue, and leadership moves to other in-sync replicas. "
            + "To free space, delete topics, lower their retention.ms, or enlarge the volume."
    )]
    public static partial void DirectoryFull(ILogger logger, string directory, string reason);

    [LoggerMessage(23, LogLevel.Information, "Log directory {Directory} has free space again and is accepting writes.")]
    public static partial void DirectoryHasRoom(ILogger logger, string directory);

    [LoggerMessage(25, LogLevel.Warning, "Failed to update the disk reserve {Path}: {Reason}. A full disk may stop groups and topic deletion.")]
    public static partial void ReserveFailed(ILogger logger, string path, string reason);

    [LoggerMessage(
        31,
        LogLevel.Information,
        "Compacted {Partition} up to offset {EndOffset} in {ElapsedMs} ms: "
            + "from {BytesRead} to {BytesWritten} bytes, and from {RecordsRead} to {RecordsKept} records."
    )]
    public static partial void Cleaned(
        ILogger logger,
        TopicPartition partition,
        long endOffset,
        long bytesRead,
        long bytesWritten,
        long recordsRead,
        long recordsKept,
        long elapsedMs
    );
}
