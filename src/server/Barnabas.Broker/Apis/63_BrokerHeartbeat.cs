// BrokerHeartbeat, versions 0-2: renews a broker's session, and drives unfencing and controlled shutdown (KIP-631).
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class BrokerHeartbeatApi(QuorumController controller, BrokerFailureDetector presence)
    : ApiHandler<BrokerHeartbeatRequest, BrokerHeartbeatResponse>(ApiKey.BrokerHeartbeat, ListenerKind.Controller)
{
    public override AclOperation? ClusterOperation => AclOperation.ClusterAction;

    protected override async ValueTask<BrokerHeartbeatResponse?> HandleAsync(RequestContext context, BrokerHeartbeatRequest request)
    {
        var response = await controller.AskAsync(ControllerContexts.Of(context, null), request, context.Cancellation);
        presence.OnHeartbeat(request.BrokerId, context.Connection);
        return response;
    }

    protected override BrokerHeartbeatResponse ErrorResponse(RequestContext context, BrokerHeartbeatRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
