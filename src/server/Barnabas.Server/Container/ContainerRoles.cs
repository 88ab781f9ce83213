using System.Text.RegularExpressions;
using Barnabas.Configuration;

namespace Barnabas.Server.Container;

/// <summary>The kind of process that a container runs.</summary>
internal enum ContainerRole
{
    Broker,
    ZooKeeper,
    Connect,
    SchemaRegistry,
    RestProxy,
    Console,

    /// <summary>No setting identifies the role: apache/kafka and several ZooKeeper images all run without variables.</summary>
    Unspecified,
}

/// <summary>Infers from a container's variables, mounts and host name which image its service was written for.</summary>
internal static partial class ContainerRoles
{
    public const string Variable = "BARNABAS_ROLE";

    /// <exception cref="HostException">The role is invalid or ambiguous.</exception>
    public static ContainerRole Detect(ContainerHost host, string dataDirectory) =>
        host.Variables.GetValueOrDefault(Variable, "").Trim().ToUpperInvariant() switch
        {
            "" => Infer(host, dataDirectory),
            "BROKER" => ContainerRole.Broker,
            "ZOOKEEPER" => ContainerRole.ZooKeeper,
            "CONNECT" => ContainerRole.Connect,
            "SCHEMA-REGISTRY" => ContainerRole.SchemaRegistry,
            "REST-PROXY" => ContainerRole.RestProxy,
            "CONSOLE" => ContainerRole.Console,
            _ => throw new HostException($"{Variable} must be broker, zookeeper, connect, schema-registry, rest-proxy or console"),
        };

    /// <summary>Whether a variable identifies the container as a broker or KRaft controller.</summary>
    public static bool HasBrokerVariables(ContainerHost host) =>
        Has(host, BrokerVariable()) || host.Variables.GetValueOrDefault(Variable, "").Trim().Equals("broker", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a container without a role has no broker settings. Compose files often give the ZooKeeper service a stray broker id.</summary>
    public static bool MayBeZooKeeper(IReadOnlyDictionary<string, string> properties) =>
        !properties.Keys.Any(key => key != "broker.id" && ConfigDefinitions.Broker.Contains(key));

    private static ContainerRole Infer(ContainerHost host, string dataDirectory)
    {
        if (ContainerVolumes.HasData(host, dataDirectory))
            return HasBrokerVariables(host) ? ContainerRole.Broker : ContainerRole.Unspecified;
        if (Has(host, WorkerVariable()))
        {
            return Has(host, ListenerVariable())
                ? throw new HostException($"Both CONNECT_BOOTSTRAP_SERVERS and a broker's listeners are set. Set {Variable} to broker or connect")
                : ContainerRole.Connect;
        }

        if (DebeziumVariables.AreUsed(host) && !Has(host, ListenerVariable()))
            return ContainerRole.Connect;

        // Services that share an env file have the variables of both roles.
        var (hasVariables, hasName) = (Has(host, ZooKeeperVariable()), ZooKeeperHostName().IsMatch(host.Name));
        if (HasBrokerVariables(host))
            return hasVariables && hasName ? ContainerRole.ZooKeeper : ContainerRole.Broker;
        if (hasVariables || hasName || ZooKeeperVariables.HasFiles(host, dataDirectory))
            return ContainerRole.ZooKeeper;
        if (Has(host, RegistryVariable()))
            return ContainerRole.SchemaRegistry;
        if (Has(host, ProxyVariable()))
            return ContainerRole.RestProxy;
        return KafkaUiVariables.AreSet(host) ? ContainerRole.Console : ContainerRole.Unspecified;
    }

    private static bool Has(ContainerHost host, Regex name) => host.Settings.Any(pair => pair.Value.Length > 0 && name.IsMatch(pair.Key));

    [GeneratedRegex("^KAFKA_(CFG_)?(ZOOKEEPER_CONNECT|PROCESS_ROLES|LISTENERS|ADVERTISED_(LISTENERS|HOST_NAME)|NODE_ID|CONTROLLER_QUORUM_VOTERS)$")]
    private static partial Regex BrokerVariable();

    [GeneratedRegex("^KAFKA_(CFG_)?(ADVERTISED_)?LISTENERS$")]
    private static partial Regex ListenerVariable();

    [GeneratedRegex("^CONNECT_BOOTSTRAP_SERVERS$")]
    private static partial Regex WorkerVariable();

    [GeneratedRegex("^SCHEMA_REGISTRY_(KAFKASTORE_|HOST_NAME$|LISTENERS$)")]
    private static partial Regex RegistryVariable();

    [GeneratedRegex("^KAFKA_REST_((CLIENT_)?BOOTSTRAP_SERVERS|ZOOKEEPER_CONNECT|HOST_NAME|LISTENERS)$")]
    private static partial Regex ProxyVariable();

    [GeneratedRegex(
        "^ZOO_|^ALLOW_ANONYMOUS_LOGIN$|^ZOOKEEPER_(CLIENT_PORT|SERVER_ID|SERVERS$|TICK_TIME|SECURE_CLIENT_PORT|AUTH_PROVIDER|REQUIRE_CLIENT|SSL_|QUORUM_)"
    )]
    private static partial Regex ZooKeeperVariable();

    [GeneratedRegex(@"^(zookeeper|zoo|zk)[-_]?\d*(\.|$)")]
    private static partial Regex ZooKeeperHostName();
}
