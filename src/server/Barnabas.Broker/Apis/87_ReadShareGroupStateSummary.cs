// ReadShareGroupStateSummary, versions 0-1: reads start offsets (KIP-932). Version 1 adds the delivery complete count (KIP-1226).
// Brokers send it to the share coordinator.
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ReadShareGroupStateSummaryApi(ShareCoordinatorService coordinator)
    : ApiHandler<ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse>(ApiKey.ReadShareGroupStateSummary)
{
    protected override async ValueTask<ReadShareGroupStateSummaryResponse?> HandleAsync(RequestContext context, ReadShareGroupStateSummaryRequest request)
    {
        context.RequireCluster(AclOperation.ClusterAction);
        return await coordinator.SendAsync(ShareStateOperations.ReadSummary, request);
    }

    protected override ReadShareGroupStateSummaryResponse ErrorResponse(
        RequestContext context,
        ReadShareGroupStateSummaryRequest request,
        KafkaException error
    ) => ShareStateOperations.ReadSummary.ErrorResponse(request, error);
}
