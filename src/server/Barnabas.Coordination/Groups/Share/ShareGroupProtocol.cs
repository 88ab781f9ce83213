using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>
/// Implements the share group protocol: membership, epochs, share partition initialization and assignment. Operations return records, and groups change when
/// those are replayed. Accessed only on the shard's thread.
/// </summary>
internal sealed partial class ShareGroupProtocol(CoordinatorShardContext context, GroupRegistry groups, ShareGroupConfig config, Func<IGroupTopics> topics)
{
    private const int LeaveEpoch = -1;

    /// <summary>Handles a ShareGroupHeartbeat request. The result includes a request to initialize any newly subscribed partitions.</summary>
    /// <exception cref="KafkaException">The request fails.</exception>
    public CoordinatorResult<ShareHeartbeatResult> Heartbeat(GroupRequestContext request, ShareGroupHeartbeatRequest heartbeat)
    {
        Validate(heartbeat);
        return heartbeat.MemberEpoch == LeaveEpoch ? Leave(heartbeat) : HandleMemberHeartbeat(request, heartbeat);
    }

    private static void Validate(ShareGroupHeartbeatRequest heartbeat)
    {
        ThrowIfEmpty(heartbeat.MemberId, "MemberId");
        ThrowIfEmpty(heartbeat.GroupId, "GroupId");
        ThrowIfEmpty(heartbeat.RackId, "RackId");
        if (heartbeat.MemberEpoch == 0 && heartbeat.SubscribedTopicNames is null or { Count: 0 })
            throw new KafkaException(ErrorCode.InvalidRequest, "SubscribedTopicNames must be set in first request.");
        if (heartbeat.MemberEpoch < LeaveEpoch)
            throw new KafkaException(ErrorCode.InvalidRequest, "MemberEpoch is invalid.");
    }

    private static void ThrowIfEmpty(string? value, string name)
    {
        if (value is not null && string.IsNullOrWhiteSpace(value))
            throw new KafkaException(ErrorCode.InvalidRequest, $"{name} can't be empty.");
    }

    private CoordinatorResult<ShareHeartbeatResult> HandleMemberHeartbeat(GroupRequestContext request, ShareGroupHeartbeatRequest heartbeat)
    {
        var joins = heartbeat.MemberEpoch == 0;
        var group = Find(heartbeat.GroupId, joins);
        var known = FindMember(group, heartbeat);
        var member = known with
        {
            RackId = heartbeat.RackId ?? known.RackId,
            SubscribedTopicNames = heartbeat.SubscribedTopicNames?.ToImmutableSortedSet(StringComparer.Ordinal) ?? known.SubscribedTopicNames,
            ClientId = request.ClientId,
            ClientHost = request.ClientHost,
        };
        var records = new List<CoordinatorRecord>();
        if (!group.Members.ContainsKey(member.MemberId) || !known.SameMetadata(member))
            records.Add(ShareGroupRecords.Member(group.GroupId, member));

        var seen = topics();
        var members = group.Members.Values.Where(other => other.MemberId != member.MemberId).Append(member).ToList();
        var subscriptionChanged = !group.Members.ContainsKey(member.MemberId) || !known.SameSubscription(member);
        var (epoch, bumped) = MaybeBumpEpoch(group, members, seen, subscriptionChanged, records);
        var (targetEpoch, target) = MaybeAssign(group, member, members, seen, epoch, records);
        var next = Reconcile(member, targetEpoch, target, bumped, seen);
        if (next.MemberEpoch != member.MemberEpoch || !next.AssignedPartitions.Equals(member.AssignedPartitions))
            records.Add(ShareGroupRecords.Current(group.GroupId, next));

        if (!group.Members.ContainsKey(member.MemberId))
            CancelOnRollback(SessionKey(group.GroupId, member.MemberId));
        ScheduleSession(group.GroupId, member.MemberId);
        // Send the assignment on join, in response to a full request (sent after an error), and when it changes.
        var response = new ShareGroupHeartbeatResponse
        {
            MemberId = next.MemberId,
            MemberEpoch = next.MemberEpoch,
            HeartbeatIntervalMs = Setting(group.GroupId, "share.heartbeat.interval.ms", config.HeartbeatIntervalMs),
            Assignment =
                joins || heartbeat.SubscribedTopicNames is not null || !next.AssignedPartitions.Equals(known.AssignedPartitions)
                    ? ToResponse(next.AssignedPartitions)
                    : null,
        };
        var initialize = MaybeInitializeState(group, epoch, members, seen, records);
        return new(records, new ShareHeartbeatResult(response, initialize)) { CheckGrowth = groups.CreateGrowthCheck(group.GroupId, records) };
    }

