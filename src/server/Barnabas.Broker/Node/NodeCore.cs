using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Formation;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Logging;
using Barnabas.Metadata;
using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Storage.Journaling;
using Barnabas.Transport;
using Barnabas.Transport.Reach;
using Barnabas.Transport.Requests;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>The external dependencies of a node, which tests can replace.</summary>
/// <param name="Transport">The network.</param>
/// <param name="Disk">The file system.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">The random number generator. It is used without locking and must not be shared.</param>
/// <param name="Loggers">The logger factory.</param>
/// <param name="Loading">Receives log loading progress. Optional.</param>
internal sealed record NodeEnvironment(
    ITransport Transport,
    IDisk Disk,
    TimeProvider Time,
    Random Random,
    ILoggerFactory Loggers,
    IProgress<LogsLoaded>? Loading = null
)
{
    /// <summary>Called, possibly repeatedly, when the node has passed its local checks and its startup depends on other nodes.</summary>
    public Action? AwaitingPeers { get; init; }

    /// <summary>The default directories of the node's <see cref="FormatRecord"/>. Empty for a node inside a test process.</summary>
    public IReadOnlyList<string> RecordDirectories { get; init; } = [];

    /// <summary>The full path of the properties file, if that file alone configures the node. It identifies the node after an edit of log.dirs.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>The machine's network. Null for a node inside a test process, whose listeners serve every peer.</summary>
    public LocalNetwork? Network { get; init; }

    /// <summary>Opens a store that is not a directory of <see cref="Disk"/>. If it is unset or returns null, only such a directory can be used.</summary>
    public Func<Tiering.RemoteStorageOptions, Barnabas.Tiering.Stores.IRemoteStore?>? OpenRemoteStore { get; init; }

    /// <summary>The source of the limits for the objects and the producer state that are built from requests.</summary>
    public MemoryBudgets RequestBudgets { get; init; } = MemoryBudgets.OfProcess;

    /// <summary>The limits of the log directories' journals.</summary>
    public JournalOptions Journal { get; init; } = new();

    /// <summary>Creates a separate random number generator for one component.</summary>
    public Random NewRandom() => new(Random.Next());
}

/// <summary>The role-independent components of a node: log directories, the metadata log and quorum, and the controller channel.</summary>
internal sealed class NodeCore
{
    // Per log directory.
    private const int StorageThreads = 4;

    private BrokerEpoch? _cleanShutdownEpoch;

    private NodeCore(
        BrokerConfig config,
        string clusterId,
        NodeEnvironment environment,
        LogServices services,
        LogManager logs,
        NodeNetwork network,
        MetadataNode quorum,
        bool isNew
    )
    {
        Config = config;
        Environment = environment;
        Identity = new BrokerIdentity(config.NodeId, clusterId);
        Logger = environment.Loggers.CreateLogger("Barnabas.Broker");
        NetworkLogger = environment.Loggers.CreateLogger("Barnabas.Network");
        Evidence = new ClientEvidence(environment.Time, Logger);
        Services = services;
        Logs = logs;
        DirectoryAge = DirectoryAge.Of(config, logs, environment.Disk, isNew);
        Quorum = quorum;
        SecondCluster = new(config, clusterId, environment.Disk, quorum.Fail, Logger);
        DynamicConfig = new DynamicBrokerConfig(config, Logger);
        var redacting = environment.Loggers as RedactingLoggerFactory;
        if (redacting is not null)
            DynamicConfig.Changed += redacting.Update;
        DynamicConfig.Altered += network.Reconfigure;
        int? defaultFactor = config.IsSet(DefaultReplication.Key) ? config.DefaultReplicationFactor : null;
        var capacity = new ReplicaCapacity(config.NodeId, config.NumPartitions, defaultFactor, ReplicaCapacity.MaxReplicasOfProcess);
        Controller = new ControllerChannel(quorum, network, Metadata, capacity, environment.Time);
        VoterEndpoints = new VoterEndpointCheck(quorum, network, config.ControllerListenerNames[0], Logger);
        Quotas = new QuotaManagers(DynamicConfig, environment.Time);
        ConnectionQuotas = new ConnectionQuotas(ListenerSet.Limits(config), Quotas.Connections);
        Authorizer = AuthorizerOptions.Read(config) is { } rules
            ? new StandardAuthorizer(rules, environment.Loggers.CreateLogger("kafka.authorizer.logger"))
            : null;
        LogLevels = new RuntimeLoggerManager(config.NodeId, (redacting?.Inner ?? environment.Loggers) as ILoggerLevels ?? new FixedLevels(), Logger);
        HandlerMemory = new HandlerMemory(environment.RequestBudgets.Handlers, environment.Time, NetworkLogger);
        RequestMetrics = new RequestMetrics(environment.Time);
        RaftTraffic = network.RaftTraffic;
        Tracing = RequestTracing.Create(config, Metadata);
        if (Authorizer is not null)
            quorum.Loader.InstallPublisher(new SubnetAclReporter(Logger));
        if (config.IsController && config.FormatsEmptyDirectories)
            quorum.Loader.InstallPublisher(new BootstrapServersCheck(config, Logger));
    }

    public BrokerConfig Config { get; }

    public NodeEnvironment Environment { get; }

    public BrokerIdentity Identity { get; }

    public ILogger Logger { get; }

    public ILogger NetworkLogger { get; }

    public ClientEvidence Evidence { get; }

    public RejectedRequests RejectedRequests => Evidence.Rejections;

