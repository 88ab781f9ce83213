namespace Confluent.Kafka;

/// <summary>The result of producing a message.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public class DeliveryResult<TKey, TValue>
{
    /// <summary>The topic.</summary>
    public string Topic { get; set; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; set; }

    /// <summary>The offset, or <see cref="Offset.Unset"/> if the broker did not report it.</summary>
    public Offset Offset { get; set; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Topic, partition and offset.</summary>
    public TopicPartitionOffset TopicPartitionOffset
    {
        get => new(Topic, Partition, Offset);
        set => (Topic, Partition, Offset) = (value.Topic, value.Partition, value.Offset);
    }

    /// <summary>Whether the message was persisted.</summary>
    public PersistenceStatus Status { get; set; }

    /// <summary>The message.</summary>
    public Message<TKey, TValue> Message { get; set; }

    /// <summary>The message's key.</summary>
    public TKey Key
    {
        get => Message.Key;
        set => Message.Key = value;
    }

    /// <summary>The message's value.</summary>
    public TValue Value
    {
        get => Message.Value;
        set => Message.Value = value;
    }

    /// <summary>The message's timestamp.</summary>
    public Timestamp Timestamp
    {
        get => Message.Timestamp;
        set => Message.Timestamp = value;
    }

    /// <summary>The message's headers.</summary>
    public Headers Headers
    {
        get => Message.Headers;
        set => Message.Headers = value;
    }
}

/// <summary>The result passed to a delivery handler.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public class DeliveryReport<TKey, TValue> : DeliveryResult<TKey, TValue>
{
    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Topic, partition, offset and error.</summary>
    public TopicPartitionOffsetError TopicPartitionOffsetError
    {
        get => new(Topic, Partition, Offset, Error);
        set => (TopicPartitionOffset, Error) = (value.TopicPartitionOffset, value.Error);
    }
}
