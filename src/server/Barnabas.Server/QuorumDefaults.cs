using static Barnabas.Server.ListenerText;

namespace Barnabas.Server;

/// <summary>Adapts the single-node defaults of <c>barnabas start</c> to the user's settings, so that no default contradicts them.</summary>
internal static class QuorumDefaults
{
    private const string Voters = "controller.quorum.voters";
    private const string Listeners = "listeners";

    /// <param name="properties">The defaults, overlaid with the user's settings.</param>
    /// <param name="configured">The user's settings.</param>
    public static void Adapt(Dictionary<string, string> properties, IReadOnlyDictionary<string, string> configured)
    {
        if (!configured.ContainsKey("node.id") && configured.TryGetValue("broker.id", out var brokerId))
            properties["node.id"] = brokerId;
        var id = properties["node.id"].Trim();
        var hasQuorum = configured.ContainsKey(Voters) || configured.ContainsKey("controller.quorum.bootstrap.servers");
        var roles = Split(properties["process.roles"]);
        if (!configured.ContainsKey(Voters))
            properties.Remove(Voters);
        if (ControllerNames(properties) is not [var controller, ..])
            return;
        if (!configured.ContainsKey(ProtocolMap) && !Split(properties.GetValueOrDefault(ProtocolMap)).Any(IsController))
            MapController();

        var listeners = Split(properties[Listeners]).ToList();
        var ownAddress = Array.Find(Split(configured.GetValueOrDefault(Voters)), voter => voter.StartsWith(id + "@", StringComparison.Ordinal));
        if (!configured.ContainsKey(Listeners))
        {
            listeners.RemoveAll(entry => !roles.Contains(NameOf(entry) == "CONTROLLER" ? "controller" : "broker"));
            listeners.RemoveAll(entry => NameOf(entry) == "CONTROLLER" && !IsController(entry));
            if (ownAddress is not null && listeners.FindIndex(IsController) is >= 0 and var at && PortOf(listeners[at]) != "0")
                listeners[at] = $"{controller}://:{PortOf(ownAddress)}";
        }

        // A listener that other controllers must reach is a security decision, so it is added only for a single node.
        var isAlone = !hasQuorum || (ownAddress is not null && Split(configured[Voters]).Length == 1);
        if (isAlone && roles.Length > 1 && !listeners.Exists(IsController))
        {
            listeners.Add($"{controller}://localhost:0");
            if (!Split(properties.GetValueOrDefault(ProtocolMap)).Any(IsController))
                MapController();
        }
        properties[Listeners] = string.Join(',', listeners);
        if (!hasQuorum && roles.Contains("controller") && listeners.Find(IsController) is { } own)
            properties[Voters] = $"{id}@localhost:{(PortOf(own) == "0" ? "9093" : PortOf(own))}";

        bool IsController(string entry) => NameOf(entry) == controller;

        void MapController()
        {
            if (properties.TryGetValue(ProtocolMap, out var map))
                properties[ProtocolMap] = $"{map},{controller}:PLAINTEXT";
        }
    }
}
