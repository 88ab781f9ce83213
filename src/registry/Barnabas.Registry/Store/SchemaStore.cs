using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Stores;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Registry.Rules;
using Barnabas.Registry.State;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry.Store;

/// <summary>
/// Keeps the state in step with the schemas topic, and runs this instance's writes one at a time. Any instance can write; see <see cref="FencedWriter"/>.
/// Thread-safe. Failures are reported as <see cref="RegistryException"/>.
/// </summary>
internal sealed class SchemaStore : IAsyncDisposable
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5);

    private readonly StoreOptions _options;
    private readonly AdminClient _admin;
    private readonly KafkaLogReader _reader;
    private readonly FencedWriter _writer;
    private readonly WriteGuard _guard;
    private readonly TopicOrigin _origin;
    private readonly Backoff _backoff;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly AsyncFifoLock _writes = new();
    private readonly CancellationTokenSource _stopping = new();
    private long _writeRetries;
    private ReplicaGrowth? _growth;
    private bool _mayLackTransactionLog;

    private SchemaStore(StoreOptions options, RegistryState state, AdminClient admin, TimeSpan retention, ClientEnvironment environment, ILogger logger)
    {
        (_options, State, _admin, _time, _logger) = (options, state, admin, environment.Time, logger);
        Loader = new RecordLoader(state, logger);
        _origin = new TopicOrigin(() => (ClusterId, _reader!.Changes.TopicId));
        _reader = new KafkaLogReader(options.Log, admin, OnRecord, retention, environment, logger) { Observer = _origin.Observe };
        _writer = new FencedWriter(options, _reader, Loader, _origin, environment);
        _guard = new WriteGuard(options, state, admin, new MirrorDetector(options, admin, environment, logger));
        _backoff = new Backoff(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1), environment.Random);

        void OnRecord(byte[]? key, byte[]? value, long offset)
        {
            Loader.Load(key, value, offset);
            environment.Memory.SetStored(state.Size);
            _writer!.OnRead(offset);
        }
    }

    public RegistryState State { get; }

    public RecordLoader Loader { get; }

    public bool IsReadable => _reader.Problem is null;

    /// <inheritdoc cref="TopicOrigin.IsRemote"/>
    public bool IsCopy => _origin.IsRemote;

    public long WriteRetries => Volatile.Read(ref _writeRetries);

    public string ClusterId { get; private set; } = "";

    /// <summary>Creates the topic if it is missing, and loads it into the state.</summary>
    public static async Task<SchemaStore> OpenAsync(
        StoreOptions options,
        RegistryState state,
        ClientEnvironment environment,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.Registry.Store");
        var servers = string.Join(',', options.Admin.BootstrapServers);
        RegistryLogMessages.Loading(logger, options.Topic, servers);
        var admin = new AdminClient(options.Admin, environment);
        SchemaStore? store = null;
        try
        {
            var cluster = await admin.DescribeClusterAsync(cancellationToken: cancellationToken);
            var (retention, growth) = await InternalTopic.EnsureAsync(admin, options.Log, logger, cancellationToken);
            store = new SchemaStore(options, state, admin, retention, environment, logger) { ClusterId = cluster.ClusterId, _growth = growth };
            store._mayLackTransactionLog = cluster.Nodes.Count == 1 && options.Producer.TransactionalId is not null;
            if (await store._reader.StartAsync(cancellationToken) is not 1 and var count)
                throw RegistryException.StoreFailed($"The topic '{options.Topic}', named by kafkastore.topic, must have 1 partition, but has {count}.");
            await store._reader.ReadAvailableAsync(cancellationToken);
            return store;
        }
        catch (Exception error)
        {
            await (store?.DisposeAsync() ?? admin.DisposeAsync());
            if (error is KafkaException)
                throw RegistryException.StoreFailed($"Cannot read the topic {options.Topic} at {servers}: {error.Message}", error);
            throw;
        }
    }

    /// <summary>Waits until the state contains the writes that other instances have acknowledged.</summary>
    public async Task CatchUpAsync()
    {
        if (!await TryCatchUpAsync(CatchUpTimeout))
            throw RegistryException.TimedOut($"Timed out reading the topic {_options.Topic}. Until Kafka is available, only loaded schemas are served.");
    }

    /// <summary>Like <see cref="CatchUpAsync"/>, but returns false on a timeout.</summary>
    public async Task<bool> TryCatchUpAsync(TimeSpan limit)
    {
        using var timeout = new CancellationTokenSource(limit, _time);
        try
        {
            await _reader.ReadAvailableAsync(timeout.Token);
            return true;
        }
        catch (Exception) when (timeout.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Decides on a change and commits it. If another instance writes in between, the decision is made again.</summary>
    public Task<T> WriteAsync<T>(Func<Change<T>> decide) => WriteAsync(new PendingWrite<T>(decide, _guard.MirrorChecks));

    /// <summary>Takes over a copied topic, even if a mirror appears to be running. Returns false if the topic needed no takeover.</summary>
    public async Task<bool> PromoteAsync()
    {
        var isPromoted = await WriteAsync(new PendingWrite<bool>(Decide, _guard.MirrorChecks) { IsPromotion = true });
        if (isPromoted)
            RegistryLogMessages.Promoted(_logger, _options.Topic, Promotion.SkippedIds);
        return isPromoted;

        Change<bool> Decide() => _origin.IsLocal ? new(false, []) : new(true, Promotion.ReserveIds(State));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _writes.WhenDrained();
        await _writer.CloseAsync();
        await _reader.DisposeAsync();
        if (_growth is not null)
            await _growth.DisposeAsync();
        await _admin.DisposeAsync();
    }

    private async Task<T> WriteAsync<T>(PendingWrite<T> write)
    {
        OneThread.LeaveCallersContext();
        using var timeout = new CancellationTokenSource(_options.WriteTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        using var place = _writes.Enter();
        try
        {
            await place.Turn.WaitAsync(linked.Token);
            for (var failures = 1; ; failures++)
            {
                try
                {
                    return await AttemptAsync(write, linked.Token);
                }
                catch (KafkaException error) when (!linked.IsCancellationRequested)
                {
                    await _writer.CloseAsync();
                    _guard.ThrowIfPermanent(error);
                    Interlocked.Increment(ref _writeRetries);
                    RegistryLogMessages.WriteRetried(_logger, _options.Topic, error.Message);
                    write.LastError = $" Last error: {error.Message}";
                }
                await Task.Delay(_backoff.After(failures), _time, linked.Token);
            }
        }
        catch (Exception error)
            when (linked.IsCancellationRequested && error is OperationCanceledException or KafkaException or { InnerException: KafkaException })
        {
            throw RegistryException.TimedOut(
                $"The write to the topic {_options.Topic} timed out, and may still be applied. Check that the brokers are reachable, and that there are "
                    + $"enough of them for offsets.topic.replication.factor and transaction.state.log.replication.factor.{write.LastError}"
            );
        }
    }

    private async Task<T> AttemptAsync<T>(PendingWrite<T> write, CancellationToken cancellationToken)
    {
        // A request that is rejected or changes nothing does not fence another instance.
        if (write.Change is null)
        {
            await _reader.ReadAvailableAsync(cancellationToken);
            write.Change = write.Decide();
            if (write.Change.Records.Count == 0)
                return write.Change.Result;
        }
        await _guard.CheckAsync(write.Change.Records, cancellationToken);
        RequireOriginal();
        if (!write.IsPromotion && !_origin.IsLocal)
            await _guard.RequireNoMirrorAsync(write.MirrorChecksAtArrival, cancellationToken);
        if (!_writer.HasClaim)
        {
            if (_mayLackTransactionLog)
                await TransactionLogSetup.EnsureAsync(_admin, _logger, cancellationToken);
            await _writer.ClaimAsync(cancellationToken);
            _mayLackTransactionLog = false;
            if (write.Receipt.IsCommitted)
                return write.Change.Result;
            write.Change = write.Decide();
            RequireOriginal();
        }

        // Other registries also read aborted records. Reserving the ID first means that even an aborted record never shares it with another schema.
        if (write.Change.Reservation is { } reservation)
            await _writer.CommitAsync([reservation], null, cancellationToken);
        if (write.Change.Records.Count > 0)
            await _writer.CommitAsync(write.Change.Records, write.Receipt = new WriteReceipt(), cancellationToken);
        return write.Change.Result;

        // A mirror that is down or cannot be seen may still deliver the source's changes, so only an operator knows that the topic can be taken over.
        void RequireOriginal()
        {
            if (!write.IsPromotion && _origin.IsRemote)
                throw _guard.Standby("was copied from another registry's");
        }
    }

    private sealed class PendingWrite<T>(Func<Change<T>> decide, int mirrorChecks)
    {
        public Func<Change<T>> Decide { get; } = decide;

        public int MirrorChecksAtArrival { get; } = mirrorChecks;

        public bool IsPromotion { get; init; }

        public Change<T>? Change { get; set; }

        public WriteReceipt Receipt { get; set; } = new();

        public string LastError { get; set; } = "";
    }
}
