// UpdateRaftVoter, version 0: a voter reports its endpoints and supported kraft.version range (KIP-853).
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class UpdateRaftVoterApi(QuorumController controller, VoterEndpointCheck endpoints)
    : ApiHandler<UpdateRaftVoterRequest, UpdateRaftVoterResponse>(ApiKey.UpdateRaftVoter, ListenerKind.Controller)
{
    public override AclOperation? ClusterOperation => AclOperation.ClusterAction;

    protected override async ValueTask<UpdateRaftVoterResponse?> HandleAsync(RequestContext context, UpdateRaftVoterRequest request)
    {
        endpoints.OnAnnounced(request);
        await endpoints.CheckAsync(request, context.Cancellation);
        return await controller.AskAsync(ControllerContexts.Of(context, null), request, context.Cancellation);
    }

    protected override UpdateRaftVoterResponse ErrorResponse(RequestContext context, UpdateRaftVoterRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
