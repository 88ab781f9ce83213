using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

/// <content>Online migration between the classic and consumer protocols (KIP-848).</content>
internal sealed partial class ConsumerGroupProtocol
{
    /// <summary>
    /// Converts a classic group to a KIP-848 group. The registry is not updated until the returned records are replayed. Members keep their partitions, and
    /// those waiting in a rebalance must rejoin.
    /// </summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND: the group cannot be upgraded.</exception>
    private (ConsumerGroup Group, IReadOnlyList<CoordinatorRecord> Records) Upgrade(ClassicGroup from)
    {
        CheckUpgrade(from);
        var seen = topics();
        var group = new ConsumerGroup(from.GroupId, new RollbackLog { IsRecording = false });
        var records = new List<CoordinatorRecord>();
        from.AddTombstones(records);
        var members = from.Members.Select(member => Upgrade(from, member, seen)).ToList();
        records.AddRange(members.Select(member => ConsumerGroupRecords.Member(group.GroupId, member)));
        records.Add(ConsumerGroupRecords.Group(group.GroupId, from.GenerationId, 0));
        records.AddRange(members.Select(member => ConsumerGroupRecords.Target(group.GroupId, member.MemberId, member.AssignedPartitions)));
        // Timestamp 0 lets the next assignment be computed immediately.
        records.Add(ConsumerGroupRecords.TargetEpoch(group.GroupId, from.GenerationId, 0));
        records.AddRange(members.Select(member => ConsumerGroupRecords.Current(group.GroupId, member)));
        foreach (var record in records)
            ChangeOf(record)?.Apply(group);
        classic.PrepareForUpgrade(from);
        foreach (var member in members)
            ScheduleSession(group.GroupId, member);
        context.Logger.GroupUpgraded(group.GroupId, members.Count);
        return (group, records);
    }

    private void CheckUpgrade(ClassicGroup group)
    {
        var reason =
            !config.MigrationPolicy.HasFlag(ConsumerGroupMigrationPolicy.Upgrade) ? "online upgrade is disabled"
            : !group.UsesConsumerProtocol ? "the group does not use the consumer embedded protocol"
            : group.MemberCount > config.MaxSize ? "the group size exceeds the consumer group maximum size"
            : null;
        if (reason is not null)
            throw new KafkaException(ErrorCode.GroupIdNotFound, $"Cannot upgrade classic group {group.GroupId} to consumer group because {reason}.");
    }

    private static ConsumerGroupMember Upgrade(ClassicGroup group, ClassicGroupMember member, IGroupTopics seen)
    {
        try
        {
            var assignment = ClassicMembers.ReadAssignment(member.Assignment);
            if (assignment.UserData is { IsEmpty: false })
            {
                throw new KafkaException(
                    ErrorCode.GroupIdNotFound,
                    $"Cannot upgrade classic group {group.GroupId} to consumer group because an unsupported custom assignor is in use. "
                        + "Please refer to the documentation or switch to a default assignor before re-attempting the upgrade."
                );
            }

            // If no protocol is selected yet, use the member's preferred one.
            var subscription = ClassicMembers.ReadSubscription(
                member.Protocols.MetadataOf(group.ProtocolName) ?? member.MetadataOf(member.Protocols.Names.First())
            );
            return new ConsumerGroupMember(member.MemberId)
            {
                MemberEpoch = group.GenerationId,
                PreviousMemberEpoch = group.GenerationId,
                InstanceId = member.GroupInstanceId,
                RackId = subscription.RackId,
                RebalanceTimeoutMs = member.RebalanceTimeoutMs,
                ClientId = member.ClientId,
                ClientHost = member.ClientHost,
                SubscribedTopicNames = subscription.Topics.ToImmutableSortedSet(StringComparer.Ordinal),
                ClassicMemberMetadata = new()
                {
                    SessionTimeoutMs = member.SessionTimeoutMs,
                    SupportedProtocols =
                    [
                        .. member.Protocols.Names.Select(name => new ConsumerGroupMemberMetadataValue.ClassicProtocol
                        {
                            Name = name,
                            Metadata = member.MetadataOf(name),
                        }),
                    ],
                },
            }.WithAssignment(
                ClassicMembers.ToAssignment(assignment.AssignedPartitions.Select(topic => (topic.Topic, topic.Partitions)), seen),
                Assignment.Empty,
                group.GenerationId
            );
        }
        catch (MalformedMessageException e)
        {
            throw new KafkaException(
                ErrorCode.GroupIdNotFound,
                $"Cannot upgrade classic group {group.GroupId} to consumer group because the embedded consumer protocol is malformed.",
                e
            );
        }
    }

    /// <summary>Whether the group can be downgraded after the given members leave or are replaced.</summary>
    private bool CanDowngrade(ConsumerGroup group, IReadOnlyCollection<string> leaving, bool replacing = false)
    {
        var left = replacing ? group.Members.Count : group.Members.Count - leaving.Count;
        if (left <= 0 || !group.UsesClassicProtocolExcept(leaving))
            return false;
        if (config.MigrationPolicy.HasFlag(ConsumerGroupMigrationPolicy.Downgrade) && left <= coordinator.MaxGroupSize)
            return true;

        context.Logger.GroupStaysConsumer(group.GroupId);
        return false;
    }

    /// <summary>
    /// Converts the group to a classic group, without the leaving members and with the replacement member, if any. The registry is updated immediately and
    /// rolled back if the write fails.
    /// </summary>
    private CoordinatorResult Downgrade(ConsumerGroup from, IReadOnlyCollection<string> leaving, string? rebalanceReason, ConsumerGroupMember? joining = null)
    {
        var records = new List<CoordinatorRecord>();
        from.AddTombstones(records);
        var seen = topics();
        var group = new ClassicGroup(context, from.GroupId);
        group.Restore(from.GroupEpoch, ClassicGroup.ConsumerProtocolType, null, null, context.NowMs, hasMembers: true);
        var assignments = new Dictionary<string, byte[]>();
        var remaining = from.Members.Values.Where(member => !leaving.Contains(member.MemberId));
        foreach (var member in remaining.OrderBy(member => member.MemberId, StringComparer.Ordinal))
            Add(member, from.TargetOf(member.MemberId));
        if (joining is not null)
            Add(joining, from.TargetOf(leaving.First()));
        group.ChooseProtocol();
        records.Add(GroupRecords.GroupMetadata(group, assignments));
        foreach (var memberId in leaving.Concat(from.Members.Keys))
            CancelTimers(from.GroupId, memberId);
        context.Logger.GroupDowngraded(group.GroupId, group.MemberCount);
        classic.AddDowngradedGroup(group, rebalanceReason);
        return new CoordinatorResult(records) { ReplayRecords = false };

        void Add(ConsumerGroupMember member, Assignment target)
        {
            var metadata = member.ClassicMemberMetadata!;
            var assignment = ClassicMembers.Write(target, seen, metadata.SupportedProtocols[0].Metadata);
            assignments[member.MemberId] = assignment;
            group.Add(
                new ClassicGroupMember(
                    member.MemberId,
                    member.InstanceId,
                    member.ClientId,
                    member.ClientHost,
                    member.RebalanceTimeoutMs,
                    metadata.SessionTimeoutMs,
                    ClassicGroup.ConsumerProtocolType,
                    MemberProtocols.From(metadata),
                    assignment
                ),
                null
            );
        }
    }
}
