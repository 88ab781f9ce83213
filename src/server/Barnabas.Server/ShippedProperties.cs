using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Server;

/// <summary>Distinguishes the user's edits from the lines of the shipped <c>config/server.properties</c>.</summary>
internal static class ShippedProperties
{
    private const string Server = "server.properties";

    private static readonly string[] Markers = ["process.roles", "controller.quorum.bootstrap.servers", "barnabas.format.empty.directories"];

    private static readonly string[] KRaftKeys =
    [
        "process.roles",
        "controller.quorum.bootstrap.servers",
        "controller.listener.names",
        "listeners",
        "advertised.listeners",
        "inter.broker.listener.name",
    ];

    public static bool IsUnchanged(IReadOnlyDictionary<string, string> file) =>
        ((string[])[Server, "kraft." + Server]).Select(Load).Any(shipped => shipped.Count == file.Count && !shipped.Except(file).Any());

    /// <summary>
    /// Returns the ZooKeeper-era file that a user meant by adding <c>zookeeper.connect</c> to the shipped single-node file. Returns null for any other file.
    /// </summary>
    public static Dictionary<string, string>? AsZooKeeperEra(IReadOnlyDictionary<string, string> file)
    {
        if (LegacyProperties.ZooKeeperServers(file).Length == 0 || file.ContainsKey("controller.quorum.voters"))
            return null;
        var shipped = Load(Server);
        if (!Markers.All(IsShipped))
            return null;
        var result = file.Where(pair => !KRaftKeys.Contains(pair.Key) || !IsShipped(pair.Key)).ToDictionary();
        if (file.ContainsKey("broker.id") && IsShipped("node.id"))
            result.Remove("node.id");
        foreach (var key in ((string[])["listeners", "advertised.listeners"]).Where(result.ContainsKey))
            result[key] = string.Join(',', ListenerText.Split(result[key]).Where(entry => ListenerText.NameOf(entry) != "CONTROLLER"));
        return result;

        bool IsShipped(string key) => file.GetValueOrDefault(key)?.Trim() == shipped[key];
    }

    internal static Dictionary<string, string> Load(string name)
    {
        using var reader = new StreamReader(typeof(ShippedProperties).Assembly.GetManifestResourceStream(name)!);
        return PropertiesFile.Parse(reader.ReadToEnd());
    }
}
