using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

internal sealed partial class ConsumerGroupProtocol
{
    private const sbyte ClassicMemberType = 0;
    private const sbyte ConsumerMemberType = 1;

    /// <summary>Describes a group for a ConsumerGroupDescribe response.</summary>
    public ConsumerGroupDescribeResponse.DescribedGroup Describe(string groupId)
    {
        if (!groups.TryGet(groupId, out var found) || found is not ConsumerGroup group)
        {
            return new ConsumerGroupDescribeResponse.DescribedGroup
            {
                GroupId = groupId,
                ErrorCode = ErrorCode.GroupIdNotFound,
                ErrorMessage = found is null ? $"Group {groupId} not found." : $"Group {groupId} is not a consumer group.",
            };
        }

        var seen = topics();
        return new ConsumerGroupDescribeResponse.DescribedGroup
        {
            GroupId = groupId,
            GroupState = group.StateName,
            GroupEpoch = group.GroupEpoch,
            AssignmentEpoch = group.TargetEpoch,
            AssignorName = group
                .Members.Values.Select(member => member.ServerAssignorName)
                .OfType<string>()
                .GroupBy(name => name)
                .OrderByDescending(votes => votes.Count())
                .ThenBy(votes => votes.Key, StringComparer.Ordinal)
                .Select(votes => votes.Key)
                .FirstOrDefault(config.Assignors[0].Name),
            Members =
            [
                .. group
                    .Members.Values.OrderBy(member => KafkaOrder.Of(member.MemberId))
                    .Select(member => new ConsumerGroupDescribeResponse.Member
                    {
                        MemberId = member.MemberId,
                        InstanceId = member.InstanceId,
                        RackId = member.RackId,
                        MemberEpoch = member.MemberEpoch,
                        ClientId = member.ClientId,
                        ClientHost = member.ClientHost,
                        SubscribedTopicNames = [.. member.SubscribedTopicNames],
                        SubscribedTopicRegex = member.SubscribedTopicRegex ?? "",
                        // A member still owns the partitions that are pending revocation.
                        Assignment = ToDescription(member.AssignedPartitions.Union(member.PartitionsPendingRevocation), seen),
                        TargetAssignment = ToDescription(group.TargetOf(member.MemberId), seen),
                        MemberType = member.UsesClassicProtocol ? ClassicMemberType : ConsumerMemberType,
                    }),
            ],
        };
    }

    /// <summary>Converts an assignment for the response, omitting deleted topics because their names are unknown.</summary>
    private static ConsumerGroupDescribeResponse.Assignment ToDescription(Assignment assignment, IGroupTopics seen) =>
        new()
        {
            TopicPartitions =
            [
                .. assignment
                    .Partitions.Where(topic => seen.TryGet(topic.Key, out _))
                    .Select(topic => new ConsumerGroupDescribeResponse.TopicPartitions
                    {
                        TopicId = topic.Key,
                        TopicName = seen.TryGet(topic.Key, out var known) ? known.Name : "",
                        Partitions = [.. topic.Value],
                    }),
            ],
        };
}
