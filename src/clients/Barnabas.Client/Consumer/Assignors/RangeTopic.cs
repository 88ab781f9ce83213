using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Assignors;

/// <summary>The range assignment state of one topic: subscribers, unassigned partitions and remaining quotas.</summary>
internal sealed class RangeTopic
{
    private readonly string _topic;
    private readonly Dictionary<string, string?> _rackOf;
    private readonly Dictionary<string, List<TopicPartition>> _assignments;
    private readonly Dictionary<string, int> _given;
    private readonly IReadOnlySet<string>[] _racks;
    private readonly List<int> _unassigned;
    private readonly int _share;
    private int _largerSharesLeft;

    public RangeTopic(
        string topic,
        int partitionCount,
        IReadOnlyDictionary<TopicPartition, IReadOnlySet<string>> partitionRacks,
        IReadOnlyDictionary<string, MemberSubscription> members,
        List<string> readers,
        Dictionary<string, List<TopicPartition>> assignments
    )
    {
        _topic = topic;
        Subscribers = readers;
        _assignments = assignments;
        _rackOf = readers.ToDictionary(reader => reader, reader => members[reader].RackId);
        _given = readers.ToDictionary(reader => reader, _ => 0);
        _unassigned = [.. Enumerable.Range(0, partitionCount)];
        _share = readers.Count == 0 ? 0 : partitionCount / readers.Count;
        _largerSharesLeft = readers.Count == 0 ? 0 : partitionCount % readers.Count;
        var racks = _rackOf.Values.OfType<string>().ToHashSet(StringComparer.Ordinal);
        _racks =
            racks.Count == 0
                ? []
                :
                [
                    .. _unassigned.Select(number =>
                        partitionRacks.TryGetValue(new TopicPartition(topic, number), out var found) ? found : new HashSet<string>()
                    ),
                ];
        NeedsRackMatching = RackMatching.Matters(racks, _racks);
    }

    /// <summary>The subscribers, in assignment order.</summary>
    public List<string> Subscribers { get; }

    public bool NeedsRackMatching { get; }

    /// <summary>The number of partitions with racks to match; zero if no subscriber has a rack.</summary>
    public int RackedPartitionCount => _racks.Length;

    /// <summary>The number of additional partitions that a subscriber can be assigned.</summary>
    public int RemainingQuota(string reader) => Math.Max(0, _share + (_largerSharesLeft > 0 ? 1 : 0) - _given[reader]);

    /// <summary>Whether the subscriber has no rack, or the partition has a replica in its rack.</summary>
    public bool Matches(string reader, int number) => _rackOf[reader] is not { } rack || (number < _racks.Length && _racks[number].Contains(rack));

    public void AssignRanges(bool withinRacks)
    {
        foreach (var reader in Subscribers)
        {
            var numbers = _unassigned.Where(number => !withinRacks || Matches(reader, number)).Take(RemainingQuota(reader)).ToList();
            if (numbers.Count > 0)
                AssignPartitions(reader, numbers);
        }
    }

    /// <summary>Assigns one partition to a subscriber.</summary>
    public void Assign(string reader, int number) => AssignPartitions(reader, [number]);

    private void AssignPartitions(string reader, List<int> numbers)
    {
        foreach (var number in numbers)
        {
            _unassigned.Remove(number);
            _assignments[reader].Add(new TopicPartition(_topic, number));
        }

        if ((_given[reader] += numbers.Count) > _share)
            _largerSharesLeft--;
    }
}
