using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Transactions;

/// <summary>The node's transaction coordinator. Routes operations by transactional id and sends the markers of prepared transactions. Thread-safe.</summary>
internal sealed class TransactionCoordinatorService : CoordinatorService<TransactionCoordinatorShard>
{
    /// <summary>The topic that holds the transactional ids.</summary>
    public const string TopicName = "__transaction_state";

    /// <summary>The longest wait of a client's request for pending markers. It is below the default request timeout of clients.</summary>
    public static readonly TimeSpan MaxClientWait = TimeSpan.FromSeconds(25);

    private readonly TimeProvider _time;
    private readonly Func<CancellationToken, ValueTask<long>> _nextProducerId;
    private readonly Func<short> _transactionVersion;
    private readonly TransactionEffects _effects;
    private readonly CancellationTokenSource _stopping = new();

    /// <param name="config">The broker's configuration.</param>
    /// <param name="options">The write and load options.</param>
    /// <param name="logs">Provides the coordinator's logs.</param>
    /// <param name="markers">Writes transaction markers.</param>
    /// <param name="nextProducerId">Allocates an unused producer id.</param>
    /// <param name="transactionVersion">Returns the cluster's current finalized transaction version.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The random generator.</param>
    /// <param name="scheduler">The scheduler that runs the shards.</param>
    /// <param name="logger">The logger.</param>
    public TransactionCoordinatorService(
        TransactionCoordinatorConfig config,
        CoordinatorRuntimeOptions options,
        ICoordinatorLogs logs,
        ITransactionMarkers markers,
        Func<CancellationToken, ValueTask<long>> nextProducerId,
        Func<short> transactionVersion,
        TimeProvider time,
        Random random,
        TaskScheduler scheduler,
        ILogger logger
    )
        : base(TopicName, options, logs, new TransactionRecordSerde(), time, random, scheduler, logger)
    {
        Config = config;
        _time = time;
        _nextProducerId = nextProducerId;
        _transactionVersion = transactionVersion;
        _effects = new TransactionEffects(Runtime, markers, nextProducerId, time, logger, _stopping.Token);
    }

    /// <summary>The broker's configuration of transactions.</summary>
    public TransactionCoordinatorConfig Config { get; }

    /// <summary>
    /// Runs a write operation for a transactional id. If the operation returns null, allocates a new producer id and runs the operation again with that id.
    /// </summary>
    /// <exception cref="KafkaException">Producer id allocation failed, or any error of <see cref="CoordinatorService{TShard}.WriteAsync"/>.</exception>
    public async Task<ProducerAnswer> WriteAsync(string transactionalId, Func<TransactionCoordinatorShard, long?, CoordinatorResult<ProducerAnswer?>> operation)
    {
        if (await WriteAsync(transactionalId, shard => operation(shard, null)) is { } result)
            return result;
        var fresh = await ForClientsAsync(_nextProducerId(_stopping.Token).AsTask());
        return await WriteAsync(transactionalId, shard => operation(shard, fresh))
            ?? throw new InvalidOperationException("The operation requested a new producer id although it was given one.");
    }

    /// <summary>
    /// Adds partitions to a transaction, after waiting up to <paramref name="maxWait"/> for the markers of the previous one. If this failed instead, librdkafka
    /// could abort a transaction that the coordinator has never seen, which is a fatal error. Other requests do not wait, because a late EndTxn or
    /// InitProducerId would affect the producer's next transaction.
    /// </summary>
    /// <returns>The result of <see cref="TransactionCoordinatorShard.AddPartitions"/>.</returns>
    /// <exception cref="KafkaException">Any error of <see cref="CoordinatorService{TShard}.WriteAsync"/>.</exception>
    public async Task<ErrorCode> AddPartitionsAsync(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyCollection<TopicPartition> partitions,
        short clientTransactionVersion,
        TimeSpan maxWait,
        CancellationToken cancellationToken
    )
    {
        var startedAt = _time.GetTimestamp();
        while (true)
        {
            Task? markers = null;
            var error = await WriteAsync(transactionalId, shard =>
            {
                markers = shard.WhenMarkersWritten(transactionalId);
                return shard.AddPartitions(transactionalId, producer, partitions, clientTransactionVersion);
            });
            var remaining = maxWait - _time.GetElapsedTime(startedAt);
            if (markers is null || remaining <= TimeSpan.Zero)
                return error;
            try
            {
                await markers.Joined().WaitAsync(remaining, _time, cancellationToken);
            }
            catch (TimeoutException)
            {
                return error;
            }
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_stopping.IsCancellationRequested)
            return;
        _stopping.Cancel();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override TransactionCoordinatorShard CreateShard(CoordinatorShardContext context) => new(context, Config, _transactionVersion, _effects);
}
