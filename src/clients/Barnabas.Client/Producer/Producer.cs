using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producer;

/// <summary>
/// Sends records to topics. Like the Java producer, it batches records per partition, preserves their order and retries on retriable errors. Idempotent by
/// default. Thread-safe: share one instance across the application.
/// </summary>
/// <example>
/// <code>
/// await using var producer = new Producer&lt;string, Order&gt;(new ProducerOptions { BootstrapServers = ["localhost:9092"] });
/// var report = await producer.ProduceAsync(new("orders", order.Customer, order));
/// </code>
/// </example>
/// <typeparam name="TKey">The type of keys.</typeparam>
/// <typeparam name="TValue">The type of values.</typeparam>
public sealed partial class Producer<TKey, TValue> : IProducer<TKey, TValue>
{
    private readonly ProducerOptions _options;
    private readonly ClusterClient _cluster;
    private readonly RecordAccumulator _accumulator;
    private readonly Sender _sender;
    private readonly TransactionManager? _transactions;
    private readonly ISerializer<TKey> _keySerializer;
    private readonly ISerializer<TValue> _valueSerializer;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _closeCompleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _closeCalls;
    private int _closed;

    /// <summary>Creates a producer. It connects on the first send.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">Options contradict each other, or no bootstrap address is usable.</exception>
    public Producer(
        ProducerOptions options,
        ISerializer<TKey>? keySerializer = null,
        ISerializer<TValue>? valueSerializer = null,
        ClientEnvironment? environment = null
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        environment ??= ClientEnvironment.ForProgram();
        options.Validate();
        _options = options;
        _keySerializer = keySerializer ?? SerializersByType.SerializerOf<TKey>();
        _valueSerializer = valueSerializer ?? SerializersByType.SerializerOf<TValue>();
        _cluster = new ClusterClient(
            options,
            new ClusterMetadataOptions { AllowAutoTopicCreation = options.AllowAutoCreateTopics, TopicMaxIdle = options.MetadataMaxIdle },
            environment
        );
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.Client.Producer");
        _accumulator = new RecordAccumulator(options, _cluster.Time, environment.Random, logger);
        _transactions = options.TransactionalId is null ? null : new TransactionManager(_cluster, options, _accumulator, logger);
        _sender = new Sender(_cluster, options, _accumulator, _transactions, logger);
        _cluster.Metadata.Updated += OnMetadataUpdated;
        _sender.Start();
    }

    /// <summary>The producer's options.</summary>
    public ProducerOptions Options => _options;

    /// <summary>The underlying connections and metadata.</summary>
    internal ClusterClient Cluster => _cluster;

    /// <summary>Whether failures that no flush has reported are only logged at the close. An exception would interrupt the disposal of a host.</summary>
    internal bool ClosesQuietly { get; init; }

    /// <summary>Sends all enqueued records without lingering, and waits until each is delivered or has failed, and its callback has run.</summary>
    /// <exception cref="ProduceException">A record without a callback or handler has failed. In a shared producer, it can be another caller's.</exception>
    /// <exception cref="TransactionAbortableException">Such a record of the open transaction has failed. Abort the transaction.</exception>
    /// <exception cref="FatalTransactionException">Such a record has failed, and the transactional producer has a fatal error.</exception>
    public async Task FlushAsync(CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        var reported = _sender.Lost.Reported;
        await DrainAsync(cancellationToken);
        if (await _sender.Lost.TakeAsync(reported, cancellationToken) is not { } failure)
            return;
        if (_transactions is null)
            throw failure;
        // The records of a transaction that was aborted since then are not lost.
        _transactions.RequireNoFailure();
    }

    /// <inheritdoc cref="UnreportedFailures.OnEnqueuing"/>
    internal void OnEnqueuing(IDeliveryHandler? handler)
    {
        if (handler is null)
            _sender.Lost.OnEnqueuing();
    }

    /// <summary>Like <see cref="FlushAsync"/>, for a caller that learns of failures from its handlers and its commit.</summary>
    internal Task DrainAsync(CancellationToken cancellationToken) => _accumulator.FlushAsync(cancellationToken);

