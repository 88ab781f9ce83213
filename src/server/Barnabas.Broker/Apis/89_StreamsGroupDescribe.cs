// StreamsGroupDescribe, version 0 (KIP-1071).
using Barnabas.Broker.Coordination;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Group = Barnabas.Protocol.Messages.StreamsGroupDescribeResponse.DescribedGroup;

namespace Barnabas.Broker.Apis;

internal sealed class StreamsGroupDescribeApi(GroupProtocols protocols, GroupCoordinatorService groups)
    : GroupDescribeHandler<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, Group>(ApiKey.StreamsGroupDescribe, groups)
{
    protected override bool IsServed => protocols.ServesStreamsGroups;

    protected override List<string> GroupIdsOf(StreamsGroupDescribeRequest request) => request.GroupIds;

    protected override bool WantsOperations(StreamsGroupDescribeRequest request) => request.IncludeAuthorizedOperations;

    protected override Group Describe(GroupCoordinatorShard shard, string groupId, short apiVersion) => shard.Streams.Describe(groupId);

    protected override int MemberCountOf(Group group) => group.Members.Count;

    protected override ErrorCode ErrorOf(Group group) => group.ErrorCode;

    protected override IEnumerable<string> TopicsOf(Group group) =>
        group.Topology?.Subtopologies?.SelectMany(subtopology =>
            subtopology
                .SourceTopics.Concat(subtopology.RepartitionSinkTopics)
                .Concat(subtopology.RepartitionSourceTopics.Concat(subtopology.StateChangelogTopics).Select(topic => topic.Name))
        )
        ?? [];

    protected override void SetOperations(Group group, int operations) => group.AuthorizedOperations = operations;

    protected override Group ErrorGroup(string groupId, ErrorCode error, string? message) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = error,
            ErrorMessage = message,
        };

    protected override StreamsGroupDescribeResponse Respond(List<Group> groups) => new() { Groups = groups };
}
