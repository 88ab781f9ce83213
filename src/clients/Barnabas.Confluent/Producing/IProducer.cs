namespace Confluent.Kafka;

/// <summary>Sends messages to topics. Thread-safe: share one instance across the application.</summary>
/// <typeparam name="TKey">The type of keys.</typeparam>
/// <typeparam name="TValue">The type of values.</typeparam>
public interface IProducer<TKey, TValue> : IClient
{
    /// <summary>Sends a message and waits for its delivery.</summary>
    /// <exception cref="ProduceException{TKey, TValue}">Delivery failed.</exception>
    Task<DeliveryResult<TKey, TValue>> ProduceAsync(string topic, Message<TKey, TValue> message, CancellationToken cancellationToken = default);

    /// <summary>Sends a message to a partition and waits for its delivery.</summary>
    /// <exception cref="ProduceException{TKey, TValue}">Delivery failed.</exception>
    Task<DeliveryResult<TKey, TValue>> ProduceAsync(
        TopicPartition topicPartition,
        Message<TKey, TValue> message,
        CancellationToken cancellationToken = default
    );

    /// <summary>Enqueues a message without waiting. The handler receives the delivery report.</summary>
    /// <exception cref="ProduceException{TKey, TValue}">The message is too large, the partition does not exist, or the queue is full.</exception>
    void Produce(string topic, Message<TKey, TValue> message, Action<DeliveryReport<TKey, TValue>> deliveryHandler = null);

    /// <summary>Enqueues a message for a partition without waiting. The handler receives the delivery report.</summary>
    /// <exception cref="ProduceException{TKey, TValue}">The message is too large, the partition does not exist, or the queue is full.</exception>
    void Produce(TopicPartition topicPartition, Message<TKey, TValue> message, Action<DeliveryReport<TKey, TValue>> deliveryHandler = null);

    /// <summary>Runs pending handlers, or waits for the background thread to run some.</summary>
    /// <returns>The number of events served.</returns>
    int Poll(TimeSpan timeout);

    /// <summary>Waits until all enqueued messages are delivered or have failed, and their handlers have run.</summary>
    /// <returns>The number of messages still outstanding when the timeout expires.</returns>
    int Flush(TimeSpan timeout);

    /// <summary>Waits until all enqueued messages are delivered or have failed, and their handlers have run.</summary>
    /// <exception cref="OperationCanceledException">The operation was cancelled.</exception>
    void Flush(CancellationToken cancellationToken = default);

    /// <summary>Initializes the transactional id. Call once, before the first transaction.</summary>
    /// <exception cref="KafkaRetriableException">The call timed out and can be retried.</exception>
    /// <exception cref="KafkaException">The request was rejected.</exception>
    void InitTransactions(TimeSpan timeout);

    /// <summary>Begins a transaction: all messages until its end belong to it.</summary>
    /// <exception cref="KafkaException">A transaction is already open, or the producer has a fatal error.</exception>
    void BeginTransaction();

    /// <summary>Flushes the transaction's records and commits it.</summary>
    /// <exception cref="KafkaRetriableException">The call timed out and can be retried.</exception>
    /// <exception cref="KafkaTxnRequiresAbortException">A message was not delivered. Abort the transaction.</exception>
    /// <exception cref="KafkaException">No transaction is open, or the producer has a fatal error.</exception>
    void CommitTransaction(TimeSpan timeout);

    /// <summary>Flushes the transaction's messages and commits it, with no timeout.</summary>
    /// <exception cref="KafkaTxnRequiresAbortException">A message was not delivered. Abort the transaction.</exception>
    /// <exception cref="KafkaException">No transaction is open, or the producer has a fatal error.</exception>
    void CommitTransaction();

    /// <summary>Fails unsent messages and aborts the transaction.</summary>
    /// <exception cref="KafkaRetriableException">The call timed out and can be retried.</exception>
    /// <exception cref="KafkaException">No transaction is open, or the producer has a fatal error.</exception>
    void AbortTransaction(TimeSpan timeout);

    /// <summary>Fails unsent messages and aborts the transaction, with no timeout.</summary>
    /// <exception cref="KafkaException">No transaction is open, or the producer has a fatal error.</exception>
    void AbortTransaction();

    /// <summary>Adds a consumer's offsets to the open transaction. They take effect when it commits.</summary>
    /// <exception cref="KafkaRetriableException">The call timed out and can be retried.</exception>
    /// <exception cref="KafkaTxnRequiresAbortException">The group coordinator rejected the offsets. Abort the transaction.</exception>
    /// <exception cref="KafkaException">No transaction is open, or the producer has a fatal error.</exception>
    void SendOffsetsToTransaction(IEnumerable<TopicPartitionOffset> offsets, IConsumerGroupMetadata groupMetadata, TimeSpan timeout);
}

/// <summary>A consumer's group identity, for <see cref="IProducer{TKey, TValue}.SendOffsetsToTransaction"/>.</summary>
public interface IConsumerGroupMetadata;

/// <summary>Chooses the partition of a message. Must be thread-safe. Called for keyless messages only if <c>sticky.partitioning.linger.ms</c> is 0.</summary>
/// <param name="topic">The target topic.</param>
/// <param name="partitionCount">The topic's partition count.</param>
/// <param name="keyData">The serialized key.</param>
/// <param name="keyIsNull">Whether the key is null.</param>
public delegate Partition PartitionerDelegate(string topic, int partitionCount, ReadOnlySpan<byte> keyData, bool keyIsNull);
