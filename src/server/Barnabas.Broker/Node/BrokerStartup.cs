using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tiering;
using Barnabas.Broker.Topics;
using Barnabas.Broker.Transactions;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Node;

/// <summary>
/// The startup sequence of a node's broker role. Each step adds its components to the shutdown stack, so the order of the steps also determines the shutdown
/// order. An instance runs once.
/// </summary>
internal sealed class BrokerStartup(
    NodeCore core,
    RemoteStorageOptions? remoteStorage,
    ShutdownStack shutdown,
    NodeHealth health,
    CancellationToken cancellation
)
{
    private static readonly TimeSpan ControlledShutdownTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FencingPropagationDelay = TimeSpan.FromMilliseconds(250);

    private BrokerConfig Config => core.Config;

    private TimeProvider Time => core.Environment.Time;

    private MetadataLoader Loader => core.Quorum.Loader;

    /// <summary>Creates and registers the broker, and returns when the controller has unfenced it.</summary>
    /// <exception cref="Protocol.KafkaException">The controller rejects the registration.</exception>
    public async Task<BrokerServer> RunAsync()
    {
        var epoch = new BrokerEpoch();
        var brokers = CreateBrokerNetwork();
        var replication = new ReplicationServices(core, epoch, brokers, remoteStorage, shutdown);
        if (replication.Replicas.Tiering is { } tiering)
            await tiering.CheckStoreAsync(cancellation);
        var coordinators = new CoordinatorServices(core, epoch, brokers, replication, shutdown);
        var services = CreateApiServices(brokers, replication, coordinators);
        var listeners = await BindListenersAsync(services);
        SubscribeToConfigChanges(listeners);
        var publisher = CreateMetadataPublisher(services);
        var cachePublisher = InstallInitialPublishers(services);

        var controllerRegistration = StartControllerRole(listeners);
        core.Environment.AwaitingPeers?.Invoke();
        await WaitForQuorumAsync(listeners);

        replication.Directories.BeforeRegistration(Loader.Image);
        var lifecycle = await RegisterAsync(epoch, listeners, publisher);
        // After the broker's registration, because a voter that has registered only as a controller does not count for the default replication factor.
        controllerRegistration?.Start();
        await LoadLogsAsync(publisher, cachePublisher, listeners);
        await ReportReplicaDirectoriesAsync(replication);
        await UnfenceAsync(lifecycle, listeners);
        StartReplicationLoops(replication);
        await WaitUntilListedInMetadataAsync(controllerRegistration);
        coordinators.Start();
        StartInternalTopicReplication();
        var scrubbing = StartScrubbingAndRepair(brokers);
        EnableGracefulShutdown(epoch, lifecycle);
        return new BrokerServer
        {
            Replicas = services.Replicas,
            Listeners = listeners,
            Coordinators = coordinators.Monitor,
            Metrics = CreateMetrics(services, listeners, scrubbing),
            SharePartitions = services.SharePartitions,
            Transactions = services.Transactions,
            Failed = FirstFailureAsync(lifecycle),
        };
    }

    private BrokerNetwork CreateBrokerNetwork()
    {
        var peers = new NodeNetwork(OutgoingLogin.ToBrokers(Config), core.Environment, core.Logger, ReplicaFetchers.ReceiveBufferBytes(Config));
        shutdown.Add(peers.DisposeAsync);
        core.DynamicConfig.Altered += peers.Reconfigure;
        return new BrokerNetwork(peers, core.Metadata, Config.InterBrokerListenerName);
    }

    private BrokerServices CreateApiServices(BrokerNetwork brokers, ReplicationServices replication, CoordinatorServices coordinators) =>
        new()
        {
            Replicas = replication.Replicas,
            EndOffsets = new EndOffsets(Config.NodeId, replication.Replicas, brokers, core.Metadata),
            Reachability = replication.Reachability,
            Moves = replication.Moves,
            Groups = coordinators.Groups,
            RemoteGroupCoordinators = new RemoteGroupCoordinators(Config.NodeId, brokers, Time),
            ProducerIds = coordinators.ProducerIds,
            Transactions = coordinators.Transactions,
            TransactionCoordinators = new TransactionCoordinators(Config.NodeId, coordinators.Transactions, brokers, core.Metadata),
            TransactionMarkers = coordinators.TransactionMarkers,
            ShareCoordinator = coordinators.Sharing.Coordinator,
            ShareState = coordinators.Sharing.State,
            SharePartitions = coordinators.Sharing.Partitions,
            FetchSessions = new FetchSessionCache(
                Config.GetInt("max.incremental.fetch.session.cache.slots"),
                Time,
                core.Environment.NewRandom(),
                Processors.Count
            ),
            AutoTopicCreation = coordinators.AutoTopicCreation,
            ClientTelemetry = new ClientTelemetry(Config.GetInt("telemetry.max.bytes"), core.Services.Decompression, core.Environment.NewRandom(), Time),
        };

    private async Task<ListenerSet> BindListenersAsync(BrokerServices services)
    {
        var apis = NodeApis.CreateForBroker(core, services);
        var listeners = await ListenerSet.BindAsync(
            Config,
            new NodeReach(Config, core.Environment, core),
            core.Metadata,
            core.CreateDispatcher(apis, ListenerKind.Broker),
            core.CreateDispatcher(apis, ListenerKind.Controller),
            core.ConnectionQuotas,
            core.RejectedRequests,
            Time,
            core.NetworkLogger
        );
        shutdown.Add(listeners.DisposeAsync);
        core.BrokerListeners = listeners;
        return listeners;
    }

    private void SubscribeToConfigChanges(ListenerSet listeners)
    {
        core.DynamicConfig.Changed += changed => core.Logs.Cleaner.Reconfigure(NodeLogs.Cleaner(changed));
        core.DynamicConfig.Changed += changed => core.Services.Producers = NodeLogs.Producers(changed);
        listeners.Follow(core.DynamicConfig, core.ConnectionQuotas, core.NetworkLogger);
        core.Logs.Cordon(Config.CordonedLogDirs);
        core.DynamicConfig.Changed += changed => core.Logs.Cordon(changed.CordonedLogDirs);
    }

    private BrokerMetadataPublisher CreateMetadataPublisher(BrokerServices services) =>
        new(
            Config.NodeId,
            core.Logs,
            services.Replicas,
            core.Metadata,
            core.DynamicConfig,
            services.Groups,
            services.ShareCoordinator,
            services.SharePartitions,
            services.Transactions,
            core.Authorizer,
            core.Logger
        );

    /// <returns>The publisher that updates the metadata cache until the broker has registered.</returns>
    private MetadataCachePublisher InstallInitialPublishers(BrokerServices services)
    {
        Loader.InstallPublisher(core.Quotas);
        Loader.InstallPublisher(services.ClientTelemetry);
        Loader.InstallPublisher(new IneffectiveSettingsReporter(Config, core.Logger, hasRemoteStorage: remoteStorage is not null));
        var cachePublisher = new MetadataCachePublisher(core);
        Loader.InstallPublisher(cachePublisher);
        return cachePublisher;
    }

    /// <returns>The registration to start when there is an active controller, or null on a broker-only node.</returns>
    private ControllerRegistrationManager? StartControllerRole(ListenerSet listeners)
    {
        if (!Config.IsController)
            return null;
        var request = NodeLogs.Registration(Config, listeners.ControllerEndpoints, core.Environment.Random);
        var registration = new ControllerRegistrationManager(request, core.Controller, Time, core.Logger);
        Loader.InstallPublisher(registration);
        shutdown.Add(async () => await registration.StopAsync());
        listeners.StartControllers();
        shutdown.Add(core.StartMembership().DisposeAsync);
        return registration;
    }

    /// <summary>Waits for an active controller and its metadata, then checks that this broker can run with the stored configuration.</summary>
    private async Task WaitForQuorumAsync(ListenerSet listeners)
    {
        health.MarkStarting("waiting for the controller quorum");
        await core.UnlessFailedAsync(RegistrationTimeout.WaitForMetadataAsync(Config, core.Quorum, Time), cancellation);
        DynamicConfigCheck.Run(core, listeners);
        if (remoteStorage is null)
            TieredStorageCheck.Run(Config, core.Environment.Disk, Loader.Image);
    }

    private async Task<BrokerLifecycle> RegisterAsync(BrokerEpoch epoch, ListenerSet listeners, BrokerMetadataPublisher publisher)
    {
        // A shutdown was not clean if logs were removed after it: the broker must then leave the ELR.
        var hasAllLogs = ReplicaDirectories.HasAllEligibleReplicas(Loader.Image, Config.NodeId, core.Logs, core.Environment.Disk);
        var request = NodeLogs.Registration(Config, core.Identity, listeners.BrokerEndpoints, core.Logs, core.Environment.Random);
        if (!hasAllLogs)
            request.PreviousBrokerEpoch = -1;
        if (remoteStorage is not null)
            request.Features.Add(new() { Name = RemoteLogMetadataGuard.BrokerFeature, MaxSupportedVersion = 1 });
        var lifecycle = new BrokerLifecycle(request, epoch, Config, core.Controller, Loader, core.Metadata, core.Logs, publisher, Time, core.Logger);
        // Runs after the handler that cordons log directories, so that the heartbeat reports them.
        core.DynamicConfig.Changed += _ => lifecycle.Wake();
        shutdown.Add(async () => await lifecycle.StopAsync());
        health.MarkStarting("registering with the controller");
        await core.UnlessFailedAsync(lifecycle.RegisterAsync(), cancellation);
        return lifecycle;
    }

    // Only after registration: older metadata may list this broker as the leader although it lost records in a power failure that other replicas still have.
    private async Task LoadLogsAsync(BrokerMetadataPublisher publisher, MetadataCachePublisher cachePublisher, ListenerSet listeners)
    {
        health.MarkStarting("loading and recovering logs");
        Loader.InstallPublisher(publisher, insteadOf: cachePublisher);
        await core.UnlessFailedAsync(publisher.FirstPublished, cancellation);
        // Again, for the metadata that arrived during the registration.
        DynamicConfigCheck.Run(core, listeners);
    }

    // The controller elects leaders when it unfences this broker, so it must know the directories of the replicas first.
    private async Task ReportReplicaDirectoriesAsync(ReplicationServices replication)
    {
        Loader.InstallPublisher(replication.Directories);
        await core.UnlessFailedAsync(replication.Directories.FirstPublished, cancellation);
        replication.Assignments.Start();
        shutdown.Add(async () => await replication.Assignments.StopAsync());
        await core.UnlessFailedAsync(replication.Assignments.Drained, cancellation);
    }

    private Task UnfenceAsync(BrokerLifecycle lifecycle, ListenerSet listeners)
    {
        // The ports open first, because the controller fences an unfenced broker whose port refuses a connection.
        listeners.OpenBrokerPorts();
        health.MarkStarting("waiting for the controller to unfence this broker");
        return core.UnlessFailedAsync(lifecycle.ServeAsync(), cancellation);
    }

    private void StartReplicationLoops(ReplicationServices replication)
    {
        replication.LogComparison.Start();
        shutdown.Add(replication.LogComparison.DisposeAsync);
        replication.IsrUpdates.Start();
        shutdown.Add(replication.IsrUpdates.DisposeAsync);
        if (replication.Replicas.Tiering is not { } tiering)
            return;
        Loader.InstallPublisher(tiering);
        tiering.Start();
    }

    private Task WaitUntilListedInMetadataAsync(ControllerRegistrationManager? controllerRegistration)
    {
        var listed = core.Metadata.WaitAsync(
            image => image.Cluster.AliveBroker(Config.NodeId) is not null && controllerRegistration?.IsDone(image) != false,
            Timeout.InfiniteTimeSpan,
            Time
        );
        return core.UnlessFailedAsync(listed, cancellation);
    }

    private void StartInternalTopicReplication()
    {
        var internalTopics = new InternalTopicReplication(Config, core.Controller, Time, core.Logger);
        Loader.InstallPublisher(internalTopics);
        internalTopics.Start();
        shutdown.Add(internalTopics.DisposeAsync);
    }

    private LogScrubbing StartScrubbingAndRepair(BrokerNetwork brokers)
    {
        var repairer = new ReplicaRepairer(Config.NodeId, core.Services.Faults.Damaged, brokers, core.Metadata, Time, core.Services.Logger);
        repairer.Start();
        shutdown.Add(repairer.DisposeAsync);
        var scrubbing = new LogScrubbing(core);
        shutdown.Add(scrubbing);
        return scrubbing;
    }

    // Must be the last step, so that leadership moves away before any component stops.
    private void EnableGracefulShutdown(BrokerEpoch epoch, BrokerLifecycle lifecycle)
    {
        core.EnableCleanShutdownMarker(epoch);
        if (Config.GetBoolean("controlled.shutdown.enable"))
            shutdown.Add(() => RunControlledShutdownAsync(lifecycle));
    }

    private async ValueTask RunControlledShutdownAsync(BrokerLifecycle lifecycle)
    {
        if (await Task.WhenAny(lifecycle.ShutDownAsync(ControlledShutdownTimeout), core.Quorum.Failed) == core.Quorum.Failed)
            BrokerLogMessages.MetadataFailed(core.Logger, await core.Quorum.Failed);
        // Without another controller, brokers can fetch this broker's fencing only from this node. They would list it until it returns.
        var cluster = core.Metadata.Image.Cluster;
        if (Config.IsController && cluster.Controllers.Count == 1 && cluster.Brokers.Any(broker => broker.Key != Config.NodeId && !broker.Value.Fenced))
            await Task.Delay(FencingPropagationDelay, Time);
    }

    private NodeMetrics CreateMetrics(BrokerServices services, ListenerSet listeners, LogScrubbing scrubbing)
    {
        var coordinators = new CoordinatorMetrics(services.Groups, services.Transactions, services.ShareCoordinator);
        var groups = new GroupMetrics(services.Groups, services.EndOffsets, core.Metadata, Config.GetInt("barnabas.metrics.max.group.series"), Time);
        var broker = new BrokerMetrics(services.Replicas, services.FetchSessions, groups, services.ClientTelemetry, coordinators);
        return new NodeMetrics(core, listeners, scrubbing, broker);
    }

    private async Task<Exception> FirstFailureAsync(BrokerLifecycle lifecycle) => await await Task.WhenAny(core.Failed, lifecycle.Failed);
}
