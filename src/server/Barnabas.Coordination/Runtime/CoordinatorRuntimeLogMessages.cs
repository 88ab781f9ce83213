using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

internal static partial class CoordinatorRuntimeLogMessages
{
    [LoggerMessage(
        1,
        LogLevel.Information,
        "Loading {TopicPartition} at leader epoch {Epoch}: offsets {StartOffset} to {EndOffset}. Requests will be served when loading completes."
    )]
    public static partial void LoadBegins(this ILogger logger, TopicPartition topicPartition, int epoch, long startOffset, long endOffset);

    [LoggerMessage(
        2,
        LogLevel.Information,
        "Loaded {TopicPartition} at leader epoch {Epoch}: {RecordCount} records, {ByteCount} bytes in {ElapsedMs} ms. Now serving requests."
    )]
    public static partial void LoadEnds(this ILogger logger, TopicPartition topicPartition, int epoch, long recordCount, long byteCount, long elapsedMs);

    [LoggerMessage(
        EventId = 3,
        Message = "Failed to load {TopicPartition} at leader epoch {Epoch}. Its requests fail with NOT_COORDINATOR. Retrying in {BackoffMs} ms."
    )]
    public static partial void LoadFailed(this ILogger logger, LogLevel level, Exception exception, TopicPartition topicPartition, int epoch, long backoffMs);

    [LoggerMessage(4, LogLevel.Warning, "Skipped {Count} records of unknown types in {TopicPartition}, the first at offset {Offset}. They remain in the log.")]
    public static partial void UnknownRecords(this ILogger logger, TopicPartition topicPartition, long count, long offset);

    [LoggerMessage(5, LogLevel.Information, "Unloaded {TopicPartition} at leader epoch {Epoch}. Its clients must rediscover their coordinator.")]
    public static partial void Unloaded(this ILogger logger, TopicPartition topicPartition, int epoch);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "Append of {ByteCount} bytes to {TopicPartition} failed with {Error}. Rolling back the changes and failing their requests."
    )]
    public static partial void AppendFailed(this ILogger logger, Exception exception, TopicPartition topicPartition, int byteCount, ErrorCode error);

    [LoggerMessage(
        7,
        LogLevel.Error,
        "Append to {TopicPartition} ended at offset {ActualOffset} instead of {ExpectedOffset}: the log has another writer. Reloading the shard."
    )]
    public static partial void UnexpectedOffset(this ILogger logger, TopicPartition topicPartition, long expectedOffset, long actualOffset);

    [LoggerMessage(8, LogLevel.Error, "A timer operation on {TopicPartition} failed. The shard remains active.")]
    public static partial void TimedOperationFailed(this ILogger logger, Exception exception, TopicPartition topicPartition);

    [LoggerMessage(9, LogLevel.Error, "An operation on {TopicPartition} failed unexpectedly. Returning {Error} to the client.")]
    public static partial void OperationFailed(this ILogger logger, Exception exception, TopicPartition topicPartition, ErrorCode error);

    [LoggerMessage(10, LogLevel.Error, "An event on {TopicPartition} failed and may have left inconsistent state. Reloading the shard from the log.")]
    public static partial void EventFailed(this ILogger logger, Exception exception, TopicPartition topicPartition);

    [LoggerMessage(3652, LogLevel.Error, "A step of unloading {TopicPartition} failed. Its state was discarded, and its requests fail with NOT_COORDINATOR.")]
    public static partial void UnloadFailed(this ILogger logger, Exception exception, TopicPartition topicPartition);

    [LoggerMessage(
        3650,
        LogLevel.Warning,
        "The partition count of {Topic} changed from {PreviousCount} to {Count}. This broker keeps using {PreviousCount} until it restarts. After a restart, "
            + "most keys map to other partitions, and their groups, offsets or transactions are no longer found."
    )]
    public static partial void PartitionCountChanged(this ILogger logger, string topic, int previousCount, int count);

    [LoggerMessage(
        3651,
        LogLevel.Error,
        "Failed to write a batch to {TopicPartition}: max.message.bytes is {Limit}. {Reason} "
            + "Raise that topic setting, or enable the coordinator's compression codec."
    )]
    public static partial void BatchTooLarge(this ILogger logger, TopicPartition topicPartition, int limit, string reason);
}
