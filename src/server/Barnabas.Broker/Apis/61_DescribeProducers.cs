// DescribeProducers, version 0 (KIP-664).
using Barnabas.Broker.Cache;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeProducersApi(ReplicaManager replicas) : ApiHandler<DescribeProducersRequest, DescribeProducersResponse>(ApiKey.DescribeProducers)
{
    internal override bool IsReadOnly => true;

    protected override async ValueTask<DescribeProducersResponse?> HandleAsync(RequestContext context, DescribeProducersRequest request)
    {
        var response = BuildResponse(request, (_, index) => new() { PartitionIndex = index, ErrorCode = ErrorCode.TopicAuthorizationFailed });
        foreach (var topic in response.Topics)
        {
            for (var i = 0; i < topic.Partitions.Count && !context.Memory.IsShort; i++)
            {
                if (context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic.Name))
                    topic.Partitions[i] = await DescribeAsync(topic.Name, topic.Partitions[i].PartitionIndex, context.Cancellation);
                context.Memory.CountResults(topic.Partitions[i].ActiveProducers.Count);
            }
        }
        return response;
    }

    protected override DescribeProducersResponse ErrorResponse(RequestContext context, DescribeProducersRequest request, KafkaException error) =>
        BuildResponse(request, (_, index) => new()
            {
                PartitionIndex = index,
                ErrorCode = error.ErrorCode,
                ErrorMessage = error.Message,
            });

    private async ValueTask<DescribeProducersResponse.PartitionResponse> DescribeAsync(string topic, int index, CancellationToken cancellation)
    {
        var result = new DescribeProducersResponse.PartitionResponse { PartitionIndex = index };
        if (!TopicNames.IsValid(topic))
        {
            result.ErrorCode = ErrorCode.InvalidTopicException;
            return result;
        }
        result.ErrorCode = replicas.Find(topic, index, -1, mustLead: false, out var partition);
        if (result.ErrorCode != ErrorCode.None)
            return result;
        var log = partition!.Log;
        using var permit = await log.AppendGate.EnterAsync(cancellation);
        foreach (var producer in log.ActiveProducers())
        {
            result.ActiveProducers.Add(
                new()
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.ProducerEpoch,
                    LastSequence = producer.LastSequence,
                    LastTimestamp = producer.LastTimestamp,
                    CoordinatorEpoch = producer.CoordinatorEpoch,
                    CurrentTxnStartOffset = producer.CurrentTransactionStartOffset,
                }
            );
        }
        return result;
    }

    private static DescribeProducersResponse BuildResponse(
        DescribeProducersRequest request,
        Func<string, int, DescribeProducersResponse.PartitionResponse> resultOf
    )
    {
        var response = new DescribeProducersResponse();
        foreach (var topic in request.Topics)
        {
            var result = new DescribeProducersResponse.TopicResponse { Name = topic.Name };
            foreach (var index in topic.PartitionIndexes)
                result.Partitions.Add(resultOf(topic.Name, index));
            response.Topics.Add(result);
        }
        return response;
    }
}
