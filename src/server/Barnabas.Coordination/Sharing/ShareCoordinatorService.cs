using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Sharing;

/// <summary>The node's share coordinator. Routes operations to shards by share partition key and returns errors per partition. Thread-safe.</summary>
public sealed class ShareCoordinatorService(
    ShareCoordinatorConfig config,
    CoordinatorRuntimeOptions options,
    ICoordinatorLogs logs,
    Action<TopicPartition, long> prune,
    TimeProvider time,
    Random random,
    TaskScheduler scheduler,
    ILogger logger
) : CoordinatorService<ShareCoordinatorShard>(TopicName, options, logs, new ShareRecordSerde(), time, random, scheduler, logger), IShareGroupState
{
    /// <summary>The topic that holds the state of share partitions.</summary>
    public const string TopicName = "__share_group_state";

    private volatile ImageTopics _topics = ImageTopics.Empty;

    /// <inheritdoc/>
    public override void OnMetadataUpdate(MetadataDelta delta, MetadataImage image, int localId)
    {
        _topics = _topics.Next(delta, image);
        base.OnMetadataUpdate(delta, image, localId);
    }

    /// <summary>Deletes the state of deleted topics.</summary>
    public Task OnTopicsDeletedAsync(IReadOnlySet<Uuid> topicIds) => ChangeAllAsync(shard => shard.OnTopicsDeleted(topicIds), Logger.StateOfDeletedTopicsKept);

    /// <inheritdoc/>
    public Task<TResponse> SendAsync<TRequest, TResponse, TData, TResult>(ShareStateOperation<TRequest, TResponse, TData, TResult> operation, TRequest request)
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new() => operation.RespondAsync(request, async (key, data) =>
        {
            try
            {
                return await WriteAsync(key.ToString(), shard => operation.Run(shard, key, data));
            }
            catch (KafkaException e)
            {
                return operation.CreateError(key.Partition, e.ErrorCode, $"Unable to {operation.Verb} share group state: {e.Message}");
            }
        });

    /// <inheritdoc/>
    protected override ShareCoordinatorShard CreateShard(CoordinatorShardContext context) => new(context, config, () => _topics, prune);
}
