using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Bootstrap;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Raft;
using Barnabas.Raft.Driver;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata;

/// <summary>
/// Wires together a node's Raft driver, controller and metadata loader. Open it, start it, install publishers (before or after starting), and wait for
/// <see cref="CaughtUp"/>.
/// </summary>
public sealed class MetadataNode : IAsyncDisposable
{
    private readonly bool _isAlone;
    private readonly TaskCompletionSource _stopRequested = new();

    private MetadataNode(RaftDriver raft, QuorumController? controller, MetadataLoader loader, bool isAlone)
    {
        _isAlone = isAlone;
        Raft = raft;
        Controller = controller;
        Loader = loader;
        Failed = FirstFailureAsync();
    }

    /// <summary>The Raft driver.</summary>
    public RaftDriver Raft { get; }

    /// <summary>The controller, or null if the node does not have the controller role.</summary>
    public QuorumController? Controller { get; }

    /// <summary>The loader that provides the current metadata image.</summary>
    public MetadataLoader Loader { get; }

    /// <summary>Completes when this node has caught up with the metadata log and, if it is the only voter, has become the active controller.</summary>
    public Task CaughtUp => _isAlone ? Task.WhenAll(Controller!.BecameActive, Loader.CaughtUp) : Loader.CaughtUp;

    /// <summary>Completes with the exception if a metadata component fails fatally; otherwise never completes.</summary>
    public Task<Exception> Failed { get; }

    /// <summary>Opens the metadata log of a formatted directory.</summary>
    /// <param name="config">The node's configuration.</param>
    /// <param name="properties">The <c>meta.properties</c> of the metadata log directory.</param>
    /// <param name="services">The services shared by all logs.</param>
    /// <param name="logDirectory">The state of the metadata log directory.</param>
    /// <param name="network">Sends Raft requests to other controllers.</param>
    /// <param name="random">The random generator for topic ids and replica placement.</param>
    /// <param name="loggers">The logger factory.</param>
    /// <param name="ownThreads">False when the owner drains the loops itself, as simulations do.</param>
    /// <exception cref="RaftConfigurationException">The quorum configuration is not valid for this node.</exception>
    /// <exception cref="InvalidDataException">A file is damaged, or the directory is not formatted.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static MetadataNode Open(
        BrokerConfig config,
        MetaProperties properties,
        LogServices services,
        LogDirectoryState logDirectory,
        IRaftNetwork network,
        Random random,
        ILoggerFactory loggers,
        bool ownThreads = true
    )
    {
        var clusterId = properties.ClusterId ?? throw new InvalidDataException($"The meta.properties file in {config.MetadataLogDir} has no cluster.id.");
        var raft = RaftDriver.Open(
            new RaftOptions
            {
                NodeId = config.NodeId,
                DirectoryId = properties.DirectoryId ?? Uuid.Zero,
                ClusterId = clusterId,
                Endpoints = Endpoints(config),
                ElectionTimeout = TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.election.timeout.ms")),
                FetchTimeout = TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.fetch.timeout.ms")),
                ElectionBackoffMax = TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.election.backoff.max.ms")),
                RequestTimeout = TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.request.timeout.ms")),
                RetryBackoff = TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.retry.backoff.ms")),
                BootstrapServers = [.. config.QuorumBootstrapServers.Select(server => new VoterEndpoint("", server.Host, server.Port))],
                Network = network,
                Random = new Random(random.Next()),
                LogDirectory = Path.Combine(config.MetadataLogDir, "__cluster_metadata-0"),
                StaticVoters = StaticVoters(config),
                PlaintextListeners = [.. config.AdvertisedControllerListeners.Where(IsPlaintext).Select(listener => listener.ListenerName)],
                RetentionMaxBytes = config.GetLong("metadata.max.retention.bytes"),
                RetentionMaxMs = config.GetLong("metadata.max.retention.ms"),
                OwnThread = ownThreads,
            },
            new MetadataLogConfig { SegmentBytes = config.GetInt("metadata.log.segment.bytes"), SegmentMs = config.GetLong("metadata.log.segment.ms") },
            services,
            logDirectory,
            loggers.CreateLogger<RaftDriver>()
        );
        var loader = new MetadataLoader(
            raft,
            new MetadataLoaderOptions
            {
                MaxBytesBetweenSnapshots = config.GetLong("metadata.log.max.record.bytes.between.snapshots"),
                MaxSnapshotInterval = config.GetInterval("metadata.log.max.snapshot.interval.ms"),
                SupportedFeatures = config.IsController ? ControllerOptions.SupportedFeaturesOf(config.UnstableFeatureVersionsEnable) : null,
                OwnThread = ownThreads,
            },
            services.Time,
            loggers.CreateLogger<MetadataLoader>()
        );
        var controller = config.IsController
            ? new QuorumController(
                new ControllerOptions
                {
                    ClusterId = clusterId,
                    Config = config,
                    Bootstrap = BootstrapMetadata.Read(services.Disk, config.MetadataLogDir),
                    OwnThread = ownThreads,
                },
                raft,
                services.Time,
                random,
                loggers.CreateLogger<QuorumController>()
            )
            : null;
        var isOnlyVoter = raft.Describe().VoterNodes.Voters is { Count: 1 } voters && voters.ContainsKey(config.NodeId) && !raft.IsMissingRecords;
        return new MetadataNode(raft, controller, loader, controller is not null && isOnlyVoter);
    }

    /// <summary>Registers the loader and controller as Raft listeners and starts the Raft driver.</summary>
    public void Start()
    {
        Raft.Register(Loader);
        if (Controller is not null)
            Raft.Register(Controller);
        Raft.Start();
    }

    /// <summary>Shuts down the controller, the Raft driver and the loader, in that order. All appended records are durable afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Controller is not null)
            await Controller.DisposeAsync();
        await Raft.DisposeAsync();
        await Loader.DisposeAsync();
    }

    private static IReadOnlyList<VoterEndpoint> Endpoints(BrokerConfig config) =>
        [.. config.AdvertisedControllerListeners.Select(l => new VoterEndpoint(l.ListenerName, l.Host.Length > 0 ? l.Host : config.HostName, l.Port))];

    private static bool IsPlaintext(Endpoint listener) => listener.SecurityProtocol == SecurityProtocol.Plaintext;

    private static VoterSet StaticVoters(BrokerConfig config)
    {
        var listener = config.ControllerListenerNames.Count > 0 ? config.ControllerListenerNames[0] : "CONTROLLER";
        return VoterSet.Of(config.QuorumVoters.Select(v => new Voter(new ReplicaKey(v.Id, Uuid.Zero), [new VoterEndpoint(listener, v.Host, v.Port)], 0, 0)));
    }

    /// <summary>Completes <see cref="Failed"/>, because the node must not use this metadata any longer.</summary>
    public void Fail(Exception reason) => _stopRequested.TrySetException(reason);

    private async Task<Exception> FirstFailureAsync()
    {
        List<Task> parts = [Raft.Completion, Loader.Completion, _stopRequested.Task];
        if (Controller is not null)
            parts.Add(Controller.Completion);
        while (true)
        {
            var ended = await Task.WhenAny(parts);
            if (ended.Exception is { } failure)
            {
                // No controller is active while a failed one leads the quorum, and its node can take long to stop. The driver logs its own failure.
                _ = Raft.ResignAsync();
                return failure.InnerException ?? failure;
            }
            parts.Remove(ended);
        }
    }
}
