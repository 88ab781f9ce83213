// WriteTxnMarkers, versions 1-2: markers from a transaction coordinator, or from an administrator who ends a hanging transaction.
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class WriteTxnMarkersApi(TransactionMarkerAppender markers)
    : ApiHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(ApiKey.WriteTxnMarkers)
{
    private const int BytesPerAppend = 2560;
    private const int UncountedAppends = 100;

    public override short LowestVersion => 1;

    // The appends of a marker run concurrently. Those of an ordinary transaction are not counted, so that it never waits for memory.
    internal override long EstimateExtraBytes(IRequest request)
    {
        var appends = ((WriteTxnMarkersRequest)request)
            .Markers.Select(marker => marker.Topics.Sum(topic => topic.PartitionIndexes.Count))
            .DefaultIfEmpty()
            .Max();
        return Math.Max(0L, appends - UncountedAppends) * BytesPerAppend;
    }

    protected override async ValueTask<WriteTxnMarkersResponse?> HandleAsync(RequestContext context, WriteTxnMarkersRequest request)
    {
        if (!context.IsClusterAuthorized(AclOperation.Alter, logIfDenied: false))
            context.RequireCluster(AclOperation.ClusterAction);
        context.IsExemptFromRequestQuota = true;
        var response = new WriteTxnMarkersResponse();
        foreach (var marker in request.Markers)
        {
            if (marker.ProducerId < 0 || marker.ProducerEpoch < 0)
                throw new KafkaException(
                    ErrorCode.UnknownServerError,
                    $"A transaction marker requires a valid producer id and epoch, not {marker.ProducerId} and {marker.ProducerEpoch}"
                );
            var end = new TransactionEnd(marker.ProducerId, marker.ProducerEpoch, marker.CoordinatorEpoch, marker.TransactionResult, marker.TransactionVersion);
            var result = new WriteTxnMarkersResponse.WritableTxnMarkerResult { ProducerId = marker.ProducerId };
            // Start all appends first, so that a partition with slow followers does not delay the markers of the others.
            var appends = marker.Topics.ConvertAll(topic =>
                (topic.Name, topic.PartitionIndexes.ConvertAll(index => (index, markers.AppendAsync(new(topic.Name, index), end, context.Cancellation))))
            );
            foreach (var (topic, partitions) in appends)
            {
                var topicResult = new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult { Name = topic };
                foreach (var (index, append) in partitions)
                    topicResult.Partitions.Add(new() { PartitionIndex = index, ErrorCode = await append });
                result.Topics.Add(topicResult);
            }

            response.Markers.Add(result);
        }

        return response;
    }

    protected override WriteTxnMarkersResponse ErrorResponse(RequestContext context, WriteTxnMarkersRequest request, KafkaException error)
    {
        var response = new WriteTxnMarkersResponse();
        foreach (var marker in request.Markers)
        {
            var result = new WriteTxnMarkersResponse.WritableTxnMarkerResult { ProducerId = marker.ProducerId };
            foreach (var topic in marker.Topics)
            {
                var topicResult = new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult { Name = topic.Name };
                foreach (var index in topic.PartitionIndexes)
                    topicResult.Partitions.Add(new() { PartitionIndex = index, ErrorCode = error.ErrorCode });
                result.Topics.Add(topicResult);
            }

            response.Markers.Add(result);
        }

        return response;
    }
}
