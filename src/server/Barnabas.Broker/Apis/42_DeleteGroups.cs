// DeleteGroups, versions 0-2. Duplicate group ids get a single result.
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DeleteGroupsApi(GroupCoordinatorService groups, IShareGroupState shareState)
    : ApiHandler<DeleteGroupsRequest, DeleteGroupsResponse>(ApiKey.DeleteGroups)
{
    protected override async ValueTask<DeleteGroupsResponse?> HandleAsync(RequestContext context, DeleteGroupsRequest request) =>
        new() { Results = await FanOut.SelectAsync(request.GroupsNames.Distinct(), groupId => DeleteAsync(context, groupId)) };

    protected override DeleteGroupsResponse ErrorResponse(RequestContext context, DeleteGroupsRequest request, KafkaException error) =>
        new()
        {
            Results =
            [
                .. request
                    .GroupsNames.Distinct()
                    .Select(groupId => new DeleteGroupsResponse.DeletableGroupResult { GroupId = groupId, ErrorCode = error.ErrorCode }),
            ],
        };

    private async Task<DeleteGroupsResponse.DeletableGroupResult> DeleteAsync(RequestContext context, string groupId)
    {
        var result = new DeleteGroupsResponse.DeletableGroupResult { GroupId = groupId };
        try
        {
            if (!context.IsAuthorized(AclOperation.Delete, ResourceType.Group, groupId))
                throw new KafkaException(ErrorCode.GroupAuthorizationFailed);
            // Delete a share group's state first. If that fails, keep the group.
            if (await groups.WriteAsync(groupId, shard => shard.Share.BeginDeletion(groupId)) is { } state)
            {
                var deleted = await shareState.SendAsync(ShareStateOperations.Delete, state);
                result.ErrorCode = deleted
                    .Results.SelectMany(topic => topic.Partitions)
                    .Select(partition => partition.ErrorCode)
                    .FirstOrDefault(error => error != ErrorCode.None);
            }

            if (result.ErrorCode == ErrorCode.None)
                await groups.WriteAsync(groupId, shard => shard.Delete(groupId));
        }
        catch (KafkaException e)
        {
            result.ErrorCode = e.ErrorCode;
        }

        return result;
    }
}
