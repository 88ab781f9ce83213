// AddRaftVoter, versions 0-1: promotes an observer to a voter (KIP-853).
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class AddRaftVoterApi(ControllerChannel controller, VoterEndpointCheck endpoints)
    : ApiHandler<AddRaftVoterRequest, AddRaftVoterResponse>(ApiKey.AddRaftVoter, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Alter;

    protected override async ValueTask<AddRaftVoterResponse?> HandleAsync(RequestContext context, AddRaftVoterRequest request)
    {
        await endpoints.CheckAsync(request, context.Cancellation);
        return await controller.SendForClientAsync(context, request);
    }

    protected override AddRaftVoterResponse ErrorResponse(RequestContext context, AddRaftVoterRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };
}
