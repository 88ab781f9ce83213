namespace Confluent.Kafka;

/// <summary>A partition of a topic.</summary>
public class TopicPartition : IComparable
{
    /// <summary>A partition of a topic.</summary>
    public TopicPartition(string topic, Partition partition)
    {
        Topic = topic;
        Partition = partition;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(TopicPartition a, TopicPartition b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(TopicPartition a, TopicPartition b) => !(a == b);

    /// <summary>Orders by topic, then by partition.</summary>
    /// <exception cref="ArgumentException">The argument is not a <see cref="TopicPartition"/>.</exception>
    public int CompareTo(object obj)
    {
        if (obj is null)
            return 1;
        var other = obj as TopicPartition ?? throw new ArgumentException($"{obj.GetType()} is not a TopicPartition.", nameof(obj));
        var byTopic = string.CompareOrdinal(Topic, other.Topic);
        return Math.Sign(byTopic == 0 ? Partition.Value.CompareTo(other.Partition.Value) : byTopic);
    }

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is TopicPartition other && other.Partition == Partition && other.Topic == Topic;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Partition);

    /// <summary>Returns a string such as <c>orders [[3]]</c>.</summary>
    public override string ToString() => $"{Topic} [{Partition}]";
}
