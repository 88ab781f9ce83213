using System.Collections.Immutable;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer.Assignors;

/// <summary>The default KIP-848 assignor, "uniform". Balances partitions as evenly as the subscriptions allow and minimizes partition movement.</summary>
internal sealed class UniformAssignor : IConsumerGroupPartitionAssignor
{
    public string Name => "uniform";

    public Dictionary<string, Assignment> Assign(IReadOnlyDictionary<string, MemberSubscription> members, Func<Uuid, int> partitionCount)
    {
        var order = members.Keys.Order(StringComparer.Ordinal).ToList();
        var loads = order.ToDictionary(memberId => memberId, _ => new SortedSet<TopicIdPartition>(TopicIdPartitionOrder.Instance));
        var topics = members.Values.SelectMany(member => member.TopicIds).Distinct().ToDictionary(topicId => topicId, partitionCount);

        var free = RetainCurrentAssignments(members, order, loads, topics);
        AssignRemainingPartitions(members, order, loads, free);
        BalanceLoads(members, order, loads);
        return loads.ToDictionary(load => load.Key, load => ToAssignment(load.Value));
    }

    /// <summary>Retains the current assignments that are still valid and returns the unassigned partitions.</summary>
    private static List<TopicIdPartition> RetainCurrentAssignments(
        IReadOnlyDictionary<string, MemberSubscription> members,
        List<string> order,
        Dictionary<string, SortedSet<TopicIdPartition>> loads,
        Dictionary<Uuid, int> topics
    )
    {
        var taken = new HashSet<TopicIdPartition>();
        foreach (var memberId in order)
        foreach (var (topicId, partitions) in members[memberId].Current.Partitions)
        foreach (var partition in partitions)
            if (members[memberId].TopicIds.Contains(topicId) && partition < topics[topicId] && taken.Add(new TopicIdPartition(topicId, partition)))
                loads[memberId].Add(new TopicIdPartition(topicId, partition));
        return
        [
            .. topics
                .OrderBy(topic => topic.Key)
                .SelectMany(topic => Enumerable.Range(0, topic.Value).Select(partition => new TopicIdPartition(topic.Key, partition)))
                .Where(partition => !taken.Contains(partition)),
        ];
    }

    /// <summary>Assigns each unassigned partition to the least loaded subscriber.</summary>
    private static void AssignRemainingPartitions(
        IReadOnlyDictionary<string, MemberSubscription> members,
        List<string> order,
        Dictionary<string, SortedSet<TopicIdPartition>> loads,
        List<TopicIdPartition> free
    )
    {
        var queues = new Dictionary<Uuid, PriorityQueue<string, (int Load, int Place)>>();
        foreach (var partition in free)
        {
            if (!queues.TryGetValue(partition.TopicId, out var queue))
            {
                queues.Add(partition.TopicId, queue = new PriorityQueue<string, (int, int)>());
                for (var place = 0; place < order.Count; place++)
                    if (members[order[place]].TopicIds.Contains(partition.TopicId))
                        queue.Enqueue(order[place], (loads[order[place]].Count, place));
            }

            // A member may have received partitions of another topic since it was queued. If so, requeue it with its current load.
            string lightest;
            while (true)
            {
                queue.TryDequeue(out lightest!, out var queued);
                if (queued.Load == loads[lightest].Count)
                {
                    loads[lightest].Add(partition);
                    queue.Enqueue(lightest, (loads[lightest].Count, queued.Place));
                    break;
                }

                queue.Enqueue(lightest, (loads[lightest].Count, queued.Place));
            }
        }
    }

    /// <summary>
    /// Moves partitions from more loaded to less loaded subscribers until no move improves the balance. Terminates because each move reduces the sum of squared
    /// loads.
    /// </summary>
    private static void BalanceLoads(
        IReadOnlyDictionary<string, MemberSubscription> members,
        List<string> order,
        Dictionary<string, SortedSet<TopicIdPartition>> loads
    )
    {
        var moved = true;
        while (moved)
        {
            moved = false;
            foreach (var heavy in order.OrderByDescending(memberId => loads[memberId].Count).ToList())
            {
                foreach (var light in order.OrderBy(memberId => loads[memberId].Count).TakeWhile(light => loads[heavy].Count - loads[light].Count > 1).ToList())
                {
                    while (loads[heavy].Count - loads[light].Count > 1 && LastSharedPartition(loads[heavy], members[light]) is { } partition)
                    {
                        loads[heavy].Remove(partition);
                        loads[light].Add(partition);
                        moved = true;
                    }
                }
            }
        }
    }

    private static TopicIdPartition? LastSharedPartition(SortedSet<TopicIdPartition> load, MemberSubscription to)
    {
        foreach (var partition in load.Reverse())
            if (to.TopicIds.Contains(partition.TopicId))
                return partition;
        return null;
    }

    private static Assignment ToAssignment(SortedSet<TopicIdPartition> partitions) =>
        Assignment.Of(
            partitions
                .GroupBy(partition => partition.TopicId)
                .Select(topic => KeyValuePair.Create(topic.Key, topic.Select(partition => partition.Partition).ToImmutableSortedSet()))
        );

    private readonly record struct TopicIdPartition(Uuid TopicId, int Partition);

    private sealed class TopicIdPartitionOrder : IComparer<TopicIdPartition>
    {
        public static readonly TopicIdPartitionOrder Instance = new();

        public int Compare(TopicIdPartition x, TopicIdPartition y)
        {
            var topic = x.TopicId.CompareTo(y.TopicId);
            return topic != 0 ? topic : x.Partition.CompareTo(y.Partition);
        }
    }
}
