namespace Confluent.Kafka;

/// <summary>A topic, partition and timestamp.</summary>
public class TopicPartitionTimestamp
{
    /// <summary>A topic, partition and timestamp.</summary>
    public TopicPartitionTimestamp(TopicPartition tp, Timestamp timestamp)
        : this(tp.Topic, tp.Partition, timestamp) { }

    /// <summary>A topic, partition and timestamp.</summary>
    public TopicPartitionTimestamp(string topic, Partition partition, Timestamp timestamp)
    {
        Topic = topic;
        Partition = partition;
        Timestamp = timestamp;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; }

    /// <summary>The timestamp.</summary>
    public Timestamp Timestamp { get; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(TopicPartitionTimestamp a, TopicPartitionTimestamp b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(TopicPartitionTimestamp a, TopicPartitionTimestamp b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is TopicPartitionTimestamp other && other.Partition == Partition && other.Topic == Topic && other.Timestamp == Timestamp;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition, Timestamp);

    /// <summary>Returns a string such as <c>orders [[3]] @1577836800000</c>.</summary>
    public override string ToString() => $"{Topic} [{Partition}] @{Timestamp.UnixTimestampMs}";
}
