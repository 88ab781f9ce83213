using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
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
    public async Task<InitializeShareGroupStateResponse> InitializeAsync(InitializeShareGroupStateRequest request) =>
        new()
        {
            Results = await ForEachAsync(
                request.GroupId,
                request.Topics,
                topic => topic.Partitions.Count,
                async topic => new InitializeShareGroupStateResponse.InitializeStateResult
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. await Task.WhenAll(
                            topic.Partitions.Select(partition =>
                                ExecuteForPartitionAsync(
                                    "initialize",
                                    new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                                    (shard, key) => shard.Initialize(key, partition),
                                    (error, message) =>
                                        new InitializeShareGroupStateResponse.PartitionResult
                                        {
                                            Partition = partition.Partition,
                                            ErrorCode = error,
                                            ErrorMessage = message,
                                        }
                                )
                            )
                        ),
                    ],
                }
            ),
        };

    /// <inheritdoc/>
    public async Task<ReadShareGroupStateResponse> ReadAsync(ReadShareGroupStateRequest request) =>
        new()
        {
            Results = await ForEachAsync(
                request.GroupId,
                request.Topics,
                topic => topic.Partitions.Count,
                async topic => new ReadShareGroupStateResponse.ReadStateResult
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. await Task.WhenAll(
                            topic.Partitions.Select(partition =>
                                ExecuteForPartitionAsync(
                                    "read",
                                    new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                                    (shard, key) => shard.Read(key, partition.LeaderEpoch),
                                    (error, message) =>
                                        new ReadShareGroupStateResponse.PartitionResult
                                        {
                                            Partition = partition.Partition,
                                            ErrorCode = error,
                                            ErrorMessage = message,
                                        }
                                )
                            )
                        ),
                    ],
                }
            ),
        };

    /// <inheritdoc/>
    public async Task<WriteShareGroupStateResponse> WriteAsync(WriteShareGroupStateRequest request) =>
        new()
        {
            Results = await ForEachAsync(
                request.GroupId,
                request.Topics,
                topic => topic.Partitions.Count,
                async topic => new WriteShareGroupStateResponse.WriteStateResult
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. await Task.WhenAll(
                            topic.Partitions.Select(partition =>
                                ExecuteForPartitionAsync(
                                    "write",
                                    new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                                    (shard, key) => shard.Write(key, partition),
                                    (error, message) =>
                                        new WriteShareGroupStateResponse.PartitionResult
                                        {
                                            Partition = partition.Partition,
                                            ErrorCode = error,
                                            ErrorMessage = message,
                                        }
                                )
                            )
                        ),
                    ],
                }
            ),
        };

    /// <inheritdoc/>
    public async Task<DeleteShareGroupStateResponse> DeleteAsync(DeleteShareGroupStateRequest request) =>
        new()
        {
            Results = await ForEachAsync(
                request.GroupId,
                request.Topics,
                topic => topic.Partitions.Count,
                async topic => new DeleteShareGroupStateResponse.DeleteStateResult
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. await Task.WhenAll(
                            topic.Partitions.Select(partition =>
                                ExecuteForPartitionAsync(
                                    "delete",
                                    new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                                    (shard, key) => shard.Delete(key),
                                    (error, message) =>
                                        new DeleteShareGroupStateResponse.PartitionResult
                                        {
                                            Partition = partition.Partition,
                                            ErrorCode = error,
                                            ErrorMessage = message,
                                        }
                                )
                            )
                        ),
                    ],
                }
            ),
        };

    /// <inheritdoc/>
    public async Task<ReadShareGroupStateSummaryResponse> ReadSummaryAsync(ReadShareGroupStateSummaryRequest request) =>
        new()
        {
            Results = await ForEachAsync(
                request.GroupId,
                request.Topics,
                topic => topic.Partitions.Count,
                async topic => new ReadShareGroupStateSummaryResponse.ReadStateSummaryResult
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. await Task.WhenAll(
                            topic.Partitions.Select(partition =>
                                ExecuteForPartitionAsync(
                                    "read summary of",
                                    new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                                    (shard, key) => new([], shard.ReadSummary(key)),
                                    (error, message) =>
                                        new ReadShareGroupStateSummaryResponse.PartitionResult
                                        {
                                            Partition = partition.Partition,
                                            ErrorCode = error,
                                            ErrorMessage = message,
                                        }
                                )
                            )
                        ),
                    ],
                }
            ),
        };

    /// <inheritdoc/>
    protected override ShareCoordinatorShard CreateShard(CoordinatorShardContext context) => new(context, config, () => _topics, prune);

    /// <summary>Processes each topic. As in Kafka, a request without a group id, topics or partitions gets an empty response.</summary>
    private static async Task<List<TResult>> ForEachAsync<TTopic, TResult>(
        string groupId,
        List<TTopic> topics,
        Func<TTopic, int> partitionCount,
        Func<TTopic, Task<TResult>> resultOf
    ) => groupId.Length == 0 || topics.Exists(topic => partitionCount(topic) == 0) ? [] : [.. await Task.WhenAll(topics.Select(resultOf))];

    /// <summary>Runs an operation on one share partition and converts a failure to an error result.</summary>
    private async Task<T> ExecuteForPartitionAsync<T>(
        string action,
        SharePartitionKey key,
        Func<ShareCoordinatorShard, SharePartitionKey, CoordinatorResult<T>> operation,
        Func<ErrorCode, string, T> errorResultOf
    )
    {
        try
        {
            return await WriteAsync(key.ToString(), shard => operation(shard, key));
        }
        catch (KafkaException e)
        {
            return errorResultOf(e.ErrorCode, $"Unable to {action} share group state: {e.Message}");
        }
    }
}
