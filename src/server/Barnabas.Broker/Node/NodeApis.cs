using Barnabas.Broker.Apis;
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
using Barnabas.Coordination.Sharing;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>The broker-specific dependencies of the API handlers.</summary>
internal sealed record BrokerServices
{
    public required ReplicaManager Replicas { get; init; }

    public required PeerReachability Reachability { get; init; }

    public required EndOffsets EndOffsets { get; init; }

    public required ReplicaAlterLogDirsManager Moves { get; init; }

    public required GroupCoordinatorService Groups { get; init; }

    public required RemoteGroupCoordinators RemoteGroupCoordinators { get; init; }

    public required TransactionCoordinatorService Transactions { get; init; }

    public required TransactionCoordinators TransactionCoordinators { get; init; }

    public required TransactionMarkerAppender TransactionMarkers { get; init; }

    public required ShareCoordinatorService ShareCoordinator { get; init; }

    public required IShareGroupState ShareState { get; init; }

    public required SharePartitionManager SharePartitions { get; init; }

    public required ProducerIdManager ProducerIds { get; init; }

    public required FetchSessionCache FetchSessions { get; init; }

    public required AutoTopicCreation AutoTopicCreation { get; init; }

    public required ClientTelemetry ClientTelemetry { get; init; }
}

/// <summary>The single list of all supported APIs.</summary>
internal static class NodeApis
{
    /// <summary>Creates the handlers for a broker, including the controller APIs on a combined node.</summary>
    public static ApiRegistry CreateForBroker(NodeCore core, BrokerServices broker)
    {
        var (config, metadata, time) = (core.Config, core.Metadata, core.Environment.Time);
        var limits = new FetchLimits(config.GetInt("fetch.max.bytes"));
        var verifier = new TransactionVerifier(
            broker.Replicas,
            broker.TransactionCoordinators,
            time,
            TimeSpan.FromMilliseconds(config.GetInt("add.partitions.to.txn.retry.backoff.ms")),
            TimeSpan.FromMilliseconds(config.GetInt("add.partitions.to.txn.retry.backoff.max.ms"))
        );
        var reader = new FetchReader(
            broker.Replicas,
            new ReplicationQuota(ThrottleSides.Leader, core.DynamicConfig, time),
            FetchReader.IsRackAware(config, core.Logger)
        );
        var producers = new ProducerLimit(() => core.Logs.Logs, core.Environment.RequestBudgets.ProducerState, time);
        // A request's buffer can be twice its size, so one directory holds half of the memory at most.
        var admission = new AppendAdmission(config.LogDirs.Count > 1 ? MemoryBudgets.OfProcess.Requests(config) / 4 : long.MaxValue, producers, time);
        var apis = CreateShared(core);
        apis.Add(
            new MetadataApi(core.Identity, metadata, broker.AutoTopicCreation),
            new DescribeTopicPartitionsApi(metadata, config.GetInt("max.request.partition.size.limit")),
            new ProduceApi(
                metadata,
                broker.Replicas,
                core.DynamicConfig,
                core.Quotas.Produce,
                verifier,
                admission,
                core.Services.RejectedBatches,
                core.RejectedRequests,
                core.Services.Decompression,
                core.RequestMetrics,
                time
            ),
            new FetchApi(metadata, reader, broker.FetchSessions, limits, core.Quotas.Fetch, broker.Replicas.FollowerFetches, broker.Reachability, time),
            new ListOffsetsApi(broker.Replicas),
            new OffsetForLeaderEpochApi(broker.Replicas),
            new DeleteRecordsApi(broker.Replicas, core.Logs, time),
            new DescribeProducersApi(broker.Replicas),
            new AlterReplicaLogDirsApi(broker.Moves),
            new FindCoordinatorApi(metadata, broker.AutoTopicCreation, broker.RemoteGroupCoordinators),
            new DescribeLogDirsApi(core.Logs, metadata, broker.Replicas, broker.SharePartitions, core.Services.Faults),
            new ListConfigResourcesApi(metadata),
            new DescribeClientQuotasApi(metadata)
        );
        if (ClientTelemetry.IsEnabled(config))
            apis.Add(new GetTelemetrySubscriptionsApi(broker.ClientTelemetry), new PushTelemetryApi(broker.ClientTelemetry));
        apis.Add(TransactionApis.Create(metadata, broker.ProducerIds, broker.Groups, broker.Transactions, broker.TransactionMarkers, verifier));
        var protocols = new GroupProtocols(metadata, config.GetList("group.coordinator.rebalance.protocols"));
        apis.Add(
            GroupApis.Create(
                metadata,
                new MetadataCatchUp(core.Controller, metadata, time),
                protocols,
                broker.EndOffsets,
                broker.Groups,
                broker.ShareState,
                broker.AutoTopicCreation,
                core.RejectedRequests,
                core.Environment.Loggers.CreateLogger("Barnabas.GroupCoordinator")
            )
        );
        apis.Add(ShareApis.Create(metadata, protocols, broker.SharePartitions, broker.ShareCoordinator, limits, core.Quotas.Fetch, time));
        return Finish(apis, core);
    }

    /// <summary>Creates the handlers for a controller-only node.</summary>
    public static ApiRegistry CreateForController(NodeCore core) => Finish(CreateShared(core), core);

    private static ApiRegistry CreateShared(NodeCore core)
    {
        var (config, metadata) = (core.Config, core.Metadata);
        var apis = new ApiRegistry();
        apis.Add(
            new ApiVersionsApi(apis, metadata, () => core.Quorum.Raft.KRaftVersion, config),
            new DescribeClusterApi(
                core.Identity,
                metadata,
                () => core.Quorum.Raft.LeaderAndEpoch.LeaderId,
                core.Evidence,
                () => core.BrokerListeners?.Certificates ?? []
            ),
            new DescribeConfigsApi(core.Identity, metadata, core.DynamicConfig, core.LogLevels)
        );
        apis.Add(
            ControllerApis.ForClients(
                core.Config,
                core.Controller,
                core.VoterEndpoints,
                metadata,
                core.Authorizer,
                DelegationTokenHmac.SecretOf(config),
                new ConfigAdminManager(core.Identity, core.DynamicConfig),
                core.LogLevels,
                core.Quotas.ControllerMutation
            )
        );
        if (core.Quorum.Controller is { } controller)
        {
            apis.Add(new EnvelopeApi(apis, core.NetworkLogger), new BeginQuorumEpochApi(core.Quorum.Raft, core.Identity, core.SecondCluster));
            var presence = new BrokerFailureDetector(config, controller, metadata, core.Environment.Transport, core.Environment.Time);
            core.Quorum.Loader.InstallPublisher(presence);
            apis.Add(ControllerApis.ForNodes(controller, core.Quorum.Raft, presence, core.VoterEndpoints));
        }
        return apis;
    }

    private static ApiRegistry Finish(ApiRegistry apis, NodeCore core)
    {
        foreach (var handler in apis.Of(ListenerKind.Broker).Concat(apis.Of(ListenerKind.Controller)))
            handler.ServesUnstableVersions = core.Config.GetBoolean("unstable.api.versions.enable");
        return apis;
    }
}
