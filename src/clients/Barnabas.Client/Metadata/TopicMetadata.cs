using Barnabas.Protocol;

namespace Barnabas.Client.Metadata;

/// <summary>The metadata of a topic. Immutable.</summary>
public sealed record TopicMetadata
{
    /// <summary>The topic's name.</summary>
    public required string Name { get; init; }

    /// <summary>The topic id, or <see cref="Uuid.Zero"/> if the broker does not support topic ids.</summary>
    public required Uuid TopicId { get; init; }

    /// <summary>The topic-level error, or <see cref="ErrorCode.None"/>.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>Whether this is an internal topic, like <c>__consumer_offsets</c>.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The partitions, sorted by index.</summary>
    public required IReadOnlyList<PartitionMetadata> Partitions { get; init; }

    /// <summary>A bit field of authorized operations, or int.MinValue if not requested.</summary>
    public int AuthorizedOperations { get; init; } = int.MinValue;

    /// <summary>Finds a partition by number.</summary>
    public PartitionMetadata? Find(int partition)
    {
        if ((uint)partition < (uint)Partitions.Count && Partitions[partition].Partition == partition)
            return Partitions[partition];
        foreach (var candidate in Partitions)
        {
            if (candidate.Partition == partition)
                return candidate;
        }

        return null;
    }
}
