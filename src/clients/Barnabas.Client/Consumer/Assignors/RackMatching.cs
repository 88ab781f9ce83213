using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Assignors;

/// <summary>
/// Matches member racks to replica racks (KIP-881). Disabled if racks make no difference: no member has a rack, no member's rack has a replica, or every
/// partition has a replica in all of those racks.
/// </summary>
internal sealed class RackMatching
{
    private static readonly HashSet<string> None = [];

    private readonly Dictionary<string, string> _memberRacks = new(StringComparer.Ordinal);
    private readonly IReadOnlyDictionary<TopicPartition, IReadOnlySet<string>> _partitionRacks;
    private readonly Dictionary<string, int> _membersOfRack = new(StringComparer.Ordinal);

    public RackMatching(
        IReadOnlyDictionary<string, int> partitionCounts,
        IReadOnlyDictionary<TopicPartition, IReadOnlySet<string>> partitionRacks,
        IReadOnlyDictionary<string, MemberSubscription> members
    )
    {
        _partitionRacks = partitionRacks;
        foreach (var (member, subscription) in members)
        {
            if (subscription.RackId is not { } rack)
                continue;
            _memberRacks[member] = rack;
            _membersOfRack[rack] = _membersOfRack.GetValueOrDefault(rack) + 1;
        }

        var partitions = partitionCounts.SelectMany(static topic => Enumerable.Range(0, topic.Value).Select(number => new TopicPartition(topic.Key, number)));
        IsInUse = Matters(_memberRacks.Values, partitions.Select(RacksOf));
        if (!IsInUse)
            _memberRacks.Clear();
    }

    public bool IsInUse { get; }

    public static bool Matters(IReadOnlyCollection<string> memberRacks, IEnumerable<IReadOnlySet<string>> partitionRacks)
    {
        if (memberRacks.Count == 0)
            return false;
        var each = partitionRacks.ToList();
        var all = each.SelectMany(static racks => racks).ToHashSet(StringComparer.Ordinal);
        return memberRacks.Any(all.Contains) && !each.TrueForAll(all.SetEquals);
    }

    /// <summary>Whether the member has a rack and the partition has no replica in it.</summary>
    public bool Mismatch(string member, TopicPartition partition) => _memberRacks.TryGetValue(member, out var rack) && !RacksOf(partition).Contains(rack);

    /// <summary>The number of members in the partition's racks. Partitions with the fewest candidates are assigned first.</summary>
    public int MemberCount(TopicPartition partition) => IsInUse ? RacksOf(partition).Sum(rack => _membersOfRack.GetValueOrDefault(rack)) : 0;

    /// <summary>Returns the index of the next member in one of the partition's racks, wrapping around, or -1 if there is no such member.</summary>
    public int NextMember(TopicPartition partition, List<string> members, int first)
    {
        var racks = RacksOf(partition);
        for (var step = 0; step < members.Count; step++)
        {
            var index = (first + step) % members.Count;
            if (_memberRacks.TryGetValue(members[index], out var rack) && racks.Contains(rack))
                return index;
        }

        return -1;
    }

    private IReadOnlySet<string> RacksOf(TopicPartition partition) => _partitionRacks.TryGetValue(partition, out var racks) ? racks : None;
}
