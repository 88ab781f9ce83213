// InitializeShareGroupState, version 0: initializes the state of share partitions (KIP-932). Brokers send it to the share coordinator.
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class InitializeShareGroupStateApi(ShareCoordinatorService coordinator)
    : ApiHandler<InitializeShareGroupStateRequest, InitializeShareGroupStateResponse>(ApiKey.InitializeShareGroupState)
{
    protected override async ValueTask<InitializeShareGroupStateResponse?> HandleAsync(RequestContext context, InitializeShareGroupStateRequest request)
    {
        context.RequireCluster(AclOperation.ClusterAction);
        return await coordinator.SendAsync(ShareStateOperations.Initialize, request);
    }

    protected override InitializeShareGroupStateResponse ErrorResponse(
        RequestContext context,
        InitializeShareGroupStateRequest request,
        KafkaException error
    ) => ShareStateOperations.Initialize.ErrorResponse(request, error);
}
