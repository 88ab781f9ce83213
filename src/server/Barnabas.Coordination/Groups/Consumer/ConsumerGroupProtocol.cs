using System.Collections.Immutable;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>
/// Implements the KIP-848 protocol: membership, epochs, target assignment and reconciliation. Operations return records, and groups change when those are
/// replayed. Accessed only on the shard's thread.
/// </summary>
internal sealed partial class ConsumerGroupProtocol(
    CoordinatorShardContext context,
    GroupRegistry groups,
    GroupCoordinatorConfig coordinator,
    Classic.ClassicGroupProtocol classic,
    Func<IGroupTopics> topics
)
{
    private readonly ConsumerGroupConfig config = coordinator.Consumer;

    /// <summary>Handles a ConsumerGroupHeartbeat request.</summary>
    /// <exception cref="KafkaException">The request fails.</exception>
    public CoordinatorResult<ConsumerGroupHeartbeatResponse> Heartbeat(GroupRequestContext request, ConsumerGroupHeartbeatRequest heartbeat)
    {
        ConsumerGroupHeartbeatValidator.Validate(heartbeat, request.ApiVersion, config);
        return heartbeat.MemberEpoch is ConsumerGroupHeartbeatValidator.LeaveEpoch or ConsumerGroupHeartbeatValidator.LeaveStaticEpoch
            ? Leave(heartbeat)
            : HandleMemberHeartbeat(request, heartbeat);
    }

    private CoordinatorResult<ConsumerGroupHeartbeatResponse> HandleMemberHeartbeat(GroupRequestContext request, ConsumerGroupHeartbeatRequest heartbeat)
    {
        var joins = heartbeat.MemberEpoch == 0;
        var (group, replaced) = Find(heartbeat.GroupId, joins);
        var seen = topics();
        var change = new ConsumerGroupChange(group, seen, config, context.NowMs);
        var known = FindMember(group, heartbeat, change);
        var member = Update(known, request, heartbeat);
        if (known.IsNew || !SameMetadata(known, member))
            change.PutMember(member);

        TrackAccess(group, member, request.TopicAccess);
        MaybeBumpGroupEpoch(group, change, seen, SubscriptionRaisesEpoch(group, known, member));
        AssignWhenDue(group, change);
        var owned = heartbeat.TopicPartitions is { } partitions
            ? Assignment.Of(partitions.Select(topic => KeyValuePair.Create(topic.TopicId, topic.Partitions.ToImmutableSortedSet())))
            : null;
        var next = Reconcile(group, change, member, owned);
        if (!ReferenceEquals(next, member))
            change.PutCurrent(next);

        if (!group.Members.ContainsKey(member.MemberId))
            CancelSessionOnRollback(group.GroupId, member.MemberId);
        ScheduleSession(group.GroupId, member);
        ScheduleRevocation(group.GroupId, next);
        // Send the assignment on join, in response to a full request (sent after an error), and when it changes.
        var isFullRequest =
            heartbeat is { RebalanceTimeoutMs: not -1, TopicPartitions: not null }
            && (heartbeat.SubscribedTopicNames is not null || heartbeat.SubscribedTopicRegex is not null);
        var response = new ConsumerGroupHeartbeatResponse
        {
            MemberId = next.MemberId,
            MemberEpoch = next.MemberEpoch,
            HeartbeatIntervalMs = Setting(group.GroupId, "consumer.heartbeat.interval.ms", config.HeartbeatIntervalMs),
            Assignment = joins || isFullRequest || !next.AssignedPartitions.Equals(member.AssignedPartitions) ? ToResponse(next.AssignedPartitions) : null,
        };
        return new CoordinatorResult<ConsumerGroupHeartbeatResponse>([.. replaced, .. change.Records], response)
        {
            CheckGrowth = groups.CreateGrowthCheck(group.GroupId, change.Records),
        };
    }

    /// <summary>Records which topics a pattern subscriber may describe. A change causes the patterns to be resolved again.</summary>
    private static void TrackAccess(ConsumerGroup group, ConsumerGroupMember member, ITopicAccess? access)
    {
        if (access is null || member.SubscribedTopicRegex is null || access.Equals(group.SubscriberAccess.GetValueOrDefault(member.MemberId)))
            return;
        group.SubscriberAccess[member.MemberId] = access;
        group.RequestMetadataRefresh();
    }

    /// <summary>Bumps the group epoch if the subscriptions or the subscribed topics have changed.</summary>
    private static void MaybeBumpGroupEpoch(ConsumerGroup group, ConsumerGroupChange change, IGroupTopics seen, bool subscriptionChanged)
    {
        if (subscriptionChanged || change.HasMemberChanges || group.CheckedVersion != seen.Version)
        {
            var patternsChanged = change.ResolvePatterns();
            var hash = change.HashTopics();
            if (subscriptionChanged || patternsChanged || hash != group.TopicsHash)
                change.BumpEpoch(hash);
            group.MarkChecked(seen.Version);
        }
    }

    /// <summary>Computes the target assignment for a new group epoch once the assignment interval has elapsed.</summary>
    private void AssignWhenDue(ConsumerGroup group, ConsumerGroupChange change)
    {
        // The interval batches members that join together, so that partitions move only once.
        if (
            change.GroupEpoch > change.TargetEpoch
            && Group.IsAssignmentDue(group.AssignedAtMs, Setting(group.GroupId, "consumer.assignment.interval.ms", config.AssignmentIntervalMs), context.NowMs)
        )
            change.Assign();
    }

    /// <summary>Whether a subscription change requires an epoch bump. A new pattern causes a bump only once it resolves to topics.</summary>
    private static bool SubscriptionRaisesEpoch(ConsumerGroup group, ConsumerGroupMember known, ConsumerGroupMember member) =>
        !known.SubscribedTopicNames.SetEquals(member.SubscribedTopicNames)
        || known.ServerAssignorName != member.ServerAssignorName
        || (known.IsNew && member.SubscribedTopicRegex is null)
        || (
            known.SubscribedTopicRegex != member.SubscribedTopicRegex
            && (member.SubscribedTopicRegex is null || group.Patterns.ContainsKey(member.SubscribedTopicRegex))
        );

    private static ConsumerGroupMember Reconcile(ConsumerGroup group, ConsumerGroupChange change, ConsumerGroupMember member, Assignment? owned) =>
        new CurrentAssignmentBuilder(change.TargetEpoch, change.TargetOf(member.MemberId), change.TopicIdsOf(member), group.EpochOfOwner, owned).Build(member);

    /// <summary>
    /// Gets or creates a group. A new group enters the registry on replay. An existing classic group is deleted if it is empty and upgraded otherwise.
    /// </summary>
    private (ConsumerGroup Group, IReadOnlyList<CoordinatorRecord> Replaced) Find(string groupId, bool create)
    {
        if (groups.TryGet(groupId, out var found))
        {
            if (found is ConsumerGroup group)
                return (group, []);
            if (!create || found is not Classic.ClassicGroup classicGroup)
                throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a consumer group.");
            if (!found.IsEmpty)
                return Upgrade(classicGroup);

            var tombstones = new List<CoordinatorRecord>();
            found.AddTombstones(tombstones);
            return (new ConsumerGroup(groupId, context.Rollback), tombstones);
        }

        return create
            ? (new ConsumerGroup(groupId, context.Rollback), [])
            : throw new KafkaException(ErrorCode.GroupIdNotFound, $"Consumer group {groupId} not found.");
    }

    private static ConsumerGroupMember Update(ConsumerGroupMember member, GroupRequestContext request, ConsumerGroupHeartbeatRequest heartbeat) =>
        member with
        {
            InstanceId = heartbeat.InstanceId ?? member.InstanceId,
            RackId = heartbeat.RackId ?? member.RackId,
            RebalanceTimeoutMs = heartbeat.RebalanceTimeoutMs != -1 ? heartbeat.RebalanceTimeoutMs : member.RebalanceTimeoutMs,
            ServerAssignorName = heartbeat.ServerAssignor ?? member.ServerAssignorName,
            SubscribedTopicNames = heartbeat.SubscribedTopicNames?.ToImmutableSortedSet(StringComparer.Ordinal) ?? member.SubscribedTopicNames,
            // An empty pattern clears the regex subscription; null leaves it unchanged.
            SubscribedTopicRegex = heartbeat.SubscribedTopicRegex is { } pattern ? (pattern.Length == 0 ? null : pattern) : member.SubscribedTopicRegex,
            ClientId = request.ClientId,
            ClientHost = request.ClientHost,
            ClassicMemberMetadata = null,
        };

    private static bool SameMetadata(ConsumerGroupMember a, ConsumerGroupMember b) =>
        a.SubscribedTopicNames.SetEquals(b.SubscribedTopicNames)
        && a.SubscribedTopicRegex == b.SubscribedTopicRegex
        && a.ServerAssignorName == b.ServerAssignorName
        && a.InstanceId == b.InstanceId
        && a.RackId == b.RackId
        && a.RebalanceTimeoutMs == b.RebalanceTimeoutMs
        && a.ClientId == b.ClientId
        && a.ClientHost == b.ClientHost
        && ClassicMembers.Same(a.ClassicMemberMetadata, b.ClassicMemberMetadata);

    private static ConsumerGroupHeartbeatResponse.AssignmentData ToResponse(Assignment assignment) =>
        new()
        {
            TopicPartitions =
            [
                .. assignment
                    .Partitions.OrderBy(topic => topic.Key)
                    .Select(topic => new ConsumerGroupHeartbeatResponse.TopicPartitions { TopicId = topic.Key, Partitions = [.. topic.Value] }),
            ],
        };

    /// <summary>Returns the group-level setting, or the broker default.</summary>
    private int Setting(string groupId, string key, int fallback) =>
        topics().GroupConfig(groupId, key) is { } value && int.TryParse(value, out var number) ? number : fallback;
}
