using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

public sealed partial class CoordinatorRuntime<TShard>
{
    /// <summary>Runs an operation whose records are part of a producer's transaction. They remain pending until the transaction marker is written.</summary>
    /// <returns>The response, once the operation's records are committed.</returns>
    /// <exception cref="KafkaException">The task faults as for <see cref="WriteAsync"/>, or if the log rejects the producer.</exception>
    public Task<T> WriteTransactionalAsync<T>(TopicPartition topicPartition, TransactionalProducer producer, Func<TShard, CoordinatorResult<T>> operation) =>
        _contexts.TryGetValue(topicPartition, out var context)
            ? context.WriteTransactionalAsync(producer, operation)
            : Task.FromException<T>(new KafkaException(ErrorCode.NotCoordinator));

    /// <summary>Writes and applies a transaction marker.</summary>
    /// <returns>A task that completes when the marker is committed.</returns>
    /// <exception cref="KafkaException">
    /// The task faults as for <see cref="WriteAsync"/>, or with INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED.
    /// </exception>
    public Task CompleteTransactionAsync(TopicPartition topicPartition, TransactionEnd end) =>
        _contexts.TryGetValue(topicPartition, out var context)
            ? context.CompleteTransactionAsync(end)
            : Task.FromException(new KafkaException(ErrorCode.NotCoordinator));
}
