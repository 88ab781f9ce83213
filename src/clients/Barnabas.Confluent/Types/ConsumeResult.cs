namespace Confluent.Kafka;

/// <summary>A consumed message or a partition EOF event.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public class ConsumeResult<TKey, TValue>
{
    private const string ByMessage = "Use the Message property instead.";

    /// <summary>The topic.</summary>
    public string Topic
    {
        get;
        set
        {
            if (value != field)
                TopicId = default;
            field = value;
        }
    }

    /// <summary>The partition.</summary>
    public Partition Partition { get; set; }

    /// <summary>The offset.</summary>
    public Offset Offset { get; set; }

    /// <summary>The message's leader epoch, or null if unknown.</summary>
    public int? LeaderEpoch { get; set; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Topic, partition and offset.</summary>
    public TopicPartitionOffset TopicPartitionOffset
    {
        get => new(Topic, Partition, Offset, LeaderEpoch);
        set => (Topic, Partition, Offset, LeaderEpoch) = (value.Topic, value.Partition, value.Offset, value.LeaderEpoch);
    }

    /// <summary>The message; null at the end of a partition.</summary>
    public Message<TKey, TValue> Message { get; set; }

    /// <summary>Whether this is a partition EOF event rather than a message (<c>enable.partition.eof</c>).</summary>
    public bool IsPartitionEOF { get; set; }

    /// <summary>The message's key.</summary>
    /// <exception cref="MessageNullException">There is no message.</exception>
    [Obsolete(ByMessage)]
    public TKey Key => Present.Key;

    /// <summary>The message's value.</summary>
    /// <exception cref="MessageNullException">There is no message.</exception>
    [Obsolete(ByMessage)]
    public TValue Value => Present.Value;

    /// <summary>The message's timestamp.</summary>
    /// <exception cref="MessageNullException">There is no message.</exception>
    [Obsolete(ByMessage)]
    public Timestamp Timestamp => Present.Timestamp;

    /// <summary>The message's headers.</summary>
    /// <exception cref="MessageNullException">There is no message.</exception>
    [Obsolete(ByMessage)]
    public Headers Headers => Present.Headers;

    /// <summary>The ID of the topic that the message was read from; zero if unknown.</summary>
    internal Barnabas.Protocol.Uuid TopicId { get; set; }

    private Message<TKey, TValue> Present => Message ?? throw new MessageNullException();
}
