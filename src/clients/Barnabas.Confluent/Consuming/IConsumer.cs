namespace Confluent.Kafka;

/// <summary>Reads messages from topics, as a member of a group. Thread-safe; handlers are called in Consume, Unsubscribe and Close.</summary>
/// <typeparam name="TKey">The type of keys.</typeparam>
/// <typeparam name="TValue">The type of values.</typeparam>
public interface IConsumer<TKey, TValue> : IClient
{
    /// <summary>The group member id, or empty before the consumer has joined.</summary>
    string MemberId { get; }

    /// <summary>The assigned partitions.</summary>
    List<TopicPartition> Assignment { get; }

    /// <summary>The subscribed topics and patterns, as passed to Subscribe.</summary>
    List<string> Subscription { get; }

    /// <summary>The consumer's group identity, for <see cref="IProducer{TKey, TValue}.SendOffsetsToTransaction"/>.</summary>
    IConsumerGroupMetadata ConsumerGroupMetadata { get; }

    /// <summary>Returns the next message, or null on timeout.</summary>
    /// <exception cref="ConsumeException">Consuming or deserializing failed. The next call continues after the error.</exception>
    ConsumeResult<TKey, TValue> Consume(int millisecondsTimeout);

    /// <summary>Blocks until the next message is available.</summary>
    /// <exception cref="ConsumeException">Consuming or deserializing failed. The next call continues after the error.</exception>
    /// <exception cref="OperationCanceledException">The operation was cancelled.</exception>
    ConsumeResult<TKey, TValue> Consume(CancellationToken cancellationToken = default);

    /// <summary>Returns the next message, or null on timeout.</summary>
    /// <exception cref="ConsumeException">Consuming or deserializing failed. The next call continues after the error.</exception>
    ConsumeResult<TKey, TValue> Consume(TimeSpan timeout);

    /// <summary>Replaces the subscription. A name that starts with <c>^</c> is a regular expression.</summary>
    void Subscribe(IEnumerable<string> topics);

    /// <summary>Replaces the subscription with one topic. A name that starts with <c>^</c> is a regular expression.</summary>
    void Subscribe(string topic);

    /// <summary>Leaves the group and clears the subscription and assignment.</summary>
    void Unsubscribe();

    /// <summary>Replaces the assignment with one partition, starting at its committed offset.</summary>
    void Assign(TopicPartition partition);

    /// <summary>Replaces the assignment with one partition, starting at the given offset.</summary>
    void Assign(TopicPartitionOffset partition);

    /// <summary>Replaces the assignment, starting at the given offsets.</summary>
    void Assign(IEnumerable<TopicPartitionOffset> partitions);

    /// <summary>Replaces the assignment, starting at the committed offsets.</summary>
    void Assign(IEnumerable<TopicPartition> partitions);

    /// <summary>Adds partitions to the assignment, starting at the given offsets.</summary>
    /// <exception cref="KafkaException">A partition is already assigned.</exception>
    void IncrementalAssign(IEnumerable<TopicPartitionOffset> partitions);

    /// <summary>Adds partitions to the assignment, starting at the committed offsets.</summary>
    /// <exception cref="KafkaException">A partition is already assigned.</exception>
    void IncrementalAssign(IEnumerable<TopicPartition> partitions);

    /// <summary>Removes partitions from the assignment.</summary>
    /// <exception cref="KafkaException">A partition is not assigned.</exception>
    void IncrementalUnassign(IEnumerable<TopicPartition> partitions);

    /// <summary>Clears the assignment.</summary>
    void Unassign();

    /// <summary>Stores the offset after a message for the next commit. Requires <c>enable.auto.offset.store=false</c>.</summary>
    /// <exception cref="KafkaException">Offsets are stored automatically, or the partition is not assigned.</exception>
    void StoreOffset(ConsumeResult<TKey, TValue> result);

    /// <summary>Stores an offset for the next commit. Requires <c>enable.auto.offset.store=false</c>.</summary>
    /// <exception cref="KafkaException">Offsets are stored automatically, or the partition is not assigned.</exception>
    void StoreOffset(TopicPartitionOffset offset);

    /// <summary>Commits the stored offsets and waits for the coordinator.</summary>
    /// <returns>The offsets.</returns>
    /// <exception cref="KafkaException">There is nothing to commit, or the coordinator rejected the commit.</exception>
    List<TopicPartitionOffset> Commit();

    /// <summary>Commits offsets and waits for the coordinator. Each offset identifies the next message to read.</summary>
    /// <exception cref="KafkaException">The coordinator rejected the commit.</exception>
    void Commit(IEnumerable<TopicPartitionOffset> offsets);

    /// <summary>Commits the offset after a message, and waits for the coordinator.</summary>
    /// <exception cref="KafkaException">The coordinator rejected the commit.</exception>
    void Commit(ConsumeResult<TKey, TValue> result);

    /// <summary>Sets the offset of the next message to read.</summary>
    /// <exception cref="KafkaException">The partition is not assigned.</exception>
    void Seek(TopicPartitionOffset tpo);

    /// <summary>Pauses partitions until <see cref="Resume"/>.</summary>
    void Pause(IEnumerable<TopicPartition> partitions);

    /// <summary>Resumes partitions after <see cref="Pause"/>.</summary>
    void Resume(IEnumerable<TopicPartition> partitions);

    /// <summary>Gets the committed offsets of the assigned partitions. A missing offset is <see cref="Offset.Unset"/>.</summary>
    /// <exception cref="KafkaException">The request was rejected or timed out.</exception>
    List<TopicPartitionOffset> Committed(TimeSpan timeout);

    /// <summary>Gets the committed offsets of the given partitions. A missing offset is <see cref="Offset.Unset"/>.</summary>
    /// <exception cref="KafkaException">The request was rejected or timed out.</exception>
    List<TopicPartitionOffset> Committed(IEnumerable<TopicPartition> partitions, TimeSpan timeout);

    /// <summary>Gets the offset after a partition's last consumed message, or <see cref="Offset.Unset"/> if none was consumed.</summary>
    Offset Position(TopicPartition partition);

    /// <summary>Finds each partition's first offset at or after a timestamp, or <see cref="Offset.End"/> if no message matches.</summary>
    /// <exception cref="KafkaException">The lookup failed or timed out.</exception>
    List<TopicPartitionOffset> OffsetsForTimes(IEnumerable<TopicPartitionTimestamp> timestampsToSearch, TimeSpan timeout);

    /// <summary>Gets an assigned partition's low and high watermarks from the last fetch, or <see cref="Offset.Unset"/> before the first fetch.</summary>
    WatermarkOffsets GetWatermarkOffsets(TopicPartition topicPartition);

    /// <summary>Queries the partition leader for the low and high watermarks.</summary>
    /// <exception cref="KafkaException">The partition does not exist, or the request timed out.</exception>
    WatermarkOffsets QueryWatermarkOffsets(TopicPartition topicPartition, TimeSpan timeout);

    /// <summary>Commits the stored offsets if <c>enable.auto.commit</c> is set, leaves the group and closes the consumer.</summary>
    void Close();
}

/// <summary>Extension methods for consumers.</summary>
public static class IConsumerExtensions
{
    /// <summary>Like <see cref="IConsumer{TKey, TValue}.Position"/>, with the leader epoch.</summary>
    public static TopicPartitionOffset PositionTopicPartitionOffset<TKey, TValue>(this IConsumer<TKey, TValue> consumer, TopicPartition partition) =>
        consumer is Consumer<TKey, TValue> own ? own.PositionOf(partition) : new TopicPartitionOffset(partition, consumer.Position(partition));
}
