// ListPartitionReassignments, version 0: lists the reassignments in progress (KIP-455).
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ListPartitionReassignmentsApi(ControllerChannel controller)
    : ApiHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(ApiKey.ListPartitionReassignments, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Describe;

    protected override async ValueTask<ListPartitionReassignmentsResponse?> HandleAsync(RequestContext context, ListPartitionReassignmentsRequest request) =>
        await controller.SendForClientAsync(context, request);

    protected override ListPartitionReassignmentsResponse ErrorResponse(
        RequestContext context,
        ListPartitionReassignmentsRequest request,
        KafkaException error
    ) => new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };
}
