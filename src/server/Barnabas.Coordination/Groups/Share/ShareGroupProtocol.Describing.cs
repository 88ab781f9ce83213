using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Share;

internal sealed partial class ShareGroupProtocol
{
    /// <summary>Describes a group for a ShareGroupDescribe response.</summary>
    public ShareGroupDescribeResponse.DescribedGroup Describe(string groupId)
    {
        if (!groups.TryGet(groupId, out var found) || found is not ShareGroup group)
        {
            return new ShareGroupDescribeResponse.DescribedGroup
            {
                GroupId = groupId,
                ErrorCode = ErrorCode.GroupIdNotFound,
                ErrorMessage = found is null ? $"Group {groupId} not found." : $"Group {groupId} is not a share group.",
            };
        }

        var seen = topics();
        return new ShareGroupDescribeResponse.DescribedGroup
        {
            GroupId = groupId,
            GroupState = group.StateName,
            GroupEpoch = group.GroupEpoch,
            AssignmentEpoch = group.TargetEpoch,
            AssignorName = SimpleAssignor.Name,
            Members =
            [
                .. group.Members.Values.Select(member => new ShareGroupDescribeResponse.Member
                {
                    MemberId = member.MemberId,
                    RackId = member.RackId,
                    MemberEpoch = member.MemberEpoch,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    SubscribedTopicNames = [.. member.SubscribedTopicNames],
                    Assignment = ToDescription(member.AssignedPartitions, seen),
                }),
            ],
        };
    }

    /// <summary>Converts an assignment for the response, omitting deleted topics because their names are unknown.</summary>
    private static ShareGroupDescribeResponse.Assignment ToDescription(Assignment assignment, IGroupTopics seen) =>
        new()
        {
            TopicPartitions =
            [
                .. assignment
                    .Partitions.Where(topic => seen.TryGet(topic.Key, out _))
                    .Select(topic => new ShareGroupDescribeResponse.TopicPartitions
                    {
                        TopicId = topic.Key,
                        TopicName = seen.TryGet(topic.Key, out var known) ? known.Name : "",
                        Partitions = [.. topic.Value],
                    }),
            ],
        };
}