    /// <summary>Bumps the group epoch if the subscriptions or subscribed topics have changed, or if initialized partitions are unassigned.</summary>
    private static (int Epoch, bool Bumped) MaybeBumpEpoch(
        ShareGroup group,
        List<ShareGroupMember> members,
        IGroupTopics seen,
        bool subscriptionChanged,
        List<CoordinatorRecord> records
    )
    {
        var due = subscriptionChanged || (group.TargetEpoch >= group.GroupEpoch && IsAssignmentPending(group, seen));
        if (!due && group.CheckedVersion == seen.Version)
            return (group.GroupEpoch, false);

        group.MarkChecked(seen.Version);
        var hash = HashTopics(members, seen);
        if (!due && hash == group.TopicsHash)
            return (group.GroupEpoch, false);

        records.Add(ShareGroupRecords.Group(group.GroupId, group.GroupEpoch + 1, hash));
        return (group.GroupEpoch + 1, true);
    }

    private static bool IsAssignmentPending(ShareGroup group, IGroupTopics seen)
    {
        if (group.IsEmpty || group.StatePartitions is not { } state)
            return false;

        foreach (var (topicId, initialized) in state.Initialized)
        {
            // A deleted topic is never assigned, even if another topic has its name now.
            if (
                seen.TryGet(topicId, out var topic)
                && group.IsSubscribedToTopic(topic.Name)
                && !group.Targets.Values.SelectMany(target => target[topicId]).ToImmutableSortedSet().SetEquals(initialized.Partitions)
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Computes the target assignment for a new epoch once the assignment interval has elapsed, and adds records for the changes.</summary>
    private (int Epoch, Assignment Target) MaybeAssign(
        ShareGroup group,
        ShareGroupMember member,
        List<ShareGroupMember> members,
        IGroupTopics seen,
        int epoch,
        List<CoordinatorRecord> records
    )
    {
        var intervalMs = Setting(group.GroupId, "share.assignment.interval.ms", config.AssignmentIntervalMs);
        if (group.TargetEpoch >= epoch || !Group.IsAssignmentDue(group.AssignedAtMs, intervalMs, context.NowMs))
            return (group.TargetEpoch, group.TargetOf(member.MemberId));

        var assignable = group.StatePartitions?.Initialized.ToDictionary(topic => topic.Key, topic => topic.Value.Partitions) ?? [];
        var subscriptions = members.ToDictionary(
            one => one.MemberId,
            one =>
                (IReadOnlySet<Uuid>)
                    one
                        .SubscribedTopicNames.Where(name => seen.TryGet(name, out _))
                        .Select(name => seen.TryGet(name, out var topic) ? topic.Id : default)
                        .ToHashSet(),
            StringComparer.Ordinal
        );
        var assigned = SimpleAssignor.Assign(subscriptions, group.TargetOf, assignable);
        foreach (var memberId in assigned.Keys.Order(StringComparer.Ordinal))
        {
            if (!group.Targets.TryGetValue(memberId, out var target) || !target.Equals(assigned[memberId]))
                records.Add(ShareGroupRecords.Target(group.GroupId, memberId, assigned[memberId]));
        }

        records.Add(ShareGroupRecords.TargetEpoch(group.GroupId, epoch, context.NowMs));
        return (epoch, assigned[member.MemberId]);
    }

    /// <summary>Moves a member directly to its target assignment. No revocation step is needed because partitions are not owned exclusively.</summary>
    private static ShareGroupMember Reconcile(ShareGroupMember member, int targetEpoch, Assignment target, bool subscriptionChanged, IGroupTopics seen) =>
        targetEpoch != member.MemberEpoch || subscriptionChanged
            ? member.WithMemberEpoch(targetEpoch) with
            {
                AssignedPartitions = Assignment.Of(
                    target.Partitions.Where(topic => seen.TryGet(topic.Key, out var known) && member.SubscribedTopicNames.Contains(known.Name))
                ),
            }
            : member;

    private static long HashTopics(IEnumerable<ShareGroupMember> members, IGroupTopics seen) =>
        TopicsHash.Of(
            members.Aggregate(ImmutableSortedSet.Create<string>(StringComparer.Ordinal), (all, member) => all.Union(member.SubscribedTopicNames)),
            seen
        );

    private static ShareGroupHeartbeatResponse.AssignmentData ToResponse(Assignment assignment) =>
        new()
        {
            TopicPartitions =
            [
                .. assignment
                    .Partitions.OrderBy(topic => topic.Key)
                    .Select(topic => new ShareGroupHeartbeatResponse.TopicPartitions { TopicId = topic.Key, Partitions = [.. topic.Value] }),
            ],
        };

    /// <summary>Returns the group-level setting, or the broker default.</summary>
    private int Setting(string groupId, string key, int fallback) =>
        topics().GroupConfig(groupId, key) is { } value && int.TryParse(value, out var number) ? number : fallback;
}

/// <summary>The result of a ShareGroupHeartbeat request.</summary>
/// <param name="Response">The heartbeat response.</param>
/// <param name="Initialize">The request to send to the share coordinator once the records are committed, or null.</param>
public sealed record ShareHeartbeatResult(ShareGroupHeartbeatResponse Response, InitializeShareGroupStateRequest? Initialize);
