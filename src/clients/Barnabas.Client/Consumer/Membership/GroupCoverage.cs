using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>
/// Detects subscribed partitions that are not assigned to any group member. A static member that restarts within its session timeout gets its previous
/// assignment without a rebalance (KIP-345). Topics or partitions that were added in the meantime would then never be consumed.
/// </summary>
internal static class GroupCoverage
{
    /// <summary>Returns the reason for a rebalance, or null if all partitions of the topics have an owner or a rebalance is in progress.</summary>
    public static async Task<string?> FindGapAsync(
        ClusterClient cluster,
        string groupId,
        IReadOnlyCollection<string> topics,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var connection = await cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, groupId, cancellationToken);
            var group = (await connection.SendAsync(new DescribeGroupsRequest { Groups = [groupId] }, cancellationToken)).Groups.Single();
            if (group.ErrorCode != ErrorCode.None)
                throw group.ErrorCode.ToException();
            if (group.GroupState is "PreparingRebalance" or "CompletingRebalance")
                return null;
            var assigned = group.Members.SelectMany(member => ConsumerProtocol.ReadAssignment(member.MemberAssignment)).ToHashSet();
            var snapshot = cluster.Metadata.Current;
            if (!topics.All(snapshot.Topics.ContainsKey))
                snapshot = await cluster.Metadata.RefreshAsync(cancellationToken);

            // The leader waits for a missing topic only if it has seen a subscription to it.
            return
                topics.FirstOrDefault(topic =>
                    !snapshot.Topics.TryGetValue(topic, out var known)
                    || !known.Partitions.All(partition => assigned.Contains(new TopicPartition(topic, partition.Partition)))
                )
                    is { } uncovered
                ? $"topic {uncovered} is not fully assigned"
                : null;
        }
        catch (KafkaException error)
        {
            return $"the group's assignment could not be verified: {error.Message}";
        }
    }
}
