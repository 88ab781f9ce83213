using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <content>Upgrade to and downgrade from the KIP-848 consumer protocol.</content>
internal sealed partial class ClassicGroupProtocol
{
    /// <summary>Fails pending JoinGroup and SyncGroup requests before an upgrade to the consumer protocol, so that the members rejoin.</summary>
    public void PrepareForUpgrade(ClassicGroup group)
    {
        context.HasUntrackedChanges = true;
        foreach (var member in group.Members)
        {
            group.CompleteJoin(member, JoinError(UnknownMemberId, ErrorCode.RebalanceInProgress));
            ClassicGroup.CompleteSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.RebalanceInProgress });
        }
    }

    /// <summary>Registers a group that was downgraded from the consumer protocol, and starts a rebalance if a reason is given.</summary>
    public void AddDowngradedGroup(ClassicGroup group, string? rebalanceReason)
    {
        groups.Put(group);
        foreach (var member in group.Members)
            RescheduleHeartbeat(group, member);
        // No member has rejoined yet, so this generates no records.
        if (rebalanceReason is not null)
            PrepareRebalance(group, rebalanceReason);
    }
}
