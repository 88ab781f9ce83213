using System.Collections.Concurrent;
using Barnabas.Coordination.Memory;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Runs a coordinator's shards: one single-threaded state machine per partition of its topic. An operation returns records and a response. The runtime replays
/// and writes the records, and sends the response when they are committed. Thread-safe and non-blocking.
/// </summary>
/// <typeparam name="TShard">The state machine.</typeparam>
public sealed partial class CoordinatorRuntime<TShard> : IDisposable
    where TShard : class, ICoordinatorShard
{
    private readonly ConcurrentDictionary<TopicPartition, CoordinatorContext<TShard>> _contexts = new();
    private readonly CoordinatorEnvironment _environment;
    private readonly Func<CoordinatorShardContext, TShard> _createShard;

    /// <summary>Creates a runtime without shards. Call <see cref="Load"/> to add them.</summary>
    public CoordinatorRuntime(
        CoordinatorRuntimeOptions options,
        ICoordinatorLogs logs,
        ICoordinatorRecordSerde serde,
        Func<CoordinatorShardContext, TShard> createShard,
        TimeProvider time,
        Random random,
        TaskScheduler scheduler,
        ILogger logger
    )
    {
        _environment = new CoordinatorEnvironment(options, logs, serde, time, random, scheduler, logger);
        _createShard = createShard;
    }

    /// <inheritdoc cref="CoordinatorEnvironment.Budget"/>
    internal CoordinatorBudget Budget
    {
        get => _environment.Budget;
        set => _environment.Budget = value;
    }

    /// <summary>Loads the shard when this node becomes the leader of <paramref name="topicPartition"/>. Ignored unless the epoch is newer.</summary>
    public void Load(TopicPartition topicPartition, int leaderEpoch)
    {
        // After a disk has timed out, the partition can return in another log directory.
        if (_contexts.GetValueOrDefault(topicPartition)?.IsAbandoned == true)
            _contexts.TryRemove(topicPartition, out _);
        _contexts
            .GetOrAdd(topicPartition, static (tp, self) => new CoordinatorContext<TShard>(tp, self._environment, self._createShard), this)
            .Load(leaderEpoch);
    }

    /// <inheritdoc cref="CoordinatorContext{TShard}.Unloaded"/>
    internal CancellationToken UnloadedToken(TopicPartition topicPartition) => _contexts.GetValueOrDefault(topicPartition)?.Unloaded ?? default;

    /// <inheritdoc cref="CoordinatorContext{TShard}.Reload(Exception)"/>
    internal void Reload(TopicPartition topicPartition, Exception cause) => _contexts.GetValueOrDefault(topicPartition)?.Reload(cause);

    /// <summary>Unloads the shard when this node is no longer the leader of <paramref name="topicPartition"/>.</summary>
    /// <param name="topicPartition">The partition.</param>
    /// <param name="leaderEpoch">
    /// The new leader epoch, or null if the partition was deleted or stopped. A shard loaded in that epoch or later is not unloaded.
    /// </param>
    public void Unload(TopicPartition topicPartition, int? leaderEpoch)
    {
        if (_contexts.TryGetValue(topicPartition, out var context))
            context.Unload(leaderEpoch);
    }

    /// <summary>Runs an operation that may write.</summary>
    /// <returns>The response, once the operation's records and all earlier records are committed.</returns>
    /// <exception cref="KafkaException">
    /// The task faults with the operation's exception, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, REQUEST_TIMED_OUT if the commit times out, or a log
    /// error.
    /// </exception>
    public Task<T> WriteAsync<T>(TopicPartition topicPartition, Func<TShard, CoordinatorResult<T>> operation) =>
        StartWriteAsync(topicPartition, operation, mayRunInline: false);

    /// <inheritdoc cref="CoordinatorContext{TShard}.WriteAsync"/>
    internal Task<T> StartWriteAsync<T>(TopicPartition topicPartition, Func<TShard, CoordinatorResult<T>> operation, bool mayRunInline) =>
        _contexts.TryGetValue(topicPartition, out var context)
            ? context.WriteAsync(operation, mayRunInline)
            : Task.FromException<T>(new KafkaException(ErrorCode.NotCoordinator));

    /// <summary>Runs a read operation. The response is deferred until the state that it read is committed.</summary>
    /// <exception cref="KafkaException">The task faults as for <see cref="WriteAsync"/>.</exception>
    public Task<T> ReadAsync<T>(TopicPartition topicPartition, Func<TShard, T> operation) =>
        WriteAsync(topicPartition, shard => new CoordinatorResult<T>([], operation(shard)));

    /// <summary>Runs a read operation on every shard.</summary>
    public IReadOnlyList<Task<T>> ReadAllAsync<T>(Func<TShard, T> operation)
    {
        var tasks = new List<Task<T>>();
        foreach (var topicPartition in _contexts.Keys)
            tasks.Add(ReadAsync(topicPartition, operation));
        return tasks;
    }

    /// <summary>Runs a write operation on every shard.</summary>
    public IReadOnlyList<Task<T>> WriteAllAsync<T>(Func<TShard, CoordinatorResult<T>> operation)
    {
        var tasks = new List<Task<T>>();
        foreach (var topicPartition in _contexts.Keys)
            tasks.Add(WriteAsync(topicPartition, operation));
        return tasks;
    }

    /// <summary>The number of shards in each state, and the number of failed loads since the start.</summary>
    internal CoordinatorStatistics Statistics =>
        new(
            Count(CoordinatorContextState.Loading),
            Count(CoordinatorContextState.Active),
            Count(CoordinatorContextState.Failed),
            _contexts.Values.Sum(context => context.LoadFailures)
        );

    internal ShardStatus StatusOf(TopicPartition topicPartition) => _contexts.GetValueOrDefault(topicPartition)?.Status ?? default;

    /// <summary>Unloads every shard. Pending requests fail with NOT_COORDINATOR.</summary>
    public void Dispose()
    {
        foreach (var context in _contexts.Values)
            context.Dispose();
    }

    private int Count(CoordinatorContextState state) => _contexts.Values.Count(context => context.State == state);
}

/// <summary>The metrics of one coordinator.</summary>
internal readonly record struct CoordinatorStatistics(int LoadingPartitions, int ActivePartitions, int FailedPartitions, long LoadFailures);

/// <summary>The dependencies shared by all shards of a runtime.</summary>
internal sealed record CoordinatorEnvironment(
    CoordinatorRuntimeOptions Options,
    ICoordinatorLogs Logs,
    ICoordinatorRecordSerde Serde,
    TimeProvider Time,
    Random Random,
    TaskScheduler Scheduler,
    ILogger Logger
)
{
    /// <summary>The origin of the shards' monotonic clock.</summary>
    public long StartTimestamp { get; } = Time.GetTimestamp();

    /// <summary>The memory limit. Set before the first shard is loaded.</summary>
    public CoordinatorBudget Budget { get; set; } = CoordinatorBudget.Unlimited();

    /// <summary>The logger for failures that repeat with every request.</summary>
    public ILogger RequestLogger { get; } = new ThrottledLogger(Logger, Time);
}
