// ReadShareGroupState, version 0: reads state for a partition's leader and fences earlier leaders (KIP-932). Brokers send it to the share coordinator.
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ReadShareGroupStateApi(ShareCoordinatorService coordinator)
    : ApiHandler<ReadShareGroupStateRequest, ReadShareGroupStateResponse>(ApiKey.ReadShareGroupState)
{
    protected override async ValueTask<ReadShareGroupStateResponse?> HandleAsync(RequestContext context, ReadShareGroupStateRequest request)
    {
        context.RequireCluster(AclOperation.ClusterAction);
        // The state of a partition can be large, so a repeated partition gets one result.
        HashSet<(Uuid, int)> seen = [];
        foreach (var topic in request.Topics)
            topic.Partitions.RemoveAll(partition => !seen.Add((topic.TopicId, partition.Partition)));
        return await coordinator.SendAsync(ShareStateOperations.Read, request);
    }

    protected override ReadShareGroupStateResponse ErrorResponse(RequestContext context, ReadShareGroupStateRequest request, KafkaException error) =>
        ShareStateOperations.Read.ErrorResponse(request, error);
}