    /// <summary>The listeners of a broker. They are set before the first of them accepts a connection.</summary>
    public ListenerSet? BrokerListeners { get; set; }

    public LogServices Services { get; }

    public LogManager Logs { get; }

    public DirectoryAge DirectoryAge { get; }

    public MetadataNode Quorum { get; }

    public SecondClusterGuard SecondCluster { get; }

    /// <summary>The newest metadata that requests see.</summary>
    public MetadataCache Metadata { get; } = new();

    public DynamicBrokerConfig DynamicConfig { get; }

    public ControllerChannel Controller { get; }

    public VoterEndpointCheck VoterEndpoints { get; }

    public QuotaManagers Quotas { get; }

    public ConnectionQuotas ConnectionQuotas { get; }

    public StandardAuthorizer? Authorizer { get; }

    public RuntimeLoggerManager LogLevels { get; }

    public HandlerMemory HandlerMemory { get; }

    public RequestMetrics RequestMetrics { get; }

    public ConnectionTraffic RaftTraffic { get; }

    public RequestTracing? Tracing { get; }

    /// <summary>
    /// The component that maintains this controller's entry in the voter set. Null before <see cref="StartMembership"/> is called, and on a node without the
    /// controller role.
    /// </summary>
    public QuorumMembership? Membership { get; private set; }

    /// <summary>Completes, with the reason, when the node has to stop.</summary>
    public Task<Exception> Failed => Quorum.Failed;

    /// <summary>Makes the shutdown write the clean shutdown marker. Called once the broker can serve clients, and never on controller-only nodes.</summary>
    public void EnableCleanShutdownMarker(BrokerEpoch epoch) => _cleanShutdownEpoch = epoch;

    /// <summary>Opens the log directories, then starts loading the metadata log and participating in the quorum on background threads.</summary>
    public static async Task<NodeCore> OpenAsync(
        BrokerConfig config,
        string clusterId,
        NodeEnvironment environment,
        ShutdownStack shutdown,
        CancellationToken cancellation
    )
    {
        var logger = environment.Loggers.CreateLogger("Barnabas.Storage");
        var workers = new StorageWorkers(environment.Time, logger, StorageThreads);
        shutdown.Add(workers);
        var memory = MemoryBudgets.OfProcess;
        var disk = new ReserveBackedDisk(environment.Disk, LogDirStatus.MetadataLogName);
        var services = new LogServices
        {
            Disk = disk,
            Time = environment.Time,
            Random = environment.NewRandom(),
            Logger = logger,
            Workers = workers,
            Producers = NodeLogs.Producers(config),
            Stopping = cancellation,
            Loading = environment.Loading,
            Decompression = LogServices.DecompressionOf(memory.Decompression(config)),
            Journal = environment.Journal,
            TailCache = new(memory.TailCache),
            FetchMemory = new(memory.FetchResponses),
        };
        // The log manager holds the directory locks.
        var logs = await NodeLogs.OpenAsync(config, services, cancellation);
        var metadataDirectory = NodeLogs.MetadataDirectory(config, logs, logger);
        (environment.Disk as MonitoredDisk)?.Watch(logs.Directories.Select(directory => directory.State).Union([metadataDirectory]));
        disk.Reserve = logs.StartMetadataReserve(config.IsBroker);
        NodeCore? core = null;
        shutdown.Add(() =>
        {
            if (core?._cleanShutdownEpoch is { } epoch)
                logs.Shutdown(epoch.Value);
            else
                logs.Dispose();
            return ValueTask.CompletedTask;
        });
        var network = new NodeNetwork(OutgoingLogin.ToControllers(config), environment, environment.Loggers.CreateLogger("Barnabas.Network"));
        shutdown.Add(network.DisposeAsync);
        var isNew = !LogDirStatus.HasMetadataLog(environment.Disk, Path.GetFullPath(config.MetadataLogDir));
        var quorum = NodeLogs.OpenQuorum(config, metadataDirectory, services, network, environment.Random, environment.Loggers);
        shutdown.Add(quorum.DisposeAsync);
        LostMetadataCheck.Verify(quorum.Raft, logs, environment.Disk, config.MetadataLogDir);
        shutdown.Add(async () =>
        {
            if (!quorum.Failed.IsCompleted)
                await quorum.Raft.ResignAsync();
        });
        quorum.Start();
        return core = new NodeCore(config, clusterId, environment, services, logs, network, quorum, isNew);
    }

    /// <summary>Starts maintaining this controller's entry in the voter set.</summary>
    public QuorumMembership StartMembership() => Membership = new(Config, Identity.ClusterId, Quorum, Controller, VoterEndpoints, Environment.Time, Logger);

    /// <summary>Creates the request dispatcher for one kind of listener.</summary>
    public RequestDispatcher CreateDispatcher(ApiRegistry apis, ListenerKind kind) =>
        new(apis, kind, Authorizer, Quotas.Request, HandlerMemory, RequestMetrics, Tracing, Environment.Time, Logger) { Evidence = Evidence };

    /// <summary>Waits for a task, or throws if the node's metadata log fails first.</summary>
    /// <exception cref="Protocol.KafkaException">The node cannot follow its metadata log.</exception>
    public async Task UnlessFailedAsync(Task task, CancellationToken cancellation)
    {
        if (await Task.WhenAny(task, Quorum.Failed).WaitAsync(cancellation) == task)
            await task;
        else
            throw new Protocol.KafkaException(Protocol.ErrorCode.UnknownServerError, "The node cannot follow its metadata log", await Quorum.Failed);
    }
}
