using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// A controller-only node. It takes part in the metadata quorum and handles requests from brokers, tools and other controllers. <see cref="StartAsync"/>
/// returns when it is listening, whether or not it is the leader; <see cref="DisposeAsync"/> stops it.
/// </summary>
public sealed class ControllerNode : IAsyncDisposable
{
    private readonly ShutdownStack _shutdown;
    private readonly NodeCore _core;
    private readonly NodeMetrics _metrics;
    private readonly NodeHealth _health;

    private ControllerNode(
        NodeCore core,
        IReadOnlyList<NodeEndpoint> endpoints,
        NodeMetrics metrics,
        NodeHealth health,
        ShutdownStack shutdown,
        Task<Exception> failed
    )
    {
        _core = core;
        _metrics = metrics;
        _health = health;
        Failed = failed;
        _shutdown = shutdown;
        Endpoints = endpoints;
    }

    /// <summary>The id of the cluster.</summary>
    public string ClusterId => _core.Identity.ClusterId;

    /// <summary>The controller's advertised endpoints.</summary>
    public IReadOnlyList<NodeEndpoint> Endpoints { get; }

    /// <summary>
    /// Completes, with the reason, when the node can no longer follow its metadata log, or cannot apply a stored security setting at startup.
    /// Its owner then disposes it.
    /// </summary>
    public Task<Exception> Failed { get; }

    /// <summary>The endpoint for <c>/metrics</c> and <c>/health</c>, or null if <c>barnabas.metrics.listener</c> is not set.</summary>
    public System.Net.IPEndPoint? MetricsEndPoint => _health.EndPoint;

    /// <summary>The role-independent parts of the node, for the invariant checks of a simulated cluster.</summary>
    internal NodeCore Core => _core;

    /// <summary>Returns the current values of all metrics.</summary>
    public IReadOnlyList<MetricSample> ReadMetrics() => [.. _metrics.Read()];

    /// <summary>The id of the quorum leader, or null if unknown.</summary>
    public int? LeaderId => _core.Quorum.Raft.LeaderAndEpoch.LeaderId;

    /// <summary>Starts a controller and returns once it listens.</summary>
    /// <param name="config">Its configuration; process.roles is controller.</param>
    /// <param name="transport">The network.</param>
    /// <param name="disk">The file system.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The random number generator. It is used without locking and must not be shared.</param>
    /// <param name="loggers">The logger factory.</param>
    /// <param name="cancellation">Cancels startup.</param>
    /// <exception cref="Barnabas.Configuration.ConfigException">The configuration does not match the log directories.</exception>
    /// <exception cref="KafkaException">A log directory is used by another process.</exception>
    /// <exception cref="TransportException">A port cannot be bound.</exception>
    public static Task<ControllerNode> StartAsync(
        BrokerConfig config,
        ITransport transport,
        IDisk disk,
        TimeProvider time,
        Random random,
        ILoggerFactory loggers,
        CancellationToken cancellation = default
    ) => StartInAsync(config, new NodeEnvironment(transport, disk, time, random, loggers), cancellation);

    internal static async Task<ControllerNode> StartInAsync(BrokerConfig config, NodeEnvironment environment, CancellationToken cancellation)
    {
        environment = environment with { Loggers = RedactingLoggerFactory.For(config, environment.Loggers) };
        var logger = environment.Loggers.CreateLogger("Barnabas.Controller");
        foreach (var note in config.Notes)
            BrokerLogMessages.ConfigurationNote(logger, note);
        IneffectiveSettingsReporter.ReportStatic(config, logger);
        var shutdown = new ShutdownStack();
        var health = new NodeHealth();
        try
        {
            await health.StartAsync(config, environment, shutdown, logger, cancellation);
            await StartupValidation.RunAsync(config, environment, logger);
            var clusterId = await NodeDirectories.PrepareAsync(config, environment, logger, cancellation);
            BrokerLogMessages.Starting(logger, config.NodeId, clusterId, config.MetadataLogDir);
            health.MarkStarting("loading the metadata log");
            var core = await NodeCore.OpenAsync(config, clusterId, environment, shutdown, cancellation);
            return await ComposeAsync(core, shutdown, health);
        }
        catch (Exception error)
        {
            await shutdown.StopAfterFailureAsync(logger);
            if (RedactingLoggerFactory.Redact(config, error) is { } redacted)
                throw redacted;
            throw;
        }
    }

    /// <summary>Resigns leadership and stops. All acknowledged writes are durable.</summary>
    public ValueTask DisposeAsync()
    {
        _health.MarkStopping();
        return Failed.IsCompleted ? _shutdown.StopAfterFailureAsync(_core.Logger) : _shutdown.DisposeAsync();
    }

    private static async Task<ControllerNode> ComposeAsync(NodeCore core, ShutdownStack shutdown, NodeHealth health)
    {
        var dispatcher = core.CreateDispatcher(NodeApis.CreateForController(core), ListenerKind.Controller);
        var listeners = await ListenerSet.BindAsync(
            core.Config,
            new NodeReach(core.Config, core.Environment, core),
            core.Metadata,
            dispatcher,
            dispatcher,
            core.ConnectionQuotas,
            core.RejectedRequests,
            core.Environment.Time,
            core.NetworkLogger
        );
        shutdown.Add(listeners.DisposeAsync);
        listeners.Follow(core.DynamicConfig, core.ConnectionQuotas, core.NetworkLogger);

        var registration = new ControllerRegistrationManager(
            NodeLogs.Registration(core.Config, listeners.ControllerEndpoints, core.Environment.Random),
            core.Controller,
            core.Environment.Time,
            core.Logger
        );
        core.Quorum.Loader.InstallPublisher(core.Quotas);
        core.Quorum.Loader.InstallPublisher(new MetadataCachePublisher(core));
        var check = new DynamicConfigCheck(core, listeners);
        core.Quorum.Loader.InstallPublisher(check);
        core.Quorum.Loader.InstallPublisher(new IneffectiveSettingsReporter(core.Config, core.Logger));
        core.Quorum.Loader.InstallPublisher(registration);
        listeners.StartControllers();
        shutdown.Add(core.StartMembership().DisposeAsync);
        registration.Start();
        shutdown.Add(async () => await registration.StopAsync());
        var scrubbing = new LogScrubbing(core);
        shutdown.Add(scrubbing);
        var metrics = new NodeMetrics(core, listeners, scrubbing, broker: null);
        health.MarkServing(core, metrics, replicas: null);
        return new ControllerNode(core, listeners.ControllerEndpoints, metrics, health, shutdown, FirstAsync(core.Failed, check.Failed));

        static async Task<Exception> FirstAsync(Task<Exception> one, Task<Exception> other) => await await Task.WhenAny(one, other).Joined();
    }
}
