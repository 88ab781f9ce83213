using Barnabas.Protocol;

namespace Barnabas.Broker.Sharing;

/// <summary>A partition in a share session.</summary>
internal readonly record struct SharedPartition(Uuid TopicId, int Index);

/// <summary>The partitions that one member fetches on one connection. Guarded by the session cache's lock.</summary>
internal sealed class ShareSession(string groupId, string memberId, long connectionId)
{
    public const int InitialEpoch = 0;
    public const int FinalEpoch = -1;

    private readonly HashSet<SharedPartition> _partitions = [];

    public string GroupId { get; } = groupId;

    public string MemberId { get; } = memberId;

    public long ConnectionId { get; } = connectionId;

    /// <summary>The expected epoch of the next request.</summary>
    public int Epoch { get; set; } = 1;

    public IReadOnlyCollection<SharedPartition> Partitions => _partitions;

    public void Update(IEnumerable<SharedPartition> added, IEnumerable<SharedPartition> forgotten)
    {
        _partitions.UnionWith(added);
        _partitions.ExceptWith(forgotten);
    }
}
