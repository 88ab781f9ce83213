using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.Groups;

/// <summary>
/// Removes a restarting static member from its group before it joins, if its topology or endpoint has changed. Otherwise, a member that restarts within its
/// session timeout would get its previous assignment without a rebalance (KIP-345).
/// </summary>
internal static class StaticMembership
{
    /// <exception cref="KafkaException">The coordinator is unreachable or rejects a request.</exception>
    public static async Task RemoveIfOutdatedAsync(StreamsInstance instance, string instanceId, ClassicAssignor assignor, CancellationToken stop)
    {
        var (admin, groupId) = (instance.Admin, instance.Options.ApplicationId);
        // This call waits for the coordinator, but does not return the members' user data.
        var described = (await admin.DescribeClassicGroupsAsync([groupId], cancellationToken: stop))[groupId];
        if (described.Error?.ErrorCode == ErrorCode.GroupIdNotFound || described.Value.Members.All(member => member.GroupInstanceId != instanceId))
            return;
        var connection = await admin.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, groupId, stop);
        var response = await connection.SendAsync(new DescribeGroupsRequest { Groups = [groupId] }, stop);
        // A group that is rebalancing reports no protocol. Then the removal costs nothing.
        var isCurrent = response
            .Groups.Where(group => group.ProtocolData == assignor.Name)
            .SelectMany(group => group.Members)
            .Any(member => member.GroupInstanceId == instanceId && assignor.IsCurrent(member.MemberMetadata, member.MemberAssignment));
        if (isCurrent)
            return;
        RunningLogMessages.StaticMemberOutdated(instance.Logger, instanceId, groupId);
        var removed = await admin.RemoveMembersFromGroupAsync(groupId, [instanceId], "its assignment is outdated", cancellationToken: stop);
        if (removed[instanceId].Error is { ErrorCode: not ErrorCode.UnknownMemberId } error)
            throw error;
    }
}
