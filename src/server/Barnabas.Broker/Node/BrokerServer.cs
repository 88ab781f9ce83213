using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Sharing;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Topics;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;
using TopicNames = Barnabas.Broker.Cache.TopicNames;

namespace Barnabas.Broker.Node;

/// <summary>The broker role of a node: replicas, coordinators, client listeners and cluster membership.</summary>
internal sealed class BrokerServer
{
    private static readonly TimeSpan ControlledShutdownTimeout = TimeSpan.FromSeconds(5);

    private BrokerServer(ReplicaManager replicas, ListenerSet listeners, NodeMetrics metrics, SharePartitionManager sharePartitions, Task<Exception> failed)
    {
        Failed = failed;
        SharePartitions = sharePartitions;
        Replicas = replicas;
        Listeners = listeners;
        Metrics = metrics;
    }

    public ReplicaManager Replicas { get; }

    /// <summary>The bound listeners. The owner starts accepting client connections.</summary>
    public ListenerSet Listeners { get; }

    public NodeMetrics Metrics { get; }

    public SharePartitionManager SharePartitions { get; }

    /// <summary>Completes, with the reason, when the node cannot follow its metadata log or must stop because of failed log directories.</summary>
    public Task<Exception> Failed { get; }

    /// <summary>Creates and registers the broker, and returns when the controller has unfenced it.</summary>
    /// <exception cref="Protocol.KafkaException">The controller rejects the registration.</exception>
    public static async Task<BrokerServer> StartAsync(NodeCore core, ShutdownStack parts, NodeHealth health, CancellationToken cancellation)
    {
        var (config, metadata, dynamicConfig, logs, logger) = (core.Config, core.Metadata, core.DynamicConfig, core.Logs, core.Logger);
        var (environment, time, loggers) = (core.Environment, core.Environment.Time, core.Environment.Loggers);
        BrokerLifecycle? lifecycle = null;

        var peers = new NodeNetwork(OutgoingLogin.ToBrokers(config), environment, logger, ReplicaFetchers.ReceiveBufferBytes(config));
        parts.Add(peers.DisposeAsync);
        dynamicConfig.Altered += peers.Reconfigure;
        var brokers = new BrokerNetwork(peers, metadata, config.InterBrokerListenerName);
        var rules = new ReplicationContext(config.NodeId, metadata, dynamicConfig, time);
        var replicas = new ReplicaManager(rules, logs, metadata, dynamicConfig, logger);
        logs.Cleaner.HasLaggingReplica = partition => replicas.Find(partition)?.Registration is not { } known || known.Isr.Length < known.Replicas.Length;
        var fetchers = new ReplicaFetchers(
            new ReplicaFetcherContext(
                config.NodeId,
                () => lifecycle?.BrokerEpoch ?? -1,
                brokers,
                new ReplicationQuota(ThrottleSides.Follower, dynamicConfig, time),
                replicas.SuspendTiered,
                dynamicConfig,
                time,
                logger
            )
        );
        parts.Add(fetchers.DisposeAsync);
        dynamicConfig.Changed += fetchers.Reconfigure;
        var assignments = new AssignmentsManager(config.NodeId, core.Controller, time, logger);
        var isrUpdates = new AlterPartitionManager(
            config.NodeId,
            () => lifecycle!.BrokerEpoch,
            replicas,
            rules,
            new UnreachableLeaderCheck(rules, logs, assignments, metadata, dynamicConfig, logger),
            core.Controller,
            time,
            logger
        );
        rules.IsrChangeProposed = isrUpdates.Add;
        var moves = new ReplicaAlterLogDirsManager(replicas, logs, core.Services.Workers, assignments, metadata, dynamicConfig, time, logger)
        {
            Moved = fetchers.OnMoved,
        };
        replicas.RoleChanged = (partition, isHere) =>
        {
            fetchers.Update(partition, isHere);
            if (!isHere)
                moves.Remove(partition);
        };
        replicas.ReplicaSuspended = partition => assignments.Assign(partition, Metadata.Image.DirectoryId.Lost);
        var logEnds = new ReplicaLogEnds(config.NodeId, brokers, logger);
        var nominator = new LeaderNominator(config.NodeId, logs, logEnds, core.Controller, metadata, time, logger);
        var comparison = new ReplicaLogComparison(config.NodeId, logs, assignments, logEnds, nominator, metadata, time, logger);
        var directories = new ReplicaDirectories(config.NodeId, logs, replicas, assignments, moves, comparison, metadata, logger);
        replicas.ReplicaCreated = directories.OnCreated;
        logs.RoomChecked += new DiskFullHandler(config.NodeId, replicas, rules, assignments, metadata).CheckDirectory;
        var autoTopicCreation = new AutoTopicCreation(core.Controller, metadata, dynamicConfig, time, logger);
        var sharing = new ShareGroupServices(config, replicas, metadata, dynamicConfig, autoTopicCreation, brokers, time, environment.NewRandom(), loggers);
        parts.Add(sharing);
        var groups = new GroupCoordinatorService(
            CoordinatorConfigs.Groups(config),
            CoordinatorConfigs.GroupRuntime(config),
            new CoordinatorLogs(replicas, static () => 0),
            time,
            environment.NewRandom(),
            OneThread.Scheduler,
            loggers.CreateLogger("Barnabas.GroupCoordinator")
        )
        {
            ResolveSetting = CoordinatorConfigs.GroupSettings(dynamicConfig),
        };
        parts.Add(groups);
        var producerIds = new ProducerIdManager(config.NodeId, () => lifecycle!.BrokerEpoch, core.Controller);
        var markers = new TransactionMarkerAppender(replicas, groups, topic => MinInSyncReplicas.Of(metadata.Image, topic, dynamicConfig.Current), time);
        var transactionLogger = loggers.CreateLogger("Barnabas.TransactionCoordinator");
        var transactions = new TransactionCoordinatorService(
            CoordinatorConfigs.Transactions(config),
            CoordinatorConfigs.TransactionRuntime(config),
            new CoordinatorLogs(replicas, () => MinInSyncReplicas.Of(metadata.Image, TopicNames.TransactionState, dynamicConfig.Current)),
            new TransactionMarkerWriter(config.NodeId, metadata, markers, brokers, time, transactionLogger),
            producerIds.NextAsync,
            () => TransactionVersions.Of(metadata),
            time,
            environment.NewRandom(),
            OneThread.Scheduler,
            transactionLogger
        );
        parts.Add(transactions);

        var services = new BrokerServices
        {
            Replicas = replicas,
            EndOffsets = new EndOffsets(config.NodeId, replicas, brokers, metadata),
            Moves = moves,
            Groups = groups,
            ProducerIds = producerIds,
            Transactions = transactions,
            TransactionCoordinators = new TransactionCoordinators(config.NodeId, transactions, brokers, metadata),
            TransactionMarkers = markers,
            ShareCoordinator = sharing.Coordinator,
            ShareState = sharing.State,
            SharePartitions = sharing.Partitions,
            FetchSessions = new FetchSessionCache(config.GetInt("max.incremental.fetch.session.cache.slots"), time, environment.NewRandom()),
            AutoTopicCreation = autoTopicCreation,
            ClientTelemetry = new ClientTelemetry(config.GetInt("telemetry.max.bytes"), core.Services.Decompression, environment.NewRandom(), time),
            TopicMetrics = new TopicMetrics(),
        };
        var apis = NodeApis.CreateForBroker(core, services);
        var listeners = await ListenerSet.BindAsync(
            config,
            environment.Transport,
            metadata,
            core.Dispatch(apis, ListenerKind.Broker),
            core.Dispatch(apis, ListenerKind.Controller),
            core.ConnectionQuotas,
            time,
            core.NetworkLogger
        );
        parts.Add(listeners.DisposeAsync);
        FollowConfiguration(core, listeners, () => lifecycle?.Wake());

        var publisher = new BrokerMetadataPublisher(
            config.NodeId,
            logs,
            replicas,
            metadata,
            dynamicConfig,
            groups,
            sharing.Coordinator,
            sharing.Partitions,
            transactions,
            core.Authorizer,
            logger
        );
        core.Quorum.Loader.InstallPublisher(core.Quotas);
        core.Quorum.Loader.InstallPublisher(services.ClientTelemetry);
        core.Quorum.Loader.InstallPublisher(new IneffectiveSettingsReporter(config, logger));
        var untilRegistered = new MetadataCachePublisher(core);
        core.Quorum.Loader.InstallPublisher(untilRegistered);
        var registration = config.IsController
            ? new ControllerRegistrationManager(NodeLogs.Registration(config, listeners.ControllerEndpoints, environment.Random), core.Controller, time, logger)
            : null;
        if (registration is not null)
        {
            core.Quorum.Loader.InstallPublisher(registration);
            parts.Add(async () => await registration.StopAsync());
        }
        listeners.StartControllers();
        if (config.IsController)
            parts.Add(core.StartMembership().DisposeAsync);
        health.MarkStarting("waiting for the controller quorum");
        await core.UnlessFailedAsync(RegistrationTimeout.WaitForMetadataAsync(config, core.Quorum, time), cancellation);
        DynamicConfigCheck.Run(core, listeners);
        TieredStorageCheck.Run(config, environment.Disk, core.Quorum.Loader.Image);
        // An active controller is now available.
        registration?.Start();

        // A shutdown was not clean if logs were removed after it: the broker must then leave the ELR.
        var hasAllLogs = ReplicaDirectories.HasAllEligibleReplicas(core.Quorum.Loader.Image, config.NodeId, logs, environment.Disk);
        var request = NodeLogs.Registration(config, core.Identity, listeners.BrokerEndpoints, logs, environment.Random);
        if (!hasAllLogs)
            request.PreviousBrokerEpoch = -1;
        lifecycle = new BrokerLifecycle(request, config, core.Controller, core.Quorum.Loader, metadata, logs, () => publisher.PublishingOffset, time, logger);
        parts.Add(async () => await lifecycle.StopAsync());
        health.MarkStarting("registering with the controller");
        await core.UnlessFailedAsync(lifecycle.RegisterAsync(), cancellation);
        health.MarkStarting("loading and recovering logs");
        // Only after registration: older metadata may list this broker as the leader although it lost records in a power failure that other replicas still
        // have.
        core.Quorum.Loader.InstallPublisher(publisher, insteadOf: untilRegistered);
        await core.UnlessFailedAsync(publisher.FirstPublished, cancellation);
        // Again, for the metadata that arrived during the registration.
        DynamicConfigCheck.Run(core, listeners);
        // The controller elects leaders when it unfences this broker, so it must know the directories of the replicas first.
        core.Quorum.Loader.InstallPublisher(directories);
        await core.UnlessFailedAsync(directories.FirstPublished, cancellation);
        assignments.Start(() => lifecycle.BrokerEpoch);
        parts.Add(async () => await assignments.StopAsync());
        await core.UnlessFailedAsync(assignments.Drained, cancellation);
        // Before the broker is unfenced, because the controller fences an unfenced broker whose port refuses a connection.
        listeners.OpenBrokerPorts();
        health.MarkStarting("waiting for the controller to unfence this broker");
        await core.UnlessFailedAsync(lifecycle.ServeAsync(), cancellation);
        comparison.Start(() => lifecycle.BrokerEpoch);
        parts.Add(comparison.DisposeAsync);
        isrUpdates.Start();
        parts.Add(isrUpdates.DisposeAsync);
        await core.UnlessFailedAsync(
            metadata.WaitAsync(
                image => image.Cluster.AliveBroker(config.NodeId) is not null && registration?.IsDone(image) != false,
                Timeout.InfiniteTimeSpan,
                time
            ),
            cancellation
        );
        sharing.Coordinator.Start(metadata.Image, config.GetInt("share.coordinator.state.topic.num.partitions"));
        groups.Start(metadata.Image, config.GetInt("offsets.topic.num.partitions"));
        transactions.Start(metadata.Image, config.GetInt("transaction.state.log.num.partitions"));
        var internalTopics = new InternalTopicReplication(config, core.Controller, time, logger);
        core.Quorum.Loader.InstallPublisher(internalTopics);
        internalTopics.Start();
        parts.Add(internalTopics.DisposeAsync);
        core.CleanShutdownEpoch = () => lifecycle.BrokerEpoch;
        if (config.GetBoolean("controlled.shutdown.enable"))
            parts.Add(() => HandOverAsync(core, lifecycle));
        var coordinators = new CoordinatorMetrics(groups, transactions, sharing.Coordinator);
        var metrics = new BrokerMetrics(replicas, services.FetchSessions, services.TopicMetrics, services.ClientTelemetry, coordinators);
        return new BrokerServer(replicas, listeners, new NodeMetrics(core, listeners, metrics), sharing.Partitions, FirstFailureAsync(core, lifecycle));
    }

