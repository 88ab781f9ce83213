using System.Numerics;
using System.Runtime.InteropServices;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Indexes partitions by the brokers that they refer to: as a replica, leader, ISR member or ELR member. Partitions without a leader are also indexed under
/// <see cref="PartitionRegistration.NoLeader"/>. Accessed only on the controller thread.
/// </summary>
internal sealed class PartitionsByBroker
{
    private const int BlockSize = 64;

    // One bit per partition, in blocks of consecutive partitions of a topic.
    private readonly Dictionary<int, Dictionary<(Uuid TopicId, int Block), ulong>> _brokers = [];

    internal IEnumerable<(TopicImage Topic, int Index, PartitionRegistration Partition)> Find(int brokerId, TopicsImage topics)
    {
        if (!_brokers.TryGetValue(brokerId, out var blocks))
            yield break;
        foreach (var ((topicId, block), bits) in blocks)
        {
            var topic = topics.Find(topicId)!;
            for (var rest = bits; rest != 0; rest &= rest - 1)
            {
                var index = block * BlockSize + BitOperations.TrailingZeroCount(rest);
                yield return (topic, index, topic.Partition(index)!);
            }
        }
    }

    /// <summary>Applies the change of one topic. Null means that the topic does not exist.</summary>
    internal void Update(Uuid topicId, TopicImage? before, TopicImage? after)
    {
        if (ReferenceEquals(before, after))
            return;
        for (var index = 0; index < Math.Max(before?.IndexLimit ?? 0, after?.IndexLimit ?? 0); index++)
        {
            var (old, current) = (before?.Partition(index), after?.Partition(index));
            if (ReferenceEquals(old, current))
                continue;
            Mark(topicId, index, old, except: current, isMember: false);
            Mark(topicId, index, current, except: old, isMember: true);
        }
    }

    private static bool RefersTo(PartitionRegistration partition, int brokerId) =>
        partition.Replicas.Contains(brokerId) || partition.Leader == brokerId || partition.Isr.Contains(brokerId) || partition.Elr.Contains(brokerId);

    private void Mark(Uuid topicId, int index, PartitionRegistration? partition, PartitionRegistration? except, bool isMember)
    {
        if (partition is null)
            return;
        MarkAll(partition.Replicas);
        MarkAll([partition.Leader]);
        MarkAll(partition.Isr);
        MarkAll(partition.Elr);

        void MarkAll(ReadOnlySpan<int> brokerIds)
        {
            foreach (var brokerId in brokerIds)
            {
                if (except is null || !RefersTo(except, brokerId))
                    Mark(brokerId, topicId, index, isMember);
            }
        }
    }

    private void Mark(int brokerId, Uuid topicId, int index, bool isMember)
    {
        var blocks = CollectionsMarshal.GetValueRefOrAddDefault(_brokers, brokerId, out _) ??= [];
        var (key, bit) = ((topicId, index / BlockSize), 1UL << (index % BlockSize));
        ref var bits = ref CollectionsMarshal.GetValueRefOrAddDefault(blocks, key, out _);
        bits = isMember ? bits | bit : bits & ~bit;
        if (bits == 0)
            blocks.Remove(key);
        if (blocks.Count == 0)
            _brokers.Remove(brokerId);
    }
}
