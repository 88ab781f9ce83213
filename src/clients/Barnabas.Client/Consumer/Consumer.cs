using Barnabas.Client.Consumer.Fetching;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Consumer.Membership.ServerSide;
using Barnabas.Client.Consumer.Positions;
using Barnabas.Client.Groups;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Serialization;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer;

/// <summary>
/// Consumes records, standalone or as a group member. Fetches, heartbeats and joins run in the background; rebalance listeners and deserializers run inside
/// polls. Not thread-safe: like the Java consumer, it rejects concurrent calls, with an <see cref="InvalidOperationException"/>.
/// </summary>
/// <example>
/// <code>
/// await using var consumer = new Consumer&lt;string, Order&gt;(
///     new ConsumerOptions { BootstrapServers = ["localhost:9092"], GroupId = "billing" });
/// consumer.Subscribe("orders");
/// await foreach (var record in consumer.ReadAllAsync(cancellationToken))
///     Console.WriteLine(record.Value);
/// </code>
/// </example>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed partial class Consumer<TKey, TValue> : IConsumer<TKey, TValue>
{
    private readonly ConsumerContext _context;
    private readonly ConsumerOptions _options;
    private readonly RecordReader<TKey, TValue> _reader;
    private readonly Fetcher _fetcher;
    private readonly PollLoan? _loan;
    private readonly OffsetLookup _lookup;
    private readonly PositionUpdater _positions;
    private readonly IGroupMembership? _membership;
    private Task _leaving = Task.CompletedTask;
    private PolledRecords<ConsumeResult<TKey, TValue>>? _polled;
    private int _lastPollCount;
    private int _inUse;
    private int _disposed;
    private volatile bool _hasLeft;

    /// <summary>Creates a consumer. Connections are opened on demand.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">The options contradict each other.</exception>
    public Consumer(
        ConsumerOptions options,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        ClientEnvironment? environment = null
    )
        : this(options, keyDeserializer, valueDeserializer, environment, null) { }

    /// <param name="options">The options.</param>
    /// <param name="keyDeserializer">The key deserializer, or null for the type's default.</param>
    /// <param name="valueDeserializer">The value deserializer, or null for the type's default.</param>
    /// <param name="environment">The network, clock and logging, or null for the defaults.</param>
    /// <param name="streams">The streams group member state, or null if this consumer is not in a streams group.</param>
    internal Consumer(
        ConsumerOptions options,
        IDeserializer<TKey>? keyDeserializer,
        IDeserializer<TValue>? valueDeserializer,
        ClientEnvironment? environment,
        StreamsMember? streams
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        environment ??= ClientEnvironment.ForProgram();
        _options = options;
        keyDeserializer ??= SerializersByType.DeserializerOf<TKey>();
        valueDeserializer ??= SerializersByType.DeserializerOf<TValue>();
        var cluster = new ClusterClient(options, new ClusterMetadataOptions { AllowAutoTopicCreation = options.AllowAutoCreateTopics }, environment);
        _context = new ConsumerContext(options, cluster, environment.LoggerFactory.CreateLogger("Barnabas.Client.Consumer"));
        _membership =
            options.GroupId is null ? null
            : streams is not null ? new ConsumerGroupMembership(_context, new StreamsHeartbeats(_context, streams))
            : options.GroupProtocol == GroupProtocol.Consumer ? new ConsumerGroupMembership(_context)
            : new GroupMembership(_context);
        _fetcher = new Fetcher(_context);
        if (options.Share is { } share)
            share.Borrower = _loan = new PollLoan(_context, _fetcher, share);
        _reader = new(_context, _fetcher, keyDeserializer, valueDeserializer);
        _lookup = new OffsetLookup(_context);
        _positions = new PositionUpdater(
            _context,
            _lookup,
            _membership is null ? null : (partitions, token) => _membership.Committer.FetchAsync(partitions, options.ApiTimeout, token)
        );
        Lag = new LagReporter(_context, _lookup);
        cluster.Metadata.Updated += OnMetadataUpdated;
    }

    /// <summary>The consumer's options.</summary>
    public ConsumerOptions Options => _options;

    internal LagReporter Lag { get; }

    internal ConsumerContext Context => _context;

    /// <inheritdoc cref="Fetcher.HeldBytes"/>
    internal long HeldBytes => _fetcher.HeldBytes;

    /// <summary>The member id, or empty if the consumer is not in a group.</summary>
    public string MemberId => _membership?.Current.MemberId ?? "";

    /// <summary>
    /// The consumer's group identity, for <c>Producer.SendOffsetsToTransactionAsync</c>. If the consumer is removed from the group, the value is kept until it
    /// rejoins, so that the coordinator rejects offsets for partitions that now belong to another member.
    /// </summary>
    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    public ConsumerGroupMetadata GroupMetadata
    {
        get
        {
            if (_options.GroupId is not { } group)
                throw new InvalidOperationException("The consumer has no group.id.");
            var metadata = new ConsumerGroupMetadata(group, GroupInstanceId: _options.GroupInstanceId)
            {
                AutoCommitter = _membership!.AutoCommitter,
                Input = _context.TransactionInput,
            };
            return _context.Subscription.IsSubscribed && _membership.Latest is { IsMember: true } member
                ? metadata with
                {
                    GenerationId = member.Id,
                    MemberId = member.MemberId,
                }
                : metadata;
        }
    }

    /// <summary>The group generation or member epoch (KIP-848), or -1 if the consumer is not in a group.</summary>
    public int GenerationId => _membership?.Current.Id ?? -1;

    /// <summary>
    /// Commits if auto-commit is enabled, leaves the group and closes all connections. The commit excludes the records of the last poll, which may not have
    /// been handled; call <see cref="CommitAsync(CancellationToken)"/> first to include them. Waits for brokers up to <c>request.timeout.ms</c>, capped at
    /// 30 s, and does not throw on broker errors. A rebalance listener's exception is rethrown after cleanup. A poll in progress throws
    /// <see cref="ObjectDisposedException"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        OneThread.LeaveCallersContext();
        var longest = TimeSpan.FromTicks(Math.Min(_options.RequestTimeout.Ticks, TimeSpan.FromSeconds(30).Ticks));
        using var deadline = new CancellationTokenSource(longest, _context.Time);
        _context.Cluster.Metadata.Updated -= OnMetadataUpdated;
        Lag.Dispose();
        try
        {
            if (_membership is not null)
                await _membership.Committer.Background.Last.WaitAsync(deadline.Token).Ended();
            await _leaving.WaitAsync(deadline.Token).Ended();
            if (_membership is not null)
                await LeaveQuietlyAsync(_membership, deadline.Token);
        }
        finally
        {
            _hasLeft = true;
            await _context.Stopping.CancelLaterAsync();
            _context.Signal.Set();
            await _fetcher.StopAsync(deadline.Token);
            await _positions.StopAsync();
            if (_membership is not null)
                await _membership.StopAsync();
            await _context.Cluster.DisposeAsync();
            _context.Stopping.Dispose();
        }
    }

    /// <summary>Synchronous version of <see cref="DisposeAsync"/>. Blocks the calling thread.</summary>
    public void Dispose() => Blocking.Wait(DisposeAsync());

    private async Task LeaveQuietlyAsync(IGroupMembership membership, CancellationToken cancellationToken)
    {
        try
        {
            await membership.AutoCommitter.CommitAtCloseAsync(cancellationToken);
            await membership.LeaveAsync("the consumer is being closed", cancellationToken);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            GroupLogMessages.LeaveFailed(_context.Logger, _options.GroupId!, error.Message);
        }
    }

    private void OnMetadataUpdated(ClusterSnapshot snapshot) => _context.Signal.Set();

    // Disposal revokes the partitions, and the listener can still commit then.
    private void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_disposed != 0 && (_hasLeft || !_inListener.Value), this);

    // Rejects concurrent calls. Reentrant calls from a rebalance listener are allowed.
    private Entry Enter()
    {
        ThrowIfDisposed();
        if (_inListener.Value)
            return default;
        if (Interlocked.Exchange(ref _inUse, 1) != 0)
            throw new InvalidOperationException("The consumer is not safe for multi-threaded access: another call is in progress.");
        return new Entry(this);
    }

    private readonly AsyncLocal<bool> _inListener = new();

    private readonly struct Entry(Consumer<TKey, TValue> owner) : IDisposable
    {
        public void Dispose()
        {
            if (owner is not null)
                Volatile.Write(ref owner._inUse, 0);
        }
    }
}