    private static async Task<Exception> FirstFailureAsync(NodeCore core, BrokerLifecycle lifecycle) => await await Task.WhenAny(core.Failed, lifecycle.Failed);

    private static void FollowConfiguration(NodeCore core, ListenerSet listeners, Action directoriesChanged)
    {
        core.DynamicConfig.Changed += changed => core.Logs.Cleaner.Reconfigure(NodeLogs.Cleaner(changed));
        core.DynamicConfig.Changed += changed => core.Services.Producers = NodeLogs.Producers(changed);
        listeners.Follow(core.DynamicConfig, core.ConnectionQuotas, core.NetworkLogger);
        core.Logs.Cordon(core.Config.CordonedLogDirs);
        core.DynamicConfig.Changed += changed =>
        {
            core.Logs.Cordon(changed.CordonedLogDirs);
            directoriesChanged();
        };
    }

    /// <summary>Performs a controlled shutdown, which moves leadership away before any component stops.</summary>
    private static async ValueTask HandOverAsync(NodeCore core, BrokerLifecycle lifecycle)
    {
        if (await Task.WhenAny(lifecycle.ShutDownAsync(ControlledShutdownTimeout), core.Quorum.Failed) == core.Quorum.Failed)
            BrokerLogMessages.MetadataFailed(core.Logger, await core.Quorum.Failed);
    }
}
