using System.Globalization;
using System.Numerics;
using Barnabas.Broker.Security;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Formatting;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage;

namespace Barnabas.Server.Container;

/// <summary>Chooses the broker id and the controller of a container that sets <c>zookeeper.connect</c>.</summary>
internal sealed class ContainerQuorum(SingleZooKeeper zooKeeper, ZooKeeperProbe probe, IDisk disk)
{
    // Above the ids of the controllers that replace ZooKeeper servers.
    private const uint FirstGeneratedId = 10_000;
    private const uint GeneratedIds = 9_990_000;

    private const string Mechanisms = "sasl.enabled.mechanisms";
    private const string OpenController = "CONTROLLER:PLAINTEXT";

    // The settings with which a broker protects its metadata in ZooKeeper. Without them, ZooKeeper lets any client change it.
    private static readonly string[] ZooKeeperProtections = ["zookeeper.set.acl", "zookeeper.ssl.client.enable"];

    /// <exception cref="HostException">The ZooKeeper service cannot be used.</exception>
    public async Task<BrokerConfig> ResolveAsync(ContainerSetup setup, IReadOnlyDictionary<string, string> defaults, CancellationToken cancellation)
    {
        var properties = setup.Properties;
        if (properties.GetValueOrDefault("broker.id")?.Trim() == "-1")
            properties.Remove("broker.id");
        var standalone = CreateStandalone();
        if (!SingleZooKeeper.IsRequested(properties))
        {
            setup.WarnIgnored(properties.Keys.Where(key => key == "zookeeper.connect"), "the node has KRaft settings");
            return standalone;
        }

        // As with ZooKeeper, the cluster id is not the broker's to choose.
        properties.Remove("barnabas.cluster.id");
        var stored = LogDirStatus.Read(disk, Path.GetFullPath(standalone.MetadataLogDir));
        if (!properties.ContainsKey("node.id") && !properties.ContainsKey("broker.id"))
        {
            properties["broker.id"] = (stored.Properties?.NodeId ?? GenerateId(standalone, setup.Host.Name)).ToString(CultureInfo.InvariantCulture);
            standalone = CreateStandalone();
        }
        if (stored.IsEmpty && ListenerText.HasController(properties))
            throw new HostException("Both zookeeper.connect and a controller listener are set. Remove one of them, or set process.roles to use KRaft");
        var isSecured = NodeConfiguration.RejectsUnsecuredController(standalone, setup.Jvm);
        if (isSecured && await RunsAloneAsync(setup, standalone, stored, cancellation))
        {
            setup.Warnings.Add(
                "This broker is secured, so it runs its own controller and forms a single-node cluster. For several brokers, use KRaft settings"
            );
            properties.TryAdd(BrokerConfig.ControllerListenerEnable, "false");
            return CreateStandalone();
        }

        var brokerOnly = properties.Where(pair => pair.Key != BrokerConfig.FormatScramCredentials).ToDictionary();
        var resolver = isSecured && CanShare(setup, standalone) ? zooKeeper.ForOpenZooKeeper() : zooKeeper;
        var (broker, warning) = await resolver.ResolveWithDefaultsAsync(brokerOnly, defaults, cancellation);
        if (warning is not null)
            setup.Warnings.Add(warning);
        if (broker is null)
            return standalone;
        if (properties.ContainsKey(BrokerConfig.FormatScramCredentials) && setup.ScramUsers.Count == 0)
            throw new HostException($"{BrokerConfig.FormatScramCredentials} has no effect with zookeeper.connect. Create the users with kafka-configs");
        if (broker.GetBoolean("unclean.leader.election.enable"))
            setup.WarnIgnored(["unclean.leader.election.enable"], "the controller elects leaders; set it for topics or the cluster with kafka-configs");
        if (stored.IsEmpty)
        {
            await probe.ClaimAsync(broker, [ZooKeeperClaims.Shared(properties["zookeeper.connect"])], cancellation);
            setup.ScramUsersToCreate.AddRange(setup.ScramUsers);
        }
        else
        {
            await probe.CheckClusterAsync(broker, stored.Properties is { Version: 1 } meta ? meta.ClusterId : null, cancellation);
        }
        return broker;

        BrokerConfig CreateStandalone() => NodeConfiguration.Create(properties, defaults, setup.Jvm);
    }

    /// <summary>
    /// Decides between a secured broker's own controller and the stand-in. The stand-in accepts unauthenticated connections, so the broker uses it only if
    /// ZooKeeper did so too, and only if the deployment needs a shared controller.
    /// </summary>
    /// <returns>False if the broker uses the stand-in, or can use neither. The configuration is rejected later in that case.</returns>
    /// <exception cref="HostException">The stand-in would bypass the broker's security.</exception>
    private async Task<bool> RunsAloneAsync(ContainerSetup setup, BrokerConfig config, LogDirStatus stored, CancellationToken cancellation)
    {
        var servers = LegacyProperties.ZooKeeperServers(setup.Properties);
        if (!stored.IsEmpty && zooKeeper.HasOwnQuorum(stored.Path, config.NodeId))
            return servers.Length == 1;
        var canShare = CanShare(setup, config);
        if (stored.IsEmpty && servers is [var server] && !HasNoLogin(setup, config))
        {
            var prefersShared = canShare && (NeedsSharedController(setup) || IsOpenWithDefaultReplication(setup, config));
            if (!prefersShared && IsLoopback(server) && await probe.CheckAsync(config, clusterId: null, cancellation) is null)
                return true;
            var (exclusive, shared) = (ZooKeeperClaims.Exclusive(config.NodeId), ZooKeeperClaims.Shared(setup.Properties["zookeeper.connect"]));
            string[] claims =
                prefersShared ? [shared, exclusive]
                : canShare ? [exclusive, shared]
                : [exclusive];
            if (await probe.ClaimAsync(config, claims, cancellation) == exclusive)
                return true;
        }
        if (canShare)
            CheckOpenController(setup, config, string.Join(',', servers));
        return false;
    }

