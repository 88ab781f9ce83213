using Barnabas.Broker.Configuration;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// A broker node, which is also a controller if process.roles includes that role. <see cref="StartAsync"/> returns when it is ready for clients;
/// <see cref="DisposeAsync"/> stops it.
/// </summary>
public sealed class BrokerNode : IAsyncDisposable
{
    private readonly NodeCore _core;
    private readonly BrokerServer _broker;
    private readonly NodeHealth _health;
    private readonly ShutdownStack _shutdown;
    private int _stopped;

    private BrokerNode(NodeCore core, BrokerServer broker, NodeHealth health, ShutdownStack shutdown)
    {
        _core = core;
        _broker = broker;
        _health = health;
        _shutdown = shutdown;
    }

    /// <summary>The id of the cluster.</summary>
    public string ClusterId => _core.Identity.ClusterId;

    /// <summary>The advertised endpoint of each broker listener.</summary>
    public IReadOnlyList<NodeEndpoint> Endpoints => _broker.Listeners.BrokerEndpoints;

    internal NodeHealth Health => _health;

    /// <summary>The endpoint for <c>/metrics</c> and <c>/health</c>, or null if <c>barnabas.metrics.listener</c> is not set.</summary>
    public System.Net.IPEndPoint? MetricsEndPoint => _health.EndPoint;

    /// <summary>Completes, with the reason, when the node cannot follow its metadata log or use its log directories; its owner then disposes it.</summary>
    public Task<Exception> Failed => _broker.Failed;

    /// <summary>The replica manager, exposed for cluster simulation checks.</summary>
    internal Replication.ReplicaManager Replicas => _broker.Replicas;

    internal Barnabas.Coordination.Transactions.TransactionCoordinatorService Transactions => _broker.Transactions;

    /// <summary>The role-independent components, exposed for cluster simulation checks.</summary>
    internal NodeCore Core => _core;

    /// <summary>Updates the group counts and consumer lag, which involves other brokers and takes at most a few seconds.</summary>
    public Task RefreshMetricsAsync() => _broker.Metrics.RefreshAsync();

    /// <summary>Returns all metrics. Group counts and consumer lag are as of the last scrape or <see cref="RefreshMetricsAsync"/>.</summary>
    public IReadOnlyList<MetricSample> ReadMetrics() => [.. _broker.Metrics.Read()];

    /// <summary>Adds the metrics of another component in this process, such as a Connect worker, to <c>/metrics</c>.</summary>
    public void ServeAdditionalMetrics(Func<IEnumerable<MetricSample>> read) => _health.AdditionalMetrics = read;

    /// <summary>Counts a share group's acquired records in each partition that this node leads.</summary>
    public IReadOnlyDictionary<TopicPartition, long> CountLockedRecords(string groupId) => _broker.SharePartitions.CountLocked(groupId);

    /// <summary>Counts the records appended since startup, excluding logs that have been deleted.</summary>
    public long CountRecordsAppended() => _core.Logs.Logs.Sum(static log => log.RecordsAppended);

    /// <summary>Starts a node and waits until it serves clients.</summary>
    /// <param name="config">The node configuration; process.roles must include broker.</param>
    /// <param name="transport">The network.</param>
    /// <param name="disk">The file system.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The random number generator. It is used without locking and must not be shared.</param>
    /// <param name="loggers">The logger factory.</param>
    /// <param name="cancellation">Cancels startup. Started components are stopped, and unfinished log recovery resumes at the next start.</param>
    /// <param name="loading">Receives log loading progress from multiple threads. Optional.</param>
    /// <exception cref="OperationCanceledException">The start was cancelled.</exception>
    /// <exception cref="Barnabas.Configuration.ConfigException">
    /// The configuration does not match the log directories or requires an unavailable feature.
    /// </exception>
    /// <exception cref="KafkaException">A log directory is used by another process, or the controller rejects the broker.</exception>
    /// <exception cref="TransportException">A port cannot be bound.</exception>
    public static Task<BrokerNode> StartAsync(
        BrokerConfig config,
        ITransport transport,
        IDisk disk,
        TimeProvider time,
        Random random,
        ILoggerFactory loggers,
        CancellationToken cancellation = default,
        IProgress<LogsLoaded>? loading = null
    ) => StartInAsync(config, new NodeEnvironment(transport, disk, time, random, loggers, loading), cancellation);

    internal static async Task<BrokerNode> StartInAsync(BrokerConfig config, NodeEnvironment environment, CancellationToken cancellation)
    {
        var (time, startedAt) = (environment.Time, environment.Time.GetTimestamp());
        environment = environment with { Loggers = RedactingLoggerFactory.For(config, environment.Loggers) };
        var logger = environment.Loggers.CreateLogger("Barnabas.Broker");
        foreach (var note in config.Notes)
            BrokerLogMessages.ConfigurationNote(logger, note);
        IneffectiveSettingsReporter.ReportStatic(config, logger);
        var shutdown = new ShutdownStack();
        var health = new NodeHealth();
        try
        {
            await health.StartAsync(config, environment, shutdown, logger, cancellation);
            var remoteStorage = await StartupValidation.RunAsync(config, environment, logger);
            var clusterId = await NodeDirectories.PrepareAsync(config, environment, logger, cancellation);
            BrokerLogMessages.Starting(logger, config.NodeId, clusterId, string.Join(",", config.LogDirs));
            health.MarkStarting("loading the metadata log");
            var core = await NodeCore.OpenAsync(config, clusterId, environment, shutdown, cancellation);
            health.MarkQuorumOpened(core);
            var broker = await new BrokerStartup(core, remoteStorage, shutdown, health, cancellation).RunAsync();
            broker.Listeners.StartBroker();
            health.MarkServing(core, broker.Metrics, broker.Replicas, broker.Coordinators);
            BrokerLogMessages.Started(logger, config.NodeId, (long)time.GetElapsedTime(startedAt).TotalMilliseconds);
            return new BrokerNode(core, broker, health, shutdown);
        }
        catch (Exception error)
        {
            health.MarkStopping();
            await shutdown.StopAfterFailureAsync(logger);
            if (RedactingLoggerFactory.Redact(config, error) is { } redacted)
                throw redacted;
            throw;
        }
    }

    /// <summary>
    /// Shuts down gracefully: hands over leadership, stops accepting requests, flushes the logs, and writes checkpoints and the clean shutdown marker.
    /// Idempotent.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
            return;
        var time = _core.Environment.Time;
        var startedAt = time.GetTimestamp();
        BrokerLogMessages.Stopping(_core.Logger, _core.Config.NodeId);
        _health.MarkStopping();
        if (Failed.IsCompleted)
        {
            await _shutdown.StopAfterFailureAsync(_core.Logger);
            return;
        }
        await _shutdown.DisposeAsync();
        BrokerLogMessages.Stopped(_core.Logger, _core.Config.NodeId, (long)time.GetElapsedTime(startedAt).TotalMilliseconds);
    }
}
