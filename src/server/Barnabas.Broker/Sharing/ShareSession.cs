using Barnabas.Protocol;

namespace Barnabas.Broker.Sharing;

/// <summary>A partition in a share session.</summary>
internal readonly record struct SharedPartition(Uuid TopicId, int Index);

/// <summary>The partitions that one member fetches on one connection. Guarded by the session cache's lock.</summary>
internal sealed class ShareSession(string groupId, string memberId, long connectionId)
{
    public const int InitialEpoch = 0;
    public const int FinalEpoch = -1;

    // Includes the result that every fetch builds for the partition.
    private const int BytesPerPartition = 512;

    private readonly HashSet<SharedPartition> _partitions = [];

    public string GroupId { get; } = groupId;

    public string MemberId { get; } = memberId;

    public long ConnectionId { get; } = connectionId;

    /// <summary>The expected epoch of the next request.</summary>
    public int Epoch { get; set; } = 1;

    public IReadOnlyCollection<SharedPartition> Partitions => _partitions;

    /// <summary>The estimated memory of the session.</summary>
    public long Bytes => ((1L + _partitions.Count) * BytesPerPartition) + (2L * GroupId.Length);

    /// <summary>The memory that the session would need for more partitions.</summary>
    public long BytesToAdd(IReadOnlyList<SharedPartition> added) => (long)added.Count(partition => !_partitions.Contains(partition)) * BytesPerPartition;

    public void Update(IEnumerable<SharedPartition> added, IEnumerable<SharedPartition> forgotten)
    {
        _partitions.UnionWith(added);
        _partitions.ExceptWith(forgotten);
    }
}