    /// <summary>The partitions of a topic, waiting for metadata up to <c>max.block.ms</c>.</summary>
    /// <exception cref="KafkaTimeoutException">The metadata was not available in time.</exception>
    public async Task<IReadOnlyList<PartitionMetadata>> PartitionsForAsync(string topic, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _closed) != 0, this);
        using var block = new MaxBlockDeadline(_options.MaxBlock, _cluster.Time, cancellationToken, _closing.Token);
        return (await WaitForTopicAsync(topic, block)).Partitions;
    }

    /// <summary>
    /// Waits up to <paramref name="timeout"/> to complete earlier sends and abort an open transaction. Then fails the remaining and all later sends, and closes
    /// the connections. A second call waits for the first.
    /// </summary>
    /// <exception cref="ProduceException">
    /// Outside a transaction, a record without a callback or handler has failed, and no flush has reported it. The producer is closed anyway.
    /// </exception>
    public Task CloseAsync(TimeSpan timeout)
    {
        _sender.Lost.OnClosing();
        return CloseOrWaitAsync(timeout);
    }

    private async Task CloseOrWaitAsync(TimeSpan timeout)
    {
        OneThread.LeaveCallersContext();
        timeout = Timeouts.Limit(timeout);
        if (Interlocked.Exchange(ref _closeCalls, 1) != 0)
        {
            // The first call waits for the callbacks.
            if (timeout > TimeSpan.Zero && !_accumulator.Callbacks.IsCaller)
                await _closeCompleted.Task.Joined().WaitAsync(timeout, _cluster.Time).Ended();
            return;
        }
        try
        {
            await CloseOnceAsync(timeout);
        }
        finally
        {
            _closeCompleted.SetResult();
        }
    }

    private async Task CloseOnceAsync(TimeSpan timeout)
    {
        _transactions?.RejectNewTransactions();
        if (timeout > TimeSpan.Zero && (_transactions is not null || _accumulator.HasWaitingSends))
        {
            // A send that was not awaited may still be waiting for metadata or memory.
            var start = _cluster.Time.GetTimestamp();
            using var deadline = new CancellationTokenSource(timeout, _cluster.Time);
            if (_transactions is not null)
                await _transactions.EndIfOpenAsync(deadline.Token);
            await _accumulator.FlushAsync(deadline.Token).Ended();
            timeout -= _cluster.Time.GetElapsedTime(start);
        }
        Volatile.Write(ref _closed, 1);
        _accumulator.Close();
        await _closing.CancelLaterAsync();
        await _sender.StopAsync(timeout);
        _cluster.Metadata.Updated -= OnMetadataUpdated;
        await _cluster.DisposeAsync();
        await _accumulator.Callbacks.WhenDrained();
        if (_transactions is null && !ClosesQuietly && await _sender.Lost.TakeAsync(_sender.Lost.Reported, CancellationToken.None) is { } failure)
            throw failure;
    }

    /// <summary>Closes, waiting up to <see cref="ProducerOptions.CloseTimeout"/>.</summary>
    /// <inheritdoc cref="CloseAsync" path="/exception"/>
    public ValueTask DisposeAsync() => new(CloseAsync(_options.CloseTimeout));

    /// <summary>Synchronous version of <see cref="DisposeAsync"/>. Blocks the calling thread.</summary>
    public void Dispose() => Blocking.Wait(DisposeAsync());

    private void OnMetadataUpdated(ClusterSnapshot snapshot) => _accumulator.Signal.Set();

    private async Task<TopicMetadata> WaitForTopicAsync(string topic, MaxBlockDeadline block)
    {
        try
        {
            return await _cluster.Metadata.GetTopicAsync(topic, block.Token);
        }
        catch (OperationCanceledException) when (block.IsExpired)
        {
            throw new KafkaTimeoutException(
                $"Topic {topic} not present in metadata after {_options.MaxBlock.TotalMilliseconds:0} ms.{_cluster.Metadata.DescribeOutage()}"
            ).Because(_cluster.Metadata.OutageCause ?? FailureCause.TopicNotInMetadata);
        }
    }
}
