namespace Confluent.Kafka;

/// <summary>A topic, partition, offset and error.</summary>
public class TopicPartitionOffsetError
{
    /// <summary>Creates an instance from a partition, an offset and an error.</summary>
    public TopicPartitionOffsetError(TopicPartition tp, Offset offset, Error error, int? leaderEpoch = null)
        : this(tp.Topic, tp.Partition, offset, error, leaderEpoch) { }

    /// <summary>Creates an instance from a partition, an offset and an error.</summary>
    public TopicPartitionOffsetError(TopicPartitionOffset tpo, Error error)
        : this(tpo.Topic, tpo.Partition, tpo.Offset, error, tpo.LeaderEpoch) { }

    /// <summary>Creates an instance from a partition, an offset and an error.</summary>
    public TopicPartitionOffsetError(string topic, Partition partition, Offset offset, Error error, int? leaderEpoch = null)
    {
        Topic = topic;
        Partition = partition;
        Offset = offset;
        Error = error;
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

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Topic, partition and offset.</summary>
    public TopicPartitionOffset TopicPartitionOffset => new(Topic, Partition, Offset, LeaderEpoch);

    /// <summary>Converts a successful result to its topic, partition and offset.</summary>
    /// <exception cref="InvalidCastException">The result has an error.</exception>
    public static explicit operator TopicPartitionOffset(TopicPartitionOffsetError tpoe) =>
        tpoe.Error.IsError
            ? throw new InvalidCastException($"Cannot convert a result that has an error to TopicPartitionOffset: {tpoe.Error}")
            : tpoe.TopicPartitionOffset;

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(TopicPartitionOffsetError a, TopicPartitionOffsetError b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(TopicPartitionOffsetError a, TopicPartitionOffsetError b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is TopicPartitionOffsetError other && other.Partition == Partition && other.Topic == Topic && other.Offset == Offset && other.Error == Error;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition, Offset, Error);

    /// <summary>Returns a string such as <c>orders [[3]] @5: Success</c>.</summary>
    public override string ToString() => $"{Topic} [{Partition}] @{Offset}: {Error}";
}
