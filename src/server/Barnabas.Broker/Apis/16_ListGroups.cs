// ListGroups, versions 0-5 (filter by state from 4, by type from 5).
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ListGroupsApi(GroupCoordinatorService groups) : ApiHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups)
{
    internal override bool IsReadOnly => true;

    protected override async ValueTask<ListGroupsResponse?> HandleAsync(RequestContext context, ListGroupsRequest request)
    {
        var listed = await groups.ListAsync(shard => context.Memory.BuildResults(() => shard.ListGroups(request.StatesFilter, request.TypesFilter)));
        if (!context.IsClusterAuthorized(AclOperation.Describe, logIfDenied: false))
            listed.RemoveAll(group => !context.IsAuthorized(AclOperation.Describe, ResourceType.Group, group.GroupId, logIfDenied: false));
        return new() { Groups = listed };
    }

    protected override ListGroupsResponse ErrorResponse(RequestContext context, ListGroupsRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