    // The stand-in may be the weakest way into the cluster only if the user has chosen that, in the same words as for any other controller.
    private static void CheckOpenController(ContainerSetup setup, BrokerConfig config, string servers)
    {
        var problem = $"The controller at {servers} accepts unauthenticated connections, and any client that reaches it can change credentials and topics";
        var isChosen = ListenerText
            .Split(setup.Properties.GetValueOrDefault(ListenerText.ProtocolMap))
            .Contains(OpenController, StringComparer.OrdinalIgnoreCase);
        var deniesAnonymous = AuthorizerOptions.Read(config) is { AllowsWithoutAcls: false } acls && !acls.SuperUsers.Contains(ZooKeeperFile.Anonymous);
        if (!isChosen && (deniesAnonymous || new ReachPolicy(config, isImage: true).IsBrokerSecured))
        {
            throw new HostException(
                $"{problem}, although this broker is secured. Use KRaft settings with a secured controller listener. If only trusted containers can reach "
                    + $"that port, add {OpenController} to {ListenerText.ProtocolMap} instead"
            );
        }
        setup.Warnings.Add($"{problem}. Do not publish its port");
    }

    private static bool CanShare(ContainerSetup setup, BrokerConfig config) =>
        !HasNamedSuperUsers(config) && !ZooKeeperProtections.Any(key => ContainerSettings.IsYes(setup.Properties.GetValueOrDefault(key)));

    // Replication needs further brokers, and SCRAM users that the configuration does not define are created through ZooKeeper's port.
    private static bool NeedsSharedController(ContainerSetup setup) =>
        setup.Properties.Any(pair =>
            pair.Key.EndsWith("replication.factor", StringComparison.Ordinal) || pair.Key == "min.insync.replicas"
                ? int.TryParse(pair.Value, CultureInfo.InvariantCulture, out var count) && count > 1
                : setup.ScramUsers.Count == 0
                    && pair.Key.EndsWith(Mechanisms, StringComparison.Ordinal)
                    && pair.Value.Contains("SCRAM", StringComparison.Ordinal)
        ) || setup.Topics.Exists(topic => topic.Replicas > 1);

    // Kafka's default replication factor of the offsets topic needs three brokers. That is a weak sign, so it counts only if clients need no login anyway.
    private static bool IsOpenWithDefaultReplication(ContainerSetup setup, BrokerConfig config) =>
        !setup.Properties.ContainsKey("offsets.topic.replication.factor")
        && !BitnamiVariables.AreUsed(setup.Host)
        && config.BrokerListeners.All(listener => listener.SecurityProtocol == SecurityProtocol.Plaintext)
        && config.GetBoolean("allow.everyone.if.no.acl.found");

    // With its own controller, such a broker could never get its first user.
    private static bool HasNoLogin(ContainerSetup setup, BrokerConfig config) =>
        !setup.Properties.ContainsKey(BrokerConfig.FormatScramCredentials)
        && config.BrokerListeners.All(listener =>
            listener.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl
            && MechanismsOf(listener, config).All(mechanism => mechanism.StartsWith("SCRAM-", StringComparison.Ordinal))
        );

    private static IReadOnlyList<string> MechanismsOf(Endpoint listener, BrokerConfig config) =>
        config.StaticProperties.TryGetValue(ListenerText.Prefix(listener.ListenerName) + Mechanisms, out var own)
            ? ListenerText.Split(own)
            : config.GetList(Mechanisms);

    // The stand-in does not know these users, so it would deny their requests for resources that have ACLs.
    private static bool HasNamedSuperUsers(BrokerConfig config) =>
        AuthorizerOptions.Read(config)?.SuperUsers.Any(user => user != ZooKeeperFile.Anonymous) == true;

    private static bool IsLoopback(string server) => HostAndPort.TrySplit(server, out var host, out _) && SingleZooKeeper.IsOnThisMachine(host);

    /// <summary>
    /// Hashes the advertised addresses, which are unique in a cluster. A re-created container thus keeps its id, and brokers that start at the same time need
    /// no coordination. The controller rejects a duplicate.
    /// </summary>
    private static int GenerateId(BrokerConfig config, string hostName)
    {
        var addresses = string.Join(',', config.AdvertisedBrokerListeners.Select(one => $"{(one.Host.Length > 0 ? one.Host : hostName)}:{one.Port}"));
        return (int)(FirstGeneratedId + (addresses.Aggregate(0u, (hash, letter) => BitOperations.Crc32C(hash, (ushort)letter)) % GeneratedIds));
    }
}
