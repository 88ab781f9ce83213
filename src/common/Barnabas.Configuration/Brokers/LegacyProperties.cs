using System.Globalization;

namespace Barnabas.Configuration.Brokers;

/// <summary>
/// Translates a ZooKeeper-era configuration to KRaft. Without <c>process.roles</c> the node defaults to combined mode, <c>broker.id</c> maps to <c>node.id</c>,
/// and <c>port</c> and <c>host.name</c> map to <c>listeners</c>. Translations are recorded as notes for the log.
/// </summary>
internal static class LegacyProperties
{
    /// <summary>
    /// The node id of the controller that runs in place of a single ZooKeeper server. In an ensemble, each controller's node id is this value plus the server's
    /// myid.
    /// </summary>
    public const int ZooKeeperNodeId = 3000;

    private const string ControllerListener = "CONTROLLER";
    private const string Voters = "controller.quorum.voters";

    /// <summary>The servers of <c>zookeeper.connect</c> as host:port, without the chroot.</summary>
    public static string[] ZooKeeperServers(IReadOnlyDictionary<string, string> properties) =>
        [
            .. properties
                .GetValueOrDefault("zookeeper.connect", "")
                .Split('/')[0]
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(server => server.Contains(':', StringComparison.Ordinal) && !server.EndsWith(']') ? server : $"{server}:2181"),
        ];

    /// <summary>
    /// Returns a copy of a broker's properties in which the controller at the given ZooKeeper address is the only voter. By default, a broker that lists a
    /// single ZooKeeper server runs its own controller instead.
    /// </summary>
    public static Dictionary<string, string> UseZooKeeperController(IReadOnlyDictionary<string, string> properties, string server) =>
        new(properties, StringComparer.Ordinal) { [Voters] = $"{ZooKeeperNodeId}@{server}" };

    public static Dictionary<string, string> Translate(IReadOnlyDictionary<string, string> properties, List<string> notes, out bool isLegacy)
    {
        var result = new Dictionary<string, string>(properties, StringComparer.Ordinal);
        Alias(result, "port", "host.name", "listeners", notes);
        Alias(result, "advertised.port", "advertised.host.name", "advertised.listeners", notes);
        TranslateIds(result);
        isLegacy = !result.ContainsKey("process.roles");
        var servers = isLegacy ? ZooKeeperServers(result) : [];
        var isBroker =
            servers.Length > 1 || (servers.Length == 1 && result.GetValueOrDefault(Voters, "").StartsWith($"{ZooKeeperNodeId}@", StringComparison.Ordinal));
        var zookeeper = result
            .Keys.Where(key => key.StartsWith("zookeeper.", StringComparison.Ordinal) && (!isBroker || key != "zookeeper.connect"))
            .Order(StringComparer.Ordinal)
            .ToList();
        if (zookeeper.Count > 0)
            notes.Add($"{string.Join(", ", zookeeper)}: ignored, {(isBroker ? "there is no ZooKeeper" : "the metadata quorum is built into this node")}");
        if (isBroker)
            BecomeBroker(result, servers, notes);
        else if (isLegacy)
            BecomeCombined(result, notes);
        return result;
    }

    private static void TranslateIds(Dictionary<string, string> result)
    {
        var hasBroker = result.TryGetValue("broker.id", out var brokerId);
        var hasNode = result.TryGetValue("node.id", out var nodeId);

        // Older tutorials add broker.id to the shipped file, which has node.id=1.
        var isShipped =
            result.GetValueOrDefault("controller.quorum.bootstrap.servers") == "localhost:9093" && result.ContainsKey("barnabas.format.empty.directories");
        if (isShipped && nodeId == "1")
            hasNode = false;
        if (hasBroker && hasNode && brokerId!.Trim() != nodeId!.Trim())
            throw new ConfigException("You must set `node.id` to the same value as `broker.id`.");
        if (hasBroker && !hasNode)
            result["node.id"] = brokerId!;
    }

    private static void BecomeBroker(Dictionary<string, string> result, string[] servers, List<string> notes)
    {
        if (DefaultId(result))
        {
            if (servers.Length > 1)
                throw new ConfigException("broker.id must be set to a unique number, because multiple ZooKeeper servers imply multiple brokers.");
            notes.Add("broker.id is not set: using 1. IDs are not generated, so set a unique broker.id on every other broker");
        }
        result["process.roles"] = "broker";
        result.TryAdd("listeners", "PLAINTEXT://:9092");
        AddControllerListener(result);
        var key = servers.Length > 1 ? "controller.quorum.bootstrap.servers" : Voters;
        result.TryAdd(key, string.Join(",", servers));
        notes.Add($"zookeeper.connect: translated to {key}={result[key]}, where zookeeper-server-start.sh runs the controllers");
    }

    /// <returns>True if the file has no id, and got the default.</returns>
    private static bool DefaultId(Dictionary<string, string> result)
    {
        if (result.TryGetValue("node.id", out var id) && id.Trim() != "-1")
            return false;
        result["node.id"] = "1";
        result.Remove("broker.id");
        return true;
    }

    private static void BecomeCombined(Dictionary<string, string> result, List<string> notes)
    {
        result["process.roles"] = "broker,controller";
        DefaultId(result);
        if (!result.ContainsKey("listeners"))
            result["listeners"] = "PLAINTEXT://:9092";
        AddControllerListener(result);
        var controller = result["controller.listener.names"].Split(',')[0].Trim();
        if (!result["listeners"].Contains(controller + "://", StringComparison.OrdinalIgnoreCase))
            result["listeners"] += $",{controller}://localhost:0";
        notes.Add($"process.roles is not set: node {result["node.id"].Trim()} runs as a combined broker and controller in a single-node cluster");
    }

    /// <summary>Sets the controller listener name and adds it to the security protocol map.</summary>
    private static void AddControllerListener(Dictionary<string, string> result)
    {
        const string Map = "listener.security.protocol.map";
        if (!result.TryAdd("controller.listener.names", ControllerListener))
            return;
        var map = result.GetValueOrDefault(Map) ?? ConfigDefinitions.Broker.Get(Map).Default!;
        if (!map.Contains(ControllerListener + ":", StringComparison.OrdinalIgnoreCase))
            result[Map] = $"{map},{ControllerListener}:PLAINTEXT";
    }

    private static void Alias(Dictionary<string, string> result, string portKey, string hostKey, string listenersKey, List<string> notes)
    {
        var hasPort = result.TryGetValue(portKey, out var port);
        var hasHost = result.TryGetValue(hostKey, out var host);
        if (!hasPort && !hasHost)
            return;
        if (result.ContainsKey(listenersKey))
        {
            notes.Add($"{(hasPort ? portKey : hostKey)}: ignored, {listenersKey} is set");
            return;
        }

        if (hasPort && !int.TryParse(port!.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out _))
            throw new ConfigException(portKey, port, "Not a number of type INT");
        host ??= result.GetValueOrDefault("host.name", "");
        port ??= result.GetValueOrDefault("port", "9092");
        result[listenersKey] = $"PLAINTEXT://{host.Trim()}:{port.Trim()}";
        notes.Add($"{(hasPort ? portKey : hostKey)}: translated to {listenersKey}={result[listenersKey]}");
    }
}
