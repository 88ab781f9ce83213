using Barnabas.Client.Metadata;

namespace Barnabas.Client.Producer;

/// <summary>Chooses the partition for records that do not specify one. Implementations must be thread-safe.</summary>
public interface IPartitioner
{
    /// <summary>Returns the partition index.</summary>
    /// <param name="topic">The topic and its partitions.</param>
    /// <param name="hasKey">Whether the record has a key.</param>
    /// <param name="key">The serialized key.</param>
    /// <param name="value">The serialized value, or empty if the value is null.</param>
    int Partition(TopicMetadata topic, bool hasKey, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);
}
