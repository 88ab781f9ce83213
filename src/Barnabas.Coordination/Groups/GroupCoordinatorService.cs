using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

/// <summary>The group coordinator of a node: groups by their id. Thread-safe.</summary>
public sealed class GroupCoordinatorService(
    GroupCoordinatorConfig config, CoordinatorRuntimeOptions options, ICoordinatorLogs logs, TimeProvider time, Random random, TaskScheduler scheduler, ILogger logger)
    : CoordinatorService<GroupCoordinatorShard>(TopicName, options, logs, new GroupRecordSerde(), time, random, scheduler, logger)
{
    /// <summary>The topic that holds groups and offsets.</summary>
    public const string TopicName = "__consumer_offsets";

    private volatile ImageTopics _topics = ImageTopics.Empty;

    /// <summary>The broker's configuration of groups.</summary>
    public GroupCoordinatorConfig Config => config;

    /// <summary>Applies the broker's current defaults and bounds to group settings. If unset, the defaults in <see cref="Config"/> apply.</summary>
    internal GroupSettingResolver? ResolveSetting { get; init; }

    /// <inheritdoc/>
    public override void OnMetadataUpdate(MetadataDelta delta, MetadataImage image, int localId)
    {
        _topics = _topics.Next(image, ResolveSetting);
        base.OnMetadataUpdate(delta, image, localId);
    }

    /// <summary>Runs an operation whose answer may wait for other members of the group, minutes if it must.</summary>
    /// <exception cref="KafkaException">As <see cref="CoordinatorService{TShard}.WriteAsync"/>.</exception>
    public async Task<T> WriteAsync<T>(string groupId, Func<GroupCoordinatorShard, ParkedReply<T>, CoordinatorResult> operation)
    {
        var reply = new ParkedReply<T>();
        try
        {
            reply.FailWhen(Runtime.AbandonedToken(ShardOf(groupId)));
            await WriteAsync(groupId, shard => operation(shard, reply).Answering(true));
        }
        catch (KafkaException e)
        {
            reply.TryFail(e);
        }

        return await reply.Task;
    }

    /// <summary>Runs an operation whose records count when the producer's transaction commits.</summary>
    /// <exception cref="KafkaException">As <see cref="CoordinatorService{TShard}.WriteAsync"/>, or how the log refuses the producer.</exception>
    public Task<T> WriteTransactionalAsync<T>(string groupId, TransactionalProducer producer, Func<GroupCoordinatorShard, CoordinatorResult<T>> operation) =>
        ForClientsAsync(Runtime.WriteTransactionalAsync(ShardOf(groupId), producer, operation));

    /// <summary>Ends a producer's transaction in one partition of <see cref="TopicName"/>: its offsets count from now on, or are dropped.</summary>
    /// <exception cref="KafkaException">NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED.</exception>
    public Task CompleteTransactionAsync(int partition, TransactionEnd end) => Runtime.CompleteTransactionAsync(new TopicPartition(TopicName, partition), end);

    /// <summary>Forgets the offsets of deleted topics, in every group this node coordinates.</summary>
    public Task OnTopicsDeletedAsync(IReadOnlyList<DeletedTopic> topics) =>
        ChangeAllAsync(shard => shard.OnTopicsDeleted(topics), e => Logger.OffsetsOfDeletedTopicsKept(e, string.Join(", ", topics.Select(topic => topic.Name))));

    /// <inheritdoc/>
    protected override GroupCoordinatorShard CreateShard(CoordinatorShardContext context) => new(context, config, () => _topics);
}
