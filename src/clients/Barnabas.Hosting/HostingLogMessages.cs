using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Hosting;

internal static partial class HostingLogMessages
{
    [LoggerMessage(1, LogLevel.Error, "Failed to handle {TopicPartition} offset {Offset} (attempt {Attempt}).")]
    public static partial void HandlingFailed(ILogger logger, TopicPartition topicPartition, long offset, int attempt, Exception error);

    [LoggerMessage(2, LogLevel.Error, "Skipped {TopicPartition} offset {Offset} after {Attempts} attempts.")]
    public static partial void Skipped(ILogger logger, TopicPartition topicPartition, long offset, int attempts);

    [LoggerMessage(3, LogLevel.Error, "Sent {TopicPartition} offset {Offset} to {DeadLetterTopic} after {Attempts} attempts.")]
    public static partial void SentToDeadLetterTopic(ILogger logger, TopicPartition topicPartition, long offset, string deadLetterTopic, int attempts);

    [LoggerMessage(13, LogLevel.Warning, "Sent {TopicPartition} offset {Offset} to the retry topic {RetryTopic}.")]
    public static partial void SentToRetryTopic(ILogger logger, TopicPartition topicPartition, long offset, string retryTopic);

    [LoggerMessage(4, LogLevel.Error, "Failed to consume {Topic}: {Reason} Retrying.")]
    public static partial void ConsumingFailed(ILogger logger, string topic, string reason);

    [LoggerMessage(5, LogLevel.Error, "Failed to send {TopicPartition} offset {Offset} to {DeadLetterTopic}: {Reason} Retrying.")]
    public static partial void DeadLetterFailed(ILogger logger, TopicPartition topicPartition, long offset, string deadLetterTopic, string reason);

    [LoggerMessage(6, LogLevel.Error, "Failed to handle a batch of {Count} records at {TopicPartition} offset {Offset}. Retrying it in two halves.")]
    public static partial void BatchSplit(ILogger logger, int count, TopicPartition topicPartition, long offset, Exception error);

    [LoggerMessage(7, LogLevel.Information, "A shutdown or rebalance interrupted {TopicPartition} offset {Offset}: {Reason} The record will be redelivered.")]
    public static partial void Interrupted(ILogger logger, TopicPartition topicPartition, long offset, string reason);

    [LoggerMessage(8, LogLevel.Warning, "Failed to commit the offsets of group {Group}: {Reason} Records may be redelivered.")]
    public static partial void CommitFailed(ILogger logger, string group, string reason);

    [LoggerMessage(9, LogLevel.Warning, "Calls for {Partitions} ignored cancellation and were abandoned after {Elapsed}. The records will be redelivered.")]
    public static partial void CallsAbandoned(ILogger logger, string partitions, TimeSpan elapsed);

    [LoggerMessage(10, LogLevel.Error, "A callback of a handler's cancellation token threw an exception.")]
    public static partial void CancellationCallbackFailed(ILogger logger, Exception error);

    [LoggerMessage(11, LogLevel.Information, "The thread pool was starved while handlers were running. Raised its minimum to {Threads} worker threads.")]
    public static partial void MinThreadsRaised(ILogger logger, int threads);

    [LoggerMessage(
        12,
        LogLevel.Warning,
        "The thread pool was starved, and the runtime rejected a minimum of {Threads} worker threads. "
            + "Heartbeats may be late. If handlers block, lower their Concurrency or raise the runtime's thread pool limits."
    )]
    public static partial void MinThreadsRejected(ILogger logger, int threads);
}
