namespace Confluent.Kafka;

/// <summary>A topic, partition and error.</summary>
public class TopicPartitionError
{
    /// <summary>A topic, partition and error.</summary>
    public TopicPartitionError(TopicPartition tp, Error error)
        : this(tp.Topic, tp.Partition, error) { }

    /// <summary>A topic, partition and error.</summary>
    public TopicPartitionError(string topic, Partition partition, Error error)
    {
        Topic = topic;
        Partition = partition;
        Error = error;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }

    /// <summary>Topic and partition.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(TopicPartitionError a, TopicPartitionError b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(TopicPartitionError a, TopicPartitionError b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is TopicPartitionError other && other.Partition == Partition && other.Topic == Topic && other.Error == Error;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition, Error);

    /// <summary>Returns a string such as <c>orders [[3]]: Success</c>.</summary>
    public override string ToString() => $"{Topic} [{Partition}]: {Error}";
}
