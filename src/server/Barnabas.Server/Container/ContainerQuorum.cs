using System.Globalization;
using System.Numerics;
using Barnabas.Configuration.Brokers;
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
        var servers = LegacyProperties.ZooKeeperServers(properties);
        var runsAlone = servers.Length == 1 && (stored.IsEmpty || zooKeeper.HasOwnQuorum(stored.Path, standalone.NodeId));
        if (runsAlone && NodeConfiguration.RejectsUnsecuredController(standalone, setup.Jvm))
        {
            if (stored.IsEmpty && (!IsLoopback(servers[0]) || await probe.CheckAsync(standalone, clusterId: null, cancellation) is not null))
                await probe.ClaimAsync(standalone, ZooKeeperClaims.Exclusive(standalone.NodeId), cancellation);
            setup.Warnings.Add(
                "This broker is secured, so it runs its own controller and forms a single-node cluster. For several brokers, use KRaft settings"
            );
            properties.TryAdd(BrokerConfig.ControllerListenerEnable, "false");
            return CreateStandalone();
        }

        var (broker, warning) = await zooKeeper.ResolveWithDefaultsAsync(properties, defaults, cancellation);
        if (warning is not null)
            setup.Warnings.Add(warning);
        if (broker is null)
            return standalone;
        if (properties.ContainsKey(BrokerConfig.FormatScramCredentials))
        {
            throw new HostException(
                "The SCRAM users of KAFKA_CLIENT_USERS cannot be created through zookeeper.connect. "
                    + "Set KAFKA_CFG_SASL_ENABLED_MECHANISMS=PLAIN, or use KRaft settings"
            );
        }
        if (broker.GetBoolean("unclean.leader.election.enable"))
            setup.WarnIgnored(["unclean.leader.election.enable"], "the controller elects leaders; set it for topics or the cluster with kafka-configs");
        if (stored.IsEmpty)
            await probe.ClaimAsync(broker, ZooKeeperClaims.Shared(properties["zookeeper.connect"]), cancellation);
        else
            await probe.CheckAsync(broker, stored.Properties is { Version: 1 } meta ? meta.ClusterId : null, cancellation);
        return broker;

        BrokerConfig CreateStandalone() => NodeConfiguration.Create(properties, defaults, setup.Jvm);
    }

    private static bool IsLoopback(string server) => HostAndPort.TrySplit(server, out var host, out _) && SingleZooKeeper.IsLoopback(host);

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
