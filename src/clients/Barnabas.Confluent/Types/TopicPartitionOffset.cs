namespace Confluent.Kafka;

/// <summary>A topic, partition and offset. Equality ignores the leader epoch.</summary>
public class TopicPartitionOffset
{
    /// <summary>An offset in a partition.</summary>
    public TopicPartitionOffset(TopicPartition tp, Offset offset)
        : this(tp, offset, null) { }

    /// <summary>An offset in a partition, with the leader epoch of the preceding message.</summary>
    public TopicPartitionOffset(TopicPartition tp, Offset offset, int? leaderEpoch)
        : this(tp.Topic, tp.Partition, offset, leaderEpoch) { }

    /// <summary>An offset in a partition.</summary>
    public TopicPartitionOffset(string topic, Partition partition, Offset offset)
        : this(topic, partition, offset, null) { }

    /// <summary>An offset in a partition, with the leader epoch of the preceding message.</summary>
    public TopicPartitionOffset(string topic, Partition partition, Offset offset, int? leaderEpoch)
    {
        Topic = topic;
        Partition = partition;
        Offset = offset;
        LeaderEpoch = leaderEpoch;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; }

    /// <summary>The offset.</summary>
    public Offset Offset { get; }

    /// <summary>The leader epoch, or null if unknown.</summary>
    public int? LeaderEpoch { get; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(TopicPartitionOffset a, TopicPartitionOffset b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(TopicPartitionOffset a, TopicPartitionOffset b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is TopicPartitionOffset other && other.Partition == Partition && other.Topic == Topic && other.Offset == Offset;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition, Offset);

    /// <summary>Returns a string such as <c>orders [[3]] @5</c>.</summary>
    public override string ToString() => $"{Topic} [{Partition}] @{Offset}";
}
