using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Memory;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The coordinator facade for API handlers. Routes each key to its shard and maps failures to client errors. Returns COORDINATOR_NOT_AVAILABLE until it is
/// started. Thread-safe.
/// </summary>
/// <typeparam name="TShard">The state machine of one partition.</typeparam>
public abstract class CoordinatorService<TShard> : IDisposable
    where TShard : class, ICoordinatorShard
{
    private readonly string _topic;
    private readonly TaskScheduler _scheduler;
    private readonly HashSet<int> _led = [];
    private volatile int _partitionCount;

    // The partition count of the topic when this broker first saw it; 0 while the topic does not exist.
    private volatile int _actualPartitionCount;
    private Uuid _topicId;
    private int _latestPartitionCount;

    /// <summary>Creates a coordinator without shards.</summary>
    protected CoordinatorService(
        string topic,
        CoordinatorRuntimeOptions options,
        ICoordinatorLogs logs,
        ICoordinatorRecordSerde serde,
        TimeProvider time,
        Random random,
        TaskScheduler scheduler,
        ILogger logger
    )
    {
        (_topic, _scheduler) = (topic, scheduler);
        Logger = logger;
        Runtime = new CoordinatorRuntime<TShard>(options, logs, serde, CreateShard, time, random, scheduler, logger);
    }

    /// <summary>The number of shards in each state, and the number of failed loads.</summary>
    internal CoordinatorStatistics Statistics => Runtime.Statistics;

    /// <summary>The memory limit of the coordinator's state. Unlimited if unset.</summary>
    internal CoordinatorBudget Budget
    {
        get => Runtime.Budget;
        init => Runtime.Budget = value;
    }

    /// <summary>The coordinator's logger.</summary>
    protected ILogger Logger { get; }

    /// <summary>The runtime that hosts the shards. Its errors are not yet mapped to client errors.</summary>
    protected CoordinatorRuntime<TShard> Runtime { get; }

    /// <summary>Starts serving requests.</summary>
    /// <param name="image">The metadata image, which supplies the partition count if the topic exists.</param>
    /// <param name="partitionCount">How many partitions the topic will have when it is created.</param>
    public void Start(MetadataImage image, int partitionCount) => _partitionCount = image.Topics.Find(_topic)?.PartitionCount ?? partitionCount;

    /// <summary>The partition of the topic that coordinates <paramref name="key"/>.</summary>
    /// <exception cref="KafkaException">COORDINATOR_NOT_AVAILABLE: the coordinator has not started.</exception>
    public int PartitionFor(string key) =>
        _partitionCount is > 0 and var configured
            ? GroupPartitioner.PartitionFor(key, _actualPartitionCount is > 0 and var actual ? actual : configured)
            : throw new KafkaException(ErrorCode.CoordinatorNotAvailable);

    internal ShardStatus StatusOf(int partition) => Runtime.StatusOf(new TopicPartition(_topic, partition));

    /// <summary>Called when this node becomes the leader of the partition.</summary>
    public void OnElection(int partition, int leaderEpoch) => Runtime.Load(new TopicPartition(_topic, partition), leaderEpoch);

    /// <summary>
    /// Called when this node loses leadership of the partition. The epoch is the new leader's, or null if the partition was stopped or deleted.
    /// </summary>
    public void OnResignation(int partition, int? leaderEpoch) => Runtime.Unload(new TopicPartition(_topic, partition), leaderEpoch);

    /// <summary>
    /// Loads and unloads shards as partition leadership changes. Called serially in image order and before requests see the image, so that a coordinator has
    /// been elected by the time a client discovers it.
    /// </summary>
    public virtual void OnMetadataUpdate(MetadataDelta delta, MetadataImage image, int localId)
    {
        if (delta.Topics is not { } topics)
            return;
        TrackPartitionCount(image.Topics.Find(_topic));
        if (topics.DeletedTopics.Values.Any(deleted => deleted.Name == _topic))
        {
            foreach (var index in _led)
                OnResignation(index, null);
            _led.Clear();
        }

        foreach (
            var (index, registration) in topics.ChangedTopics.Values.Where(changed => changed.Name == _topic).SelectMany(changed => changed.PartitionChanges)
        )
        {
            if (registration.Leader == localId)
            {
                _led.Add(index);
                OnElection(index, registration.LeaderEpoch);
            }
            else if (_led.Remove(index))
            {
                OnResignation(index, registration.LeaderEpoch);
            }
        }
    }

    /// <summary>Runs an operation that may write on the shard of <paramref name="key"/>.</summary>
    /// <returns>The response, once the operation's records are committed.</returns>
    /// <exception cref="KafkaException">The operation failed or could not be committed. The error is mapped to a client error.</exception>
    public Task<T> WriteAsync<T>(string key, Func<TShard, CoordinatorResult<T>> operation) => ResumeAsync(Runtime.WriteAsync(ShardOf(key), operation));

    /// <summary>
    /// As <see cref="WriteAsync"/>, but an idle shard runs the operation and its append on the calling thread. The caller must hold no lock, and must be
    /// allowed to block on the disk.
    /// </summary>
    internal Task<T> WriteInlineAsync<T>(string key, Func<TShard, CoordinatorResult<T>> operation)
    {
        var writing = Runtime.StartWriteAsync(ShardOf(key), operation, mayRunInline: true);
        return writing.IsCompletedSuccessfully ? writing : ResumeAsync(writing);
    }

    /// <summary>Runs an operation that only reads on the shard of <paramref name="key"/>.</summary>
    /// <exception cref="KafkaException">As <see cref="WriteAsync"/>.</exception>
    public Task<T> ReadAsync<T>(string key, Func<TShard, T> operation) => ResumeAsync(Runtime.ReadAsync(ShardOf(key), operation));

    /// <summary>Collects results from every shard on this node. Unloaded shards are skipped; a loading shard fails the whole request, as in Kafka.</summary>
    /// <exception cref="KafkaException">As <see cref="WriteAsync"/>.</exception>
    public Task<List<T>> ListAsync<T>(Func<TShard, List<T>> operation)
    {
        return _partitionCount > 0 ? ForClientsAsync(GatherAsync()) : throw new KafkaException(ErrorCode.CoordinatorNotAvailable);

        async Task<List<T>> GatherAsync()
        {
            var gathered = new List<T>();
            foreach (var ofShard in Runtime.ReadAllAsync(operation))
            {
                try
                {
                    gathered.AddRange(await ofShard);
                }
                catch (KafkaException e) when (e.ErrorCode == ErrorCode.NotCoordinator)
                {
                    // The shard has moved; its new coordinator lists its entries.
                }
            }

            return gathered;
        }
    }

    /// <inheritdoc/>
    public virtual void Dispose()
    {
        _partitionCount = 0;
        Runtime.Dispose();
    }

    /// <summary>Creates the empty state machine for one partition.</summary>
    protected abstract TShard CreateShard(CoordinatorShardContext context);

    /// <summary>The partition that coordinates <paramref name="key"/>.</summary>
    /// <exception cref="KafkaException">COORDINATOR_NOT_AVAILABLE: the coordinator has not started.</exception>
    protected TopicPartition ShardOf(string key) => new(_topic, PartitionFor(key));

    /// <summary>Runs a write operation on every shard on this node.</summary>
    protected async Task ChangeAllAsync(Func<TShard, CoordinatorResult<bool>> change, Action<KafkaException> onFailure)
    {
        foreach (var changed in Runtime.WriteAllAsync(change))
        {
            try
            {
                await changed;
            }
            catch (KafkaException e)
            {
                // If the shard has moved, its new coordinator applies the change.
                if (e.ErrorCode is not (ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress))
                    onFailure(e);
            }
        }
    }

    /// <summary>Awaits an operation and maps log errors to client errors.</summary>
    protected static async Task<T> ForClientsAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (Exception e) when (CoordinatorErrors.ToClientError(e) is var error && (e as KafkaException)?.ErrorCode != error)
        {
            throw new KafkaException(error, ErrorCodes.Message(error), e);
        }
    }

    /// <summary>As <see cref="ForClientsAsync"/>, but continues on the scheduler, which can reuse the thread that ran the shard.</summary>
    private protected async Task<T> ResumeAsync<T>(Task<T> operation)
    {
        const TaskContinuationOptions Options = TaskContinuationOptions.DenyChildAttach | TaskContinuationOptions.HideScheduler;
        if (!operation.IsCompleted)
            await operation.ContinueWith(static _ => { }, CancellationToken.None, Options, _scheduler);
        return await (operation.IsCompletedSuccessfully ? operation : ForClientsAsync(operation));
    }

    /// <summary>
    /// Records the partition count of the coordinator's topic when the topic first appears. The count can differ from this broker's configuration if another
    /// broker or an operator created the topic. As in Kafka, partitions added later are not used until a restart, because a new count would map keys to
    /// partitions that do not hold their state.
    /// </summary>
    private void TrackPartitionCount(TopicImage? topic)
    {
        var (id, count) = topic is null ? (Uuid.Zero, 0) : (topic.Id, topic.PartitionCount);
        if (id != _topicId)
            _actualPartitionCount = count;
        else if (count != _latestPartitionCount)
            Logger.PartitionCountChanged(_topic, _actualPartitionCount, count);
        (_topicId, _latestPartitionCount) = (id, count);
    }
}
