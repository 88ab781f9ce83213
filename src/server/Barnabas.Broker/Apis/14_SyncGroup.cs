// SyncGroup, versions 0-5 (protocol type and name mandatory from 5). The response waits for the leader's assignment.
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class SyncGroupApi(GroupCoordinatorService groups) : ApiHandler<SyncGroupRequest, SyncGroupResponse>(ApiKey.SyncGroup)
{
    private const short FirstVersionWithProtocol = 5;

    internal override long EstimateExtraBytes(IRequest request) => ((SyncGroupRequest)request).Assignments.Sum(member => (long)member.Assignment.Length);

    protected override async ValueTask<SyncGroupResponse?> HandleAsync(RequestContext context, SyncGroupRequest request)
    {
        context.RequireGroup(AclOperation.Read, request.GroupId);
        if (context.ApiVersion >= FirstVersionWithProtocol && (request.ProtocolType is null || request.ProtocolName is null))
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol);
        // The leader decides how long this request waits, so it must not hold memory that produce requests wait for.
        if (context.HasLargeFrame)
        {
            request.Assignments.ForEach(member => member.Assignment = member.Assignment.ToArray());
            context.ReleaseFrame();
        }
        return await groups.WriteAsync<SyncGroupResponse>(request.GroupId, (shard, reply) => shard.Sync(request, reply));
    }

    protected override SyncGroupResponse ErrorResponse(RequestContext context, SyncGroupRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
