using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// Implements the classic group protocol for one shard. JoinGroup and SyncGroup wait for other members, so their responses are deferred. Accessed only on the
/// shard's thread.
/// </summary>
internal sealed partial class ClassicGroupProtocol(CoordinatorShardContext context, GroupRegistry groups, GroupCoordinatorConfig config)
{
    private const string UnknownMemberId = "";

    private ICoordinatorTimer Timer => context.Timer;

    /// <summary>Schedules session timeouts for the groups loaded from the log.</summary>
    public void OnLoaded()
    {
        foreach (var group in groups.All)
        {
            if (group is not ClassicGroup classic)
                continue;

            context.Logger.GroupLoaded(group.GroupId, group.StateName, classic.MemberCount);
            foreach (var member in classic.Members)
                RescheduleHeartbeat(classic, member);
            if (classic.MemberCount > config.MaxGroupSize)
                PrepareRebalance(classic, $"freshly loaded group of {classic.MemberCount} members is over its capacity of {config.MaxGroupSize}");
        }
    }

    /// <summary>Fails all pending JoinGroup and SyncGroup requests with NOT_COORDINATOR.</summary>
    public void OnUnloaded()
    {
        foreach (var group in groups.All)
        {
            if (group is not ClassicGroup classic)
                continue;

            classic.TransitionTo(ClassicGroupState.Dead);
            foreach (var member in classic.Members)
            {
                classic.CompleteJoin(member, new JoinGroupResponse { MemberId = member.MemberId, ErrorCode = ErrorCode.NotCoordinator });
                ClassicGroup.CompleteSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.NotCoordinator });
            }
        }
    }

    /// <summary>Restores a group from a record, or removes it if the record is a tombstone.</summary>
    public void Replay(GroupMetadataKey key, GroupMetadataValue? value)
    {
        if (value is null)
        {
            groups.Remove(key.Group);
            return;
        }

        var group = new ClassicGroup(context, key.Group);
        group.Restore(
            value.Generation,
            value.ProtocolType.Length == 0 ? null : value.ProtocolType,
            value.Protocol,
            value.Leader,
            value.CurrentStateTimestamp == -1 ? null : value.CurrentStateTimestamp,
            value.Members.Count > 0
        );
        foreach (var member in value.Members)
        {
            group.Add(
                new ClassicGroupMember(
                    member.MemberId,
                    member.GroupInstanceId,
                    member.ClientId,
                    member.ClientHost,
                    member.RebalanceTimeout == -1 ? member.SessionTimeout : member.RebalanceTimeout,
                    member.SessionTimeout,
                    value.ProtocolType,
                    MemberProtocols.Single(value.Protocol ?? "", member.Subscription.ToArray()),
                    member.Assignment.ToArray()
                ),
                null
            );
        }

        groups.Put(group);
        group.ComputeSubscribedTopics();
    }

    /// <summary>Cancels the timers of a group that is about to be deleted.</summary>
    public void CancelTimers(ClassicGroup group)
    {
        Timer.Cancel(JoinKey(group.GroupId));
        Timer.Cancel(SyncKey(group.GroupId));
        foreach (var member in group.Members)
            Timer.Cancel(HeartbeatKey(group.GroupId, member.MemberId));
        // Removed as well, because they could no longer expire if the deletion fails.
        foreach (var memberId in group.PendingJoinMembers.ToList())
        {
            group.Remove(memberId);
            Timer.Cancel(HeartbeatKey(group.GroupId, memberId));
        }
    }

    private static string HeartbeatKey(string groupId, string memberId) => $"heartbeat-{groupId}-{memberId}";

    private static string JoinKey(string groupId) => $"join-{groupId}";

    private static string SyncKey(string groupId) => $"sync-{groupId}";
}
