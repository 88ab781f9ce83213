using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Loading;

/// <summary>Log messages about damaged files.</summary>
internal static partial class RecoveryLogMessages
{
    [LoggerMessage(
        3550,
        LogLevel.Error,
        "Segment {Segment} of {Partition} is corrupt at position {Position}: the batch at offset {Offset} is damaged or missing. {Action}"
    )]
    public static partial void Corrupt(ILogger logger, TopicPartition partition, string segment, int position, long offset, string action);

    [LoggerMessage(
        3551,
        LogLevel.Warning,
        "Unflushed records of {Partition} were lost at offset {Offset} (position {Position} of {Segment}). Truncating the log there."
    )]
    public static partial void UnflushedRecordsLost(ILogger logger, TopicPartition partition, string segment, int position, long offset);

    [LoggerMessage(3552, LogLevel.Warning, "Saved the bytes removed from {Partition} in {Path}. Delete that file when you no longer need it.")]
    public static partial void Saved(ILogger logger, TopicPartition partition, string path);

    [LoggerMessage(
        3553,
        LogLevel.Warning,
        "Offsets {From} to {To} of {Partition} are missing after {Segment}. Unless the topic was once compacted, a segment file was lost. {Action}"
    )]
    public static partial void OffsetsMissing(ILogger logger, TopicPartition partition, string segment, long from, long to, string action);

    [LoggerMessage(3554, LogLevel.Error, "Failed to load log {Partition}. The replica stays offline; other partitions are not affected. {Reason}")]
    public static partial void LogOffline(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(3555, LogLevel.Warning, "Cannot read the topic id of {Partition}: {Reason}. Using the cluster metadata instead.")]
    public static partial void TopicIdUnreadable(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(3556, LogLevel.Warning, "The disk is full, so the unflushed bytes removed from {Segment} were not saved.")]
    public static partial void NotSaved(ILogger logger, string segment);

    [LoggerMessage(
        3557,
        LogLevel.Error,
        "The process has run out of file descriptors ({Reason}). Log directory {Directory} rejects writes until files can be opened again. "
            + "Raise the limit (ulimit -n, or LimitNOFILE in systemd) or lower max.connections."
    )]
    public static partial void OutOfFileDescriptors(ILogger logger, string directory, string reason);

    [LoggerMessage(
        3558,
        LogLevel.Warning,
        "Found two logs of {Partition}. Using {Kept}, which ends at offset {KeptEndOffset}. Renaming the other, which ends at offset {EndOffset}, to {Stray}."
    )]
    public static partial void DuplicateDiscarded(ILogger logger, TopicPartition partition, string kept, long keptEndOffset, long endOffset, string stray);

    [LoggerMessage(3559, LogLevel.Warning, "Failed to write the producer snapshot of {Partition} at offset {Offset}: {Reason}")]
    public static partial void SnapshotNotWritten(ILogger logger, TopicPartition partition, long offset, string reason);

    [LoggerMessage(3560, LogLevel.Warning, "Failed to read the transaction of producer {ProducerId} in {Partition}: {Reason}. The transaction stays open.")]
    public static partial void TransactionNotVerified(ILogger logger, TopicPartition partition, long producerId, string reason);

    [LoggerMessage(
        3561,
        LogLevel.Warning,
        "Lost the {Outcome} marker for the records of producer {ProducerId} within offsets {From} to {To} of {Partition}. Writing a replacement."
    )]
    public static partial void MarkerReplaced(ILogger logger, TopicPartition partition, long producerId, long from, long to, string outcome);

    [LoggerMessage(
        3562,
        LogLevel.Error,
        "Cannot determine the outcome of the transaction of producer {ProducerId} within offsets {From} to {To} of {Partition}, because its marker may "
            + "have been lost. {Action}"
    )]
    public static partial void OutcomeUnknown(ILogger logger, TopicPartition partition, long producerId, long from, long to, string action);

    [LoggerMessage(3563, LogLevel.Error, "Segment files of {Partition} were lost, with offsets {From} to {To}. {Action}")]
    public static partial void SegmentsLost(ILogger logger, TopicPartition partition, long from, long to, string action);
}
