namespace Barnabas.Protocol;

/// <summary>A topic partition with its topic id, which distinguishes topics that had the same name.</summary>
/// <param name="TopicId">The topic's id.</param>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's number, from 0.</param>
public readonly record struct TopicIdPartition(Uuid TopicId, string Topic, int Partition)
{
    /// <summary>The topic partition without the id.</summary>
    public TopicPartition TopicPartition => new(Topic, Partition);

    /// <inheritdoc/>
    public override string ToString() => $"{TopicId}:{Topic}-{Partition}";
}
