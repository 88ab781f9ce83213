// AlterPartitionReassignments, versions 0-1: starts or cancels partition reassignments (KIP-455).
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class AlterPartitionReassignmentsApi(ControllerChannel controller)
    : ApiHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(ApiKey.AlterPartitionReassignments, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Alter;

    protected override async ValueTask<AlterPartitionReassignmentsResponse?> HandleAsync(RequestContext context, AlterPartitionReassignmentsRequest request) =>
        await controller.SendForClientAsync(context, request, request.TimeoutMs);

    protected override AlterPartitionReassignmentsResponse ErrorResponse(
        RequestContext context,
        AlterPartitionReassignmentsRequest request,
        KafkaException error
    ) => new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };
}
