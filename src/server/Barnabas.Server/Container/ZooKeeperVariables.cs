using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Server.Jvm;
using Barnabas.Server.ZooKeeper;

namespace Barnabas.Server.Container;

/// <summary>Translates the variables of cp-zookeeper, bitnami/zookeeper and the official zookeeper image to a <c>zookeeper.properties</c>.</summary>
internal static partial class ZooKeeperVariables
{
    private static readonly string[] Files =
    [
        "/conf/zoo.cfg",
        "/opt/bitnami/zookeeper/conf/zoo.cfg",
        "/opt/zookeeper/conf/zoo.cfg",
        "/opt/zookeeper-3.4.13/conf/zoo.cfg",
        "/opt/zookeeper-3.4.6/conf/zoo.cfg",
    ];

    private static readonly string[] DataDirectories =
    [
        "/var/lib/zookeeper/data",
        "/bitnami/zookeeper/data",
        "/opt/zookeeper/data",
        "/opt/zookeeper-3.4.13/data",
        "/opt/zookeeper-3.4.6/data",
        "/data",
        "/var/lib/zookeeper/log",
        "/datalog",
    ];

    /// <summary>Whether the container has files or volumes that only a ZooKeeper service would have.</summary>
    public static bool HasFiles(ContainerHost host, string dataDirectory) =>
        Files.Any(file => host.Exists(file))
        || HasData(host, DefaultDirectory(dataDirectory))
        || host.Mounts.Any(mount => mount == "/datalog" || (mount.Contains("/zookeeper", StringComparison.Ordinal) && !Path.HasExtension(mount)));

    public static ContainerSetup Read(ContainerHost host, JvmOptions jvm, string dataDirectory)
    {
        var setup = new ContainerSetup(host, jvm);
        var properties = setup.Properties;
        if (Array.Find(Files, host.Exists) is { } mounted)
            Add(host.ReadProperties(mounted));
        Add(setup.Take("ZOO_CFG_EXTRA")?.Replace(' ', '\n') ?? "");
        Copy("clientPort", "ZOOKEEPER_CLIENT_PORT", "ZOO_PORT_NUMBER", "ZOO_PORT");
        Copy("clientPortAddress", "ZOOKEEPER_CLIENT_PORT_ADDRESS");
        Copy("secureClientPort", "ZOOKEEPER_SECURE_CLIENT_PORT");
        Copy("dataDir", "ZOOKEEPER_DATA_DIR", "ZOO_DATA_DIR");
        Copy(ZooKeeperFile.ServerId, "ZOOKEEPER_SERVER_ID", "ZOO_MY_ID", "ZOO_SERVER_ID");
        Copy(ZooKeeperAdminServer.EnableKey, "ZOOKEEPER_ADMIN_ENABLE_SERVER", "ZOO_ADMINSERVER_ENABLED", "ZOO_ENABLE_ADMIN_SERVER");
        Copy(ZooKeeperAdminServer.PortKey, "ZOOKEEPER_ADMIN_SERVER_PORT", "ZOO_ADMIN_SERVER_PORT_NUMBER");
        foreach (var key in (string[])[ZooKeeperAdminServer.EnableKey, ZooKeeperAdminServer.PortKey])
        {
            if (jvm["zookeeper." + key] is { } value)
                properties.TryAdd(key, value);
        }
        Copy("super.users", "KAFKA_SUPER_USERS", "KAFKA_CFG_SUPER_USERS");
        AddServers(properties, setup.Take("ZOOKEEPER_SERVERS")?.Replace(';', ' ') ?? setup.Take("ZOO_SERVERS") ?? "");
        if (ContainerSettings.IsYes(setup.Take("ZOO_TLS_CLIENT_ENABLE")))
            properties["secureClientPort"] = setup.Take("ZOO_TLS_PORT_NUMBER") ?? "3181";
        foreach (var (name, value) in setup.TakeAll(SecurityVariable().IsMatch))
        {
            if (value.ToUpperInvariant() is not ("" or "NO" or "FALSE" or "0"))
                properties[$"authProvider ({name})"] = "true";
        }

        string[] candidates = [.. DataDirectories.Where(directory => ContainerVolumes.IsInVolume(host, directory)), DefaultDirectory(dataDirectory)];
        properties.TryAdd("dataDir", Array.Find(candidates, directory => HasData(host, directory)) ?? candidates[0]);
        if (host.Exists($"{properties["dataDir"]}/version-2"))
            setup.WarnIgnored([$"{properties["dataDir"]}/version-2"], "Apache ZooKeeper's data cannot be read, so its topics are not in this cluster");
        return setup;

        void Add(string text)
        {
            foreach (var (key, value) in PropertiesFile.Parse(text))
                properties[key] = value;
        }

        void Copy(string key, params string[] names)
        {
            if (names.Select(setup.Take).FirstOrDefault(value => value is not null) is { } value)
                properties[key] = value;
        }
    }

    // An entry is server.ID=ADDRESS, ADDRESS::ID, or an address whose position is its id.
    private static void AddServers(Dictionary<string, string> properties, string list)
    {
        foreach (var (index, entry) in ServerSeparator().Split(list.Trim('"', '\'')).Where(entry => entry.Length > 0).Index())
        {
            if (entry.Split('=') is [var key, var value])
                properties[key] = value;
            else if (entry.Split("::") is [var address, var id])
                properties["server." + id] = address;
            else
                properties[string.Create(CultureInfo.InvariantCulture, $"server.{index + 1}")] = entry;
        }
    }

    private static string DefaultDirectory(string dataDirectory) => $"{dataDirectory}/zookeeper";

    private static bool HasData(ContainerHost host, string directory) => ContainerVolumes.HasData(host, $"{directory}/barnabas");

    // A semicolon also introduces a server's client port.
    [GeneratedRegex(@"[\s,]+|;(?=[^\s,;:]+:\d+:\d+)")]
    private static partial Regex ServerSeparator();

    [GeneratedRegex(
        "^ZOO_(ENABLE_(QUORUM_)?AUTH|TLS_QUORUM_ENABLE)$"
            + "|^(ZOOKEEPER|ZOO_CFG)_(AUTH_?PROVIDER|(SESSION_?)?REQUIRE_?CLIENT|ENFORCE_AUTH|SSL_?QUORUM$|QUORUM_AUTH_)",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SecurityVariable();
}
