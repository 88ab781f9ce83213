using Barnabas.Protocol;

namespace Barnabas.Client.Metadata;

/// <summary>The metadata of a partition.</summary>
public sealed record PartitionMetadata
{
    /// <summary>The partition's number.</summary>
    public required int Partition { get; init; }

    /// <summary>The partition-level error, or <see cref="ErrorCode.None"/>.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>The leader's node id, -1 if absent.</summary>
    public required int LeaderId { get; init; }

    /// <summary>The leader epoch, or -1 if not reported.</summary>
    public int LeaderEpoch { get; init; } = -1;

    /// <summary>Node ids of all replicas, the preferred leader first.</summary>
    public required IReadOnlyList<int> Replicas { get; init; }

    /// <summary>Node ids of the in-sync replicas.</summary>
    public required IReadOnlyList<int> InSyncReplicas { get; init; }

    /// <summary>Node ids of the replicas that are offline.</summary>
    public IReadOnlyList<int> OfflineReplicas { get; init; } = [];
}
