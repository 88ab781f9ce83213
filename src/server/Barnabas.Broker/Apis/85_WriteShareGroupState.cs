// WriteShareGroupState, versions 0-1: persists state changes (KIP-932). Version 1 adds the delivery complete count (KIP-1226).
// Brokers send it to the share coordinator.
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class WriteShareGroupStateApi(ShareCoordinatorService coordinator)
    : ApiHandler<WriteShareGroupStateRequest, WriteShareGroupStateResponse>(ApiKey.WriteShareGroupState)
{
    protected override async ValueTask<WriteShareGroupStateResponse?> HandleAsync(RequestContext context, WriteShareGroupStateRequest request)
    {
        context.RequireCluster(AclOperation.ClusterAction);
        return await coordinator.SendAsync(ShareStateOperations.Write, request);
    }

    protected override WriteShareGroupStateResponse ErrorResponse(RequestContext context, WriteShareGroupStateRequest request, KafkaException error) =>
        ShareStateOperations.Write.ErrorResponse(request, error);
}
