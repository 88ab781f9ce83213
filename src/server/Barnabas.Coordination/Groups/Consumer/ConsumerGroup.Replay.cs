using System.Collections.Immutable;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

internal sealed partial class ConsumerGroup
{
    public void Replay(ConsumerGroupMetadataValue value)
    {
        var (epoch, hash) = (GroupEpoch, TopicsHash);
        _rollback.Add(() => (GroupEpoch, TopicsHash) = (epoch, hash));
        (GroupEpoch, TopicsHash) = (value.Epoch, value.MetadataHash);
    }

    public void Replay(ConsumerGroupTargetAssignmentMetadataValue? value)
    {
        var (epoch, assignedAtMs) = (TargetEpoch, AssignedAtMs);
        _rollback.Add(() => (TargetEpoch, AssignedAtMs) = (epoch, assignedAtMs));
        (TargetEpoch, AssignedAtMs) = (value?.AssignmentEpoch ?? InitialEpoch, value?.AssignmentTimestamp ?? 0);
    }

    public void Replay(ConsumerGroupMemberMetadataKey key, ConsumerGroupMemberMetadataValue? value)
    {
        var known = _members.TryGetValue(key.MemberId, out var member);
        if (known && member!.InstanceId is { } oldInstance && _staticMembers.TryGetValue(oldInstance, out var holder) && holder == key.MemberId)
            _staticMembers.Remove(oldInstance);
        if (value is null)
        {
            if (known)
                Release(member!);
            _members.Remove(key.MemberId);
            return;
        }

        if (value.InstanceId is { } instance)
            _staticMembers.Put(instance, key.MemberId);
        _members.Put(
            key.MemberId,
            (member ?? new ConsumerGroupMember(key.MemberId)) with
            {
                InstanceId = value.InstanceId,
                RackId = value.RackId,
                ClientId = value.ClientId,
                ClientHost = value.ClientHost,
                SubscribedTopicNames = value.SubscribedTopicNames.ToImmutableSortedSet(StringComparer.Ordinal),
                SubscribedTopicRegex = string.IsNullOrEmpty(value.SubscribedTopicRegex) ? null : value.SubscribedTopicRegex,
                RebalanceTimeoutMs = value.RebalanceTimeoutMs,
                ServerAssignorName = value.ServerAssignor,
                ClassicMemberMetadata = value.ClassicMemberMetadata,
            }
        );
    }

    public void Replay(ConsumerGroupTargetAssignmentMemberKey key, ConsumerGroupTargetAssignmentMemberValue? value)
    {
        if (value is null)
            _targets.Remove(key.MemberId);
        else
            _targets.Put(
                key.MemberId,
                Assignment.Of(value.TopicPartitions.Select(topic => KeyValuePair.Create(topic.TopicId, topic.Partitions.ToImmutableSortedSet())))
            );
    }

    public void Replay(ConsumerGroupCurrentMemberAssignmentKey key, ConsumerGroupCurrentMemberAssignmentValue? value)
    {
        // After compaction, this record may precede the member's metadata record.
        if (!_members.TryGetValue(key.MemberId, out var member) && value is null)
            return;
        member ??= new ConsumerGroupMember(key.MemberId);
        Release(member);
        member = value is null
            ? member with
            {
                MemberEpoch = -1,
                PreviousMemberEpoch = -1,
                State = MemberState.Stable,
                AssignedPartitions = Assignment.Empty,
                PartitionsPendingRevocation = Assignment.Empty,
                AssignmentEpochs = member.AssignmentEpochs.Clear(),
            }
            : member with
            {
                MemberEpoch = value.MemberEpoch,
                PreviousMemberEpoch = value.PreviousMemberEpoch,
                State = Enum.IsDefined((MemberState)value.State) ? (MemberState)value.State : MemberState.Unknown,
                AssignedPartitions = ToAssignment(value.AssignedPartitions),
                PartitionsPendingRevocation = ToAssignment(value.PartitionsPendingRevocation),
                AssignmentEpochs = ToAssignmentEpochs(value),
            };
        _members.Put(key.MemberId, member);
        foreach (var owned in Owned(member))
            _owners.Put(owned, member.MemberId);
    }

    public void Replay(ConsumerGroupRegularExpressionKey key, ConsumerGroupRegularExpressionValue? value)
    {
        if (value is null)
            _patterns.Remove(key.RegularExpression);
        else
            _patterns.Put(
                key.RegularExpression,
                new ResolvedPattern(value.Topics.ToImmutableSortedSet(StringComparer.Ordinal), value.Version, value.Timestamp)
            );
    }

    /// <summary>
    /// Clears the member's ownership of its partitions, skipping partitions that already have a new owner. That can happen during replay, because
    /// compaction may have removed the record in which this member released them.
    /// </summary>
    private void Release(ConsumerGroupMember member)
    {
        foreach (var owned in Owned(member))
            if (_owners.TryGetValue(owned, out var owner) && owner == member.MemberId)
                _owners.Remove(owned);
    }

    private static IEnumerable<(Uuid TopicId, int Partition)> Owned(ConsumerGroupMember member) =>
        member.AssignedPartitions.All.Concat(member.PartitionsPendingRevocation.All);

    /// <summary>Reads the per-partition assignment epochs. Records written before Kafka 4.3 lack them, so the member epoch is the default.</summary>
    private static ImmutableDictionary<(Uuid TopicId, int Partition), int> ToAssignmentEpochs(ConsumerGroupCurrentMemberAssignmentValue value)
    {
        var epochs = ImmutableDictionary.CreateBuilder<(Uuid, int), int>();
        foreach (var topic in value.AssignedPartitions.Concat(value.PartitionsPendingRevocation))
            for (var i = 0; i < topic.Partitions.Count; i++)
                epochs[(topic.TopicId, topic.Partitions[i])] = topic.AssignmentEpochs is { } known && i < known.Count ? known[i] : value.MemberEpoch;
        return epochs.ToImmutable();
    }

    private static Assignment ToAssignment(List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> topics) =>
        Assignment.Of(topics.Select(topic => KeyValuePair.Create(topic.TopicId, topic.Partitions.ToImmutableSortedSet())));
}
