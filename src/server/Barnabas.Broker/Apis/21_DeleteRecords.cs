// DeleteRecords, versions 0-2: moves the log start offset; -1 means up to the high watermark. The response waits until the new
// offset is checkpointed and the live followers have moved theirs.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Apis;

internal sealed class DeleteRecordsApi(ReplicaManager replicas, LogManager logs, TimeProvider time)
    : ApiHandler<DeleteRecordsRequest, DeleteRecordsResponse>(ApiKey.DeleteRecords)
{
    private const long HighWatermark = -1;
    private static readonly TimeSpan FollowerPollInterval = TimeSpan.FromMilliseconds(10);

    protected override async ValueTask<DeleteRecordsResponse?> HandleAsync(RequestContext context, DeleteRecordsRequest request)
    {
        var pending = new List<(Partition Partition, long Offset, DeleteRecordsResponse.DeleteRecordsPartitionResult Result)>();
        var changed = new List<UnifiedLog>();
        var response = BuildResponse(request, ErrorCode.TopicAuthorizationFailed);
        foreach (var (topic, results) in request.Topics.Zip(response.Topics))
        {
            foreach (var (partition, result) in topic.Partitions.Zip(results.Partitions))
            {
                if (!context.IsAuthorized(AclOperation.Delete, ResourceType.Topic, topic.Name))
                    continue;
                try
                {
                    var (deleted, offset) = await DeleteAsync(topic.Name, partition, changed, context.Cancellation);
                    Update(result, deleted.LowWatermark);
                    if (result.ErrorCode == ErrorCode.None && result.LowWatermark < offset)
                        pending.Add((deleted, offset, result));
                }
                catch (KafkaException e)
                {
                    result.ErrorCode = e.ErrorCode;
                }
            }
        }
        var startedAt = time.GetTimestamp();
        await logs.CheckpointLogStartOffsetsAsync(changed);
        while (pending.Count > 0 && time.GetElapsedTime(startedAt).TotalMilliseconds < request.TimeoutMs)
        {
            await Task.Delay(FollowerPollInterval, time, context.Cancellation);
            foreach (var (partition, _, result) in pending)
                Update(result, partition.LowWatermark);
            pending.RemoveAll(waiting => waiting.Result.ErrorCode != ErrorCode.None || waiting.Result.LowWatermark >= waiting.Offset);
        }
        foreach (var (_, _, result) in pending)
            result.ErrorCode = ErrorCode.RequestTimedOut;
        return response;
    }

    protected override DeleteRecordsResponse ErrorResponse(RequestContext context, DeleteRecordsRequest request, KafkaException error) =>
        BuildResponse(request, error.ErrorCode);

    private async ValueTask<(Partition Partition, long Offset)> DeleteAsync(
        string topic,
        DeleteRecordsRequest.DeleteRecordsPartition requested,
        List<UnifiedLog> changed,
        CancellationToken cancellation
    )
    {
        if (TopicNames.IsInternal(topic) || (replicas.Tiering is not null && topic == Barnabas.Tiering.Metadata.RemoteLogRecords.Topic))
            throw new KafkaException(ErrorCode.InvalidTopicException, $"Cannot delete records of internal topic {topic}");
        var partition = replicas.GetLeader(new TopicPartition(topic, requested.PartitionIndex));
        var log = partition.Log;
        if (!log.Config.Delete)
            throw new KafkaException(
                ErrorCode.PolicyViolation,
                $"Records of partition {partition.TopicPartition} can not be deleted due to the configured policy"
            );
        var offset = requested.Offset == HighWatermark ? log.HighWatermark : requested.Offset;
        if (offset < 0)
            throw new KafkaException(ErrorCode.OffsetOutOfRange, $"The offset {offset} for partition {partition.TopicPartition} is not valid");
        bool hasChanged;
        using (await log.AppendGate.EnterAsync(cancellation))
        {
            // Leadership may have moved during the wait.
            replicas.GetLeader(partition.TopicPartition);
            hasChanged = log.MaybeIncrementLogStartOffset(offset);
        }
        if (hasChanged)
        {
            changed.Add(log);
            partition.CompleteFollowerFetches();
        }
        return (partition, offset);
    }

    private static void Update(DeleteRecordsResponse.DeleteRecordsPartitionResult result, long? lowWatermark) =>
        (result.LowWatermark, result.ErrorCode) = lowWatermark is { } known ? (known, ErrorCode.None) : (-1, ErrorCode.NotLeaderOrFollower);

    private static DeleteRecordsResponse.DeleteRecordsPartitionResult Failed(DeleteRecordsRequest.DeleteRecordsPartition partition, ErrorCode error) =>
        new()
        {
            PartitionIndex = partition.PartitionIndex,
            LowWatermark = -1,
            ErrorCode = error,
        };

    private static DeleteRecordsResponse BuildResponse(DeleteRecordsRequest request, ErrorCode error)
    {
        var response = new DeleteRecordsResponse();
        foreach (var topic in request.Topics)
        {
            var result = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
            foreach (var partition in topic.Partitions)
                result.Partitions.Add(Failed(partition, error));
            response.Topics.Add(result);
        }
        return response;
    }
}
