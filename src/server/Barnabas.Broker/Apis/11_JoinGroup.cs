// JoinGroup, versions 0-9 (member id required from 4, static members from 5, SkipAssignment from 9). The response waits for the rebalance.
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using ConsumerStep = Barnabas.Client.Admin.ConsumerStep;

namespace Barnabas.Broker.Apis;

internal sealed class JoinGroupApi(GroupCoordinatorService groups, RejectedRequests rejected)
    : ApiHandler<JoinGroupRequest, JoinGroupResponse>(ApiKey.JoinGroup)
{
    private const short FirstVersionWithNullableProtocol = 7;

    internal override long EstimateExtraBytes(IRequest request) => ((JoinGroupRequest)request).Protocols.Sum(protocol => (long)protocol.Metadata.Length);

    protected override async ValueTask<JoinGroupResponse?> HandleAsync(RequestContext context, JoinGroupRequest request)
    {
        context.RequireGroup(AclOperation.Read, request.GroupId);
        context.Evidence?.Consumers.Add(context, ConsumerStep.Joined, request.GroupId, "");
        if (request.SessionTimeoutMs < groups.Config.MinSessionTimeoutMs || request.SessionTimeoutMs > groups.Config.MaxSessionTimeoutMs)
        {
            var range = $"{groups.Config.MinSessionTimeoutMs} to {groups.Config.MaxSessionTimeoutMs} ms";
            rejected.AddJoin(context, request.GroupId, ErrorCode.InvalidSessionTimeout, $"The session timeout is {request.SessionTimeoutMs} ms, not {range}");
            throw new KafkaException(ErrorCode.InvalidSessionTimeout);
        }

        // The clients decide how long a rebalance takes, so the request must not hold memory that produce requests wait for.
        if (context.HasLargeFrame)
        {
            request.Protocols.ForEach(protocol => protocol.Metadata = protocol.Metadata.ToArray());
            context.ReleaseFrame();
        }
        var client = GroupRequests.ContextOf(context);
        var response = await groups.WriteAsync<JoinGroupResponse>(request.GroupId, (shard, reply) => shard.Join(client, request, reply));
        if (response.ErrorCode is ErrorCode.InconsistentGroupProtocol or ErrorCode.GroupMaxSizeReached)
        {
            var offered = string.Join(", ", request.Protocols.Take(5).Select(protocol => protocol.Name));
            rejected.AddJoin(context, request.GroupId, response.ErrorCode, $"The client offered the {request.ProtocolType} protocols {offered}");
        }

        if (context.ApiVersion < FirstVersionWithNullableProtocol)
            response.ProtocolName ??= "";
        return response;
    }

    protected override JoinGroupResponse ErrorResponse(RequestContext context, JoinGroupRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, MemberId = request.MemberId };
}
