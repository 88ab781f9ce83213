// Heartbeat, versions 0-4. Returns no error while the coordinator is loading, so that members stay in the group.
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class HeartbeatApi(GroupCoordinatorService groups) : ApiHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat)
{
    protected override async ValueTask<HeartbeatResponse?> HandleAsync(RequestContext context, HeartbeatRequest request)
    {
        context.RequireGroup(AclOperation.Read, request.GroupId);
        return await groups.WriteAsync(request.GroupId, shard => shard.Heartbeat(request));
    }

    protected override HeartbeatResponse ErrorResponse(RequestContext context, HeartbeatRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode == ErrorCode.CoordinatorLoadInProgress ? ErrorCode.None : error.ErrorCode };
}
