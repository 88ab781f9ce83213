using Barnabas.Configuration.Brokers;

namespace Barnabas.Server;

/// <summary>Inspects the listeners of properties that are still incomplete. <see cref="BrokerConfig"/> validates them later.</summary>
internal static class ListenerText
{
    public const string ProtocolMap = "listener.security.protocol.map";

    public static string[] Split(string? list) => (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The upper-case name in <c>NAME://host:port</c> or <c>NAME:PROTOCOL</c>.</summary>
    public static string NameOf(string entry) => entry.Split(':')[0].Trim().ToUpperInvariant();

    public static string PortOf(string entry) => entry[(entry.LastIndexOf(':') + 1)..];

    /// <summary>The prefix of a listener's own keys.</summary>
    public static string Prefix(string name) => $"{BrokerConfig.ListenerPrefix}{name.ToLowerInvariant()}.";

    public static string[] ControllerNames(IReadOnlyDictionary<string, string> properties) =>
        Split(properties.GetValueOrDefault("controller.listener.names", "CONTROLLER").ToUpperInvariant());

    public static bool HasController(IReadOnlyDictionary<string, string> properties) =>
        Split(properties.GetValueOrDefault("listeners")).Select(NameOf).Intersect(ControllerNames(properties)).Any();

    /// <summary>The names of the listeners that the node binds or connects to.</summary>
    public static IEnumerable<string> Names(IReadOnlyDictionary<string, string> properties) =>
        Split(properties.GetValueOrDefault("listeners") ?? properties.GetValueOrDefault("advertised.listeners", "PLAINTEXT"))
            .Select(NameOf)
            .Union(ControllerNames(properties));

    /// <summary>The names of the listeners whose security protocol contains the text, which is SSL or SASL.</summary>
    public static List<string> NamesWithProtocol(IReadOnlyDictionary<string, string> properties, string text)
    {
        var map = Split(properties.GetValueOrDefault(ProtocolMap));
        string ProtocolOf(string name) => Array.Find(map, entry => NameOf(entry) == name)?.Split(':')[^1] ?? name;
        return [.. Names(properties).Where(name => ProtocolOf(name).Contains(text, StringComparison.OrdinalIgnoreCase))];
    }
}
