using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

/// <summary>The node's group coordinator. Routes operations to shards by group id. Thread-safe.</summary>
public sealed class GroupCoordinatorService(
    GroupCoordinatorConfig config,
    CoordinatorRuntimeOptions options,
    ICoordinatorLogs logs,
    TimeProvider time,
    Random random,
    TaskScheduler scheduler,
    ILogger logger
) : CoordinatorService<GroupCoordinatorShard>(TopicName, options, logs, new GroupRecordSerde(), time, random, scheduler, logger)
{
    /// <summary>The topic that holds groups and offsets.</summary>
    public const string TopicName = "__consumer_offsets";

    private volatile ImageTopics _topics = ImageTopics.Empty;

    /// <summary>The broker's configuration of groups.</summary>
    public GroupCoordinatorConfig Config => config;

    /// <summary>Applies the broker's current defaults and bounds to group settings. If unset, the defaults in <see cref="Config"/> apply.</summary>
    internal GroupSettingResolver? ResolveSetting { get; init; }

    internal GroupCounters Counters { get; } = new();

    /// <inheritdoc/>
    public override void OnMetadataUpdate(MetadataDelta delta, MetadataImage image, int localId)
    {
        var grown = _topics.FindGrownTopics(delta, image);
        _topics = _topics.Next(delta, image, ResolveSetting);
        // The shards queue this before any request that has seen the new partitions.
        if (grown.Count > 0)
            _ = ChangeAllAsync(shard => shard.OnPartitionsAdded(grown), e => Logger.AddedPartitionsNotStored(e));
        base.OnMetadataUpdate(delta, image, localId);
    }

    /// <summary>Runs a write operation whose response may be deferred, possibly for minutes, while it waits for other group members.</summary>
    /// <exception cref="KafkaException">As <see cref="CoordinatorService{TShard}.WriteAsync"/>.</exception>
    public async Task<T> WriteAsync<T>(string groupId, Func<GroupCoordinatorShard, ParkedReply<T>, CoordinatorResult> operation)
    {
        var reply = new ParkedReply<T>();
        try
        {
            reply.FailWhen(Runtime.UnloadedToken(ShardOf(groupId)));
            await WriteAsync(groupId, shard => (reply.IsCompleted ? CoordinatorResult.Empty : operation(shard, reply)).Answering(true));
        }
        catch (KafkaException e)
        {
            reply.TryFail(e);
        }

        return await reply.Task;
    }

    /// <summary>Runs a write operation whose records take effect when the producer's transaction commits.</summary>
    /// <exception cref="KafkaException">The log rejected the producer, or any error of <see cref="CoordinatorService{TShard}.WriteAsync"/>.</exception>
    public Task<T> WriteTransactionalAsync<T>(string groupId, TransactionalProducer producer, Func<GroupCoordinatorShard, CoordinatorResult<T>> operation) =>
        ResumeAsync(Runtime.WriteTransactionalAsync(ShardOf(groupId), producer, operation));

    /// <summary>Completes a producer's transaction in one partition of <see cref="TopicName"/>, committing or discarding its pending offsets.</summary>
    /// <exception cref="KafkaException">NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED.</exception>
    public Task CompleteTransactionAsync(int partition, TransactionEnd end) => Runtime.CompleteTransactionAsync(new TopicPartition(TopicName, partition), end);

    /// <summary>Deletes the offsets of deleted topics from every group that this node coordinates.</summary>
    public Task OnTopicsDeletedAsync(IReadOnlyList<DeletedTopic> topics) =>
        ChangeAllAsync(
            shard => shard.OnTopicsDeleted(topics),
            e => Logger.OffsetsOfDeletedTopicsKept(e, string.Join(", ", topics.Select(topic => topic.Name)))
        );

    /// <summary>Copies the groups of each shard. The task of a shard that is not loaded fails with a <see cref="KafkaException"/>.</summary>
    internal IReadOnlyList<Task<List<GroupSummary>>> SummarizeShards(int maxOffsets) => Runtime.ReadAllAsync(shard => GroupSummary.Of(shard, maxOffsets));

    /// <summary>If memory is short, removes the groups that have nothing to lose, and warns if that is not enough. No offset expires early.</summary>
    internal async Task ReclaimMemoryAsync()
    {
        if (Budget.ExcessBytes <= 0)
            return;
        await ChangeAllAsync(shard => shard.CleanUp().Answering(true), e => Logger.EmptyGroupsKept(e));
        if (Budget.ExcessBytes > 0)
            Logger.MemoryShort(Budget.Node.UsedBytes, Budget.Node.LimitBytes);
    }

    /// <inheritdoc/>
    protected override GroupCoordinatorShard CreateShard(CoordinatorShardContext context) => new(context, config, () => _topics, Counters);
}
