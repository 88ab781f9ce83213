using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producer;

internal static partial class ProducerLogMessages
{
    [LoggerMessage(130, LogLevel.Debug, "Producer id set to {ProducerId} with epoch {Epoch}. Batches now carry sequence numbers.")]
    public static partial void ProducerIdObtained(ILogger logger, long producerId, short epoch);

    [LoggerMessage(131, LogLevel.Warning, "Failed to obtain a producer ID: {Reason}")]
    public static partial void ProducerIdFailed(ILogger logger, string reason);

    [LoggerMessage(132, LogLevel.Warning, "{Partition}: failed to produce {Records} records: {Error}. Retrying after a backoff (attempt {Attempt}).")]
    public static partial void Retrying(ILogger logger, TopicPartition partition, int records, ErrorCode error, int attempt);

    [LoggerMessage(133, LogLevel.Warning, "{Partition}: a batch of {Records} records is too large for the broker. Splitting it into {Batches} batches.")]
    public static partial void Split(ILogger logger, TopicPartition partition, int records, int batches);

    [LoggerMessage(134, LogLevel.Information, "{Partition}: reset sequence numbers to 0 for producer id {ProducerId}, epoch {Epoch}.")]
    public static partial void SequencesRestarted(ILogger logger, TopicPartition partition, long producerId, short epoch);

    [LoggerMessage(135, LogLevel.Error, "The sender loop failed. Failing all pending records.")]
    public static partial void LoopFailed(ILogger logger, Exception error);

    [LoggerMessage(136, LogLevel.Error, "A delivery handler threw an exception. The remaining handlers still run.")]
    public static partial void HandlerFailed(ILogger logger, Exception error);

    [LoggerMessage(138, LogLevel.Warning, "Transactional id {TransactionalId}: {Reason} {Consequence}.")]
    public static partial void TransactionFailed(ILogger logger, string transactionalId, string reason, string consequence);

    [LoggerMessage(
        139,
        LogLevel.Warning,
        "Failed to end the open transaction of {TransactionalId} on close: {Reason} The coordinator aborts it after transaction.timeout.ms."
    )]
    public static partial void EndAtCloseFailed(ILogger logger, string transactionalId, string reason);

    [LoggerMessage(140, LogLevel.Error, "Failed to deliver {Records} records to {Topic} ({Error}): {Reason}. No delivery handler received the error.")]
    public static partial void DeliveryFailed(ILogger logger, long records, string topic, string error, string reason);

    [LoggerMessage(
        141,
        LogLevel.Warning,
        "The producer was closed with {Records} undelivered records, which may be lost. Flush the producer before closing it."
    )]
    public static partial void ClosedWithRecords(ILogger logger, long records);

    [LoggerMessage(137, LogLevel.Debug, "Node {NodeId} cannot be reached: {Reason}. Its records remain queued.")]
    public static partial void NodeUnreachable(ILogger logger, int nodeId, string reason);
}
