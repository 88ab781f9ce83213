namespace Barnabas.Protocol;

/// <summary>A partition of a topic; written <c>topic-partition</c>, as its directory is named.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number, from 0.</param>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <inheritdoc/>
    public override int GetHashCode() => NameComparer.Instance.GetHashCode(Topic) ^ Partition;

    /// <inheritdoc/>
    public override string ToString() => $"{Topic}-{Partition}";
}
