using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer;

internal static partial class ConsumerLogMessages
{
    [LoggerMessage(101, LogLevel.Debug, "Failed to close a fetch session: {Reason}. The broker will evict it.")]
    public static partial void SessionNotClosed(ILogger logger, string reason);

    [LoggerMessage(102, LogLevel.Information, "Fetch from node {Node} failed: {Reason}. Retrying after a backoff.")]
    public static partial void FetchFailed(ILogger logger, Node node, string reason);

    [LoggerMessage(103, LogLevel.Information, "Node {Node} did not process the fetch: {Error}. Starting a new fetch session.")]
    public static partial void FetchRefused(ILogger logger, Node node, ErrorCode error);

    [LoggerMessage(104, LogLevel.Debug, "Fetch of {Partition} at offset {Offset} returned {Error}. Retrying after a backoff.")]
    public static partial void PartitionFetchFailed(ILogger logger, TopicPartition partition, long offset, ErrorCode error);

    [LoggerMessage(122, LogLevel.Warning, "The topic of {Partition} was re-created, so position {Offset} is invalid; resetting to the earliest offset.")]
    public static partial void PositionOfDeletedTopic(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(105, LogLevel.Information, "Fetch position {Offset} of {Partition} is out of range; resetting by policy {Policy}.")]
    public static partial void OffsetOutOfRange(ILogger logger, TopicPartition partition, long offset, string policy);

    [LoggerMessage(106, LogLevel.Information, "Resetting offset of {Partition} to {Offset} (policy {Policy}).")]
    public static partial void OffsetReset(ILogger logger, TopicPartition partition, long offset, string policy);

    [LoggerMessage(107, LogLevel.Information, "The log of {Partition} was truncated: the position {Position} is past {EndOffset}. Resetting to that offset.")]
    public static partial void LogTruncated(ILogger logger, TopicPartition partition, long position, long endOffset);

    [LoggerMessage(108, LogLevel.Debug, "Failed to look up fetch positions: {Reason}. Retrying after a backoff.")]
    public static partial void PositionsFailed(ILogger logger, string reason);

    [LoggerMessage(
        3620,
        LogLevel.Information,
        "The position of {Partition} has leader epoch {PositionEpoch}, but the metadata has epoch {LeaderEpoch}. Waiting up to {Timeout} for newer metadata."
    )]
    public static partial void MetadataBehindPosition(ILogger logger, TopicPartition partition, int positionEpoch, int leaderEpoch, TimeSpan timeout);

    [LoggerMessage(
        113,
        LogLevel.Warning,
        "consumer poll timeout has expired: the time between polls was longer than max.poll.interval.ms ({Interval}). Leaving group {Group}; "
            + "the next poll joins again."
    )]
    public static partial void PollTimeoutExpired(ILogger logger, TimeSpan interval, string group);

    [LoggerMessage(114, LogLevel.Information, "Group {Group}: partitions revoked {Revoked}, added {Added}, total {Count}.")]
    public static partial void Assigned(ILogger logger, string group, string revoked, string added, int count);

    [LoggerMessage(115, LogLevel.Warning, "Offset commit of group {Group} failed: {Reason}.")]
    public static partial void CommitFailed(ILogger logger, string group, string reason);

    [LoggerMessage(121, LogLevel.Error, "An offset commit callback threw an exception. The commit is unaffected.")]
    public static partial void CommitCallbackFailed(ILogger logger, Exception error);

    [LoggerMessage(
        119,
        LogLevel.Information,
        "Failed to resolve topic ids {TopicIds}: {Reason}. Assignment of their partitions is delayed. Retrying after a backoff."
    )]
    public static partial void TopicIdsNotResolved(ILogger logger, string topicIds, string reason);

    [LoggerMessage(120, LogLevel.Error, "Member {Member} of group {Group} failed with a fatal error: {Reason}. Every poll will throw this error.")]
    public static partial void MembershipFailed(ILogger logger, string group, string member, string reason);

    [LoggerMessage(150, LogLevel.Warning, "Failed to deserialize {Partition} offset {Offset}: {Reason} Retrying.")]
    public static partial void DeserializerUnavailable(ILogger logger, TopicPartition partition, long offset, string reason);
}
