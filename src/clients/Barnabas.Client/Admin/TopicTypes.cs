using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Client.Admin;

/// <summary>A topic to create.</summary>
public sealed record NewTopic
{
    /// <summary>The topic name.</summary>
    public required string Name { get; init; }

    /// <summary>The partition count, or -1 for the cluster default. Ignored if <see cref="Assignments"/> is set.</summary>
    public int PartitionCount { get; init; } = -1;

    /// <summary>The replication factor, or -1 for the cluster default. Ignored if <see cref="Assignments"/> is set.</summary>
    public short ReplicationFactor { get; init; } = -1;

    /// <summary>A manual replica assignment (broker ids by partition). Replaces the partition count and replication factor.</summary>
    public IReadOnlyDictionary<int, IReadOnlyList<int>>? Assignments { get; init; }

    /// <summary>Topic-level config overrides.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();
}

/// <summary>A topic that was created (or would be, when only validated).</summary>
/// <param name="TopicId">The topic id, or zero if the broker is older than 2.8.</param>
/// <param name="PartitionCount">The partition count, or -1 if not reported.</param>
/// <param name="ReplicationFactor">The replication factor, or -1 if not reported.</param>
/// <param name="Configs">The topic's configuration, or null if it was not reported or the caller is not authorized to see it.</param>
public sealed record CreatedTopic(Uuid TopicId, int PartitionCount, short ReplicationFactor, IReadOnlyList<ConfigEntry>? Configs);

/// <summary>An entry in the result of listing topics.</summary>
public sealed record TopicListing(string Name, Uuid TopicId, bool IsInternal);

/// <summary>A topic with its partitions.</summary>
public sealed record TopicDescription
{
    /// <summary>The topic name.</summary>
    public required string Name { get; init; }

    /// <summary>The topic id.</summary>
    public required Uuid TopicId { get; init; }

    /// <summary>Whether this is an internal topic.</summary>
    public required bool IsInternal { get; init; }

    /// <summary>The partitions, sorted by index.</summary>
    public required IReadOnlyList<PartitionDescription> Partitions { get; init; }

    /// <summary>A bit field of authorized operations, or int.MinValue if not requested.</summary>
    public int AuthorizedOperations { get; init; } = int.MinValue;
}

/// <summary>One partition of a <see cref="TopicDescription"/>.</summary>
/// <param name="Partition">The partition index.</param>
/// <param name="Leader">The leader, null if absent.</param>
/// <param name="Replicas">All replicas, the preferred leader first.</param>
/// <param name="InSyncReplicas">The in-sync replicas.</param>
/// <param name="EligibleLeaderReplicas">The eligible leader replicas (KIP-966), or null if not reported.</param>
/// <param name="LastKnownEligibleLeaderReplicas">The last known eligible leader replicas (KIP-966), or null if not reported.</param>
/// <param name="LeaderEpoch">The leader epoch, or -1 if not reported.</param>
public sealed record PartitionDescription(
    int Partition,
    Node? Leader,
    IReadOnlyList<Node> Replicas,
    IReadOnlyList<Node> InSyncReplicas,
    IReadOnlyList<Node>? EligibleLeaderReplicas,
    IReadOnlyList<Node>? LastKnownEligibleLeaderReplicas,
    int LeaderEpoch
);

/// <summary>A request to increase a topic's partition count.</summary>
/// <param name="TotalCount">The new total, including existing partitions.</param>
/// <param name="NewAssignments">Node ids of the replicas of each new partition; null lets the controller choose.</param>
public sealed record NewPartitions(int TotalCount, IReadOnlyList<IReadOnlyList<int>>? NewAssignments = null);

internal static class PartitionDescriptions
{
    public static Node NodeOf(IReadOnlyDictionary<int, Node> nodes, int id) => nodes.TryGetValue(id, out var node) ? node : new Node(id, "", -1);

    public static IReadOnlyList<Node> NodesOf(IReadOnlyDictionary<int, Node> nodes, IReadOnlyList<int> ids) => [.. ids.Select(id => NodeOf(nodes, id))];

    public static PartitionDescription Of(PartitionMetadata partition, IReadOnlyDictionary<int, Node> nodes) =>
        new(
            partition.Partition,
            partition.LeaderId < 0 ? null : NodeOf(nodes, partition.LeaderId),
            NodesOf(nodes, partition.Replicas),
            NodesOf(nodes, partition.InSyncReplicas),
            null,
            null,
            partition.LeaderEpoch
        );
}
