using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Transactions;

internal static partial class TransactionCoordinatorLogMessages
{
    [LoggerMessage(
        201,
        LogLevel.Information,
        "Transactional id {TransactionalId}: initialized with producer id {ProducerId} and epoch {ProducerEpoch} on {TopicPartition}."
    )]
    public static partial void Initialized(this ILogger logger, string transactionalId, long producerId, short producerEpoch, TopicPartition topicPartition);

    [LoggerMessage(
        202,
        LogLevel.Information,
        "Transactional id {TransactionalId}: a new producer initialized while a transaction with epoch {ProducerEpoch} was open. "
            + "Aborting the transaction; the new producer must retry."
    )]
    public static partial void Fenced(this ILogger logger, string transactionalId, short producerEpoch);

    [LoggerMessage(
        203,
        LogLevel.Information,
        "Transactional id {TransactionalId}: the transaction of producer {ProducerId}, open since {StartMs}, timed out after {TimeoutMs} ms. Aborting it."
    )]
    public static partial void TimedOut(this ILogger logger, string transactionalId, long producerId, long startMs, int timeoutMs);

    [LoggerMessage(204, LogLevel.Warning, "Transactional id {TransactionalId} is in state {State}: rejected the {What} request with INVALID_TXN_STATE.")]
    public static partial void InvalidTransition(this ILogger logger, string transactionalId, TransactionState state, string what);

    [LoggerMessage(205, LogLevel.Information, "{TopicPartition}: removing {Count} expired transactional ids.")]
    public static partial void Expired(this ILogger logger, TopicPartition topicPartition, int count);

    [LoggerMessage(206, LogLevel.Information, "{TopicPartition}: found {Count} prepared but incomplete transactions. Sending their markers.")]
    public static partial void Resuming(this ILogger logger, TopicPartition topicPartition, int count);

    [LoggerMessage(207, LogLevel.Warning, "Transactional id {TransactionalId}: failed to write the completion record ({Error}). Retrying.")]
    public static partial void CompletionDelayed(this ILogger logger, string transactionalId, ErrorCode error);

    [LoggerMessage(
        208,
        LogLevel.Information,
        "Transactional id {TransactionalId}: "
            + "stopped sending markers for producer {ProducerId} epoch {ProducerEpoch} because a newer coordinator has taken over."
    )]
    public static partial void MarkersFenced(this ILogger logger, string transactionalId, long producerId, short producerEpoch);

    [LoggerMessage(
        209,
        LogLevel.Warning,
        "Transactional id {TransactionalId}: failed to abort the timed-out transaction ({Error}). Retrying at the next check."
    )]
    public static partial void AbortDelayed(this ILogger logger, string transactionalId, ErrorCode error);

    [LoggerMessage(210, LogLevel.Error, "Transactional id {TransactionalId}: failed to write the transaction markers. Retrying in {BackoffMs} ms.")]
    public static partial void MarkersFailed(this ILogger logger, Exception exception, string transactionalId, long backoffMs);
}
