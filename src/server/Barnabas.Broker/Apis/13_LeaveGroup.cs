// LeaveGroup, versions 0-5 (several members, also by group instance id, from 3).
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class LeaveGroupApi(GroupCoordinatorService groups) : ApiHandler<LeaveGroupRequest, LeaveGroupResponse>(ApiKey.LeaveGroup)
{
    private const short FirstBatchedVersion = 3;

    protected override async ValueTask<LeaveGroupResponse?> HandleAsync(RequestContext context, LeaveGroupRequest request)
    {
        context.RequireGroup(AclOperation.Read, request.GroupId);
        if (context.ApiVersion < FirstBatchedVersion)
            request.Members = [new() { MemberId = request.MemberId }];
        var response = await groups.WriteAsync(request.GroupId, shard => shard.Leave(request));
        return context.ApiVersion < FirstBatchedVersion ? new() { ErrorCode = response.Members[0].ErrorCode } : response;
    }

    protected override LeaveGroupResponse ErrorResponse(RequestContext context, LeaveGroupRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
