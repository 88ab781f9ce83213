// ShareGroupDescribe, version 1 (KIP-932).
using Barnabas.Broker.Coordination;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Group = Barnabas.Protocol.Messages.ShareGroupDescribeResponse.DescribedGroup;

namespace Barnabas.Broker.Apis;

internal sealed class ShareGroupDescribeApi(GroupProtocols protocols, GroupCoordinatorService groups)
    : GroupDescribeHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse, Group>(ApiKey.ShareGroupDescribe, groups)
{
    protected override bool IsServed => protocols.ServesShareGroups;

    protected override List<string> GroupIdsOf(ShareGroupDescribeRequest request) => request.GroupIds;

    protected override bool WantsOperations(ShareGroupDescribeRequest request) => request.IncludeAuthorizedOperations;

    protected override Group Describe(GroupCoordinatorShard shard, string groupId, short apiVersion) => shard.Share.Describe(groupId);

    protected override int MemberCountOf(Group group) => group.Members.Count;

    protected override ErrorCode ErrorOf(Group group) => group.ErrorCode;

    protected override IEnumerable<string> TopicsOf(Group group) =>
        group.Members.SelectMany(member => member.Assignment.TopicPartitions.Select(topic => topic.TopicName).Concat(member.SubscribedTopicNames));

    protected override void SetOperations(Group group, int operations) => group.AuthorizedOperations = operations;

    protected override Group ErrorGroup(string groupId, ErrorCode error, string? message) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = error,
            ErrorMessage = message,
        };

    protected override ShareGroupDescribeResponse Respond(List<Group> groups) => new() { Groups = groups };
}
