using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Configuration.Validation;

namespace Barnabas.Server.Installing;

/// <summary>A node's properties file, as written. Unlike a <c>BrokerConfig</c>, it may be invalid, and its variables are not resolved.</summary>
internal sealed partial record NodeSettings(string Path, IReadOnlyDictionary<string, string> Values)
{
    public string this[string key] => Values.GetValueOrDefault(key, "").Trim();

    /// <summary>The data directories. The first one holds the metadata log.</summary>
    public IReadOnlyList<string> Directories => [.. List("metadata.log.dir").Union(List(this["log.dirs"] is "" ? "log.dir" : "log.dirs"))];

    public string NodeId => this[this["node.id"] is "" ? "broker.id" : "node.id"];

    /// <summary>The addresses in <c>controller.quorum.voters</c>, by node ID.</summary>
    public ILookup<string, string> Voters => List("controller.quorum.voters").Select(voter => voter.Split('@', 2)).ToLookup(part => part[0], part => part[^1]);

    public bool HasAuthorizer => this["authorizer.class.name"] is not "";

    public bool AllowsEveryone => IsSameName(this["allow.everyone.if.no.acl.found"], "true");

    /// <summary>The keys that have an effect. An empty <c>authorizer.class.name</c> turns off the ACLs.</summary>
    public IEnumerable<string> Keys => Values.Keys.Where(key => key != "authorizer.class.name" || HasAuthorizer).Order(StringComparer.Ordinal);

    public IEnumerable<ListenerSetting> Listeners =>
        from listener in this["listeners"] is "" ? ["PLAINTEXT://:9092"] : List("listeners")
        let part = listener.Split("://", 2)
        select new ListenerSetting(part[0], part[^1], ProtocolOf(part[0]), List("controller.listener.names").Any(name => IsSameName(name, part[0])));

    /// <summary>The listeners to which the node connects on other nodes: the inter-broker listener, then the controller listener.</summary>
    public IEnumerable<string> PeerListeners =>
        List("inter.broker.listener.name")
            .Concat(List("security.inter.broker.protocol"))
            .Append("PLAINTEXT")
            .Take(1)
            .Concat(List("controller.listener.names").Take(1));

    /// <summary>The principal with which the node fetches from other brokers, or null if this file does not determine it.</summary>
    public string? InterBrokerPrincipal
    {
        get
        {
            var name = PeerListeners.First();
            var key = $"listener.name.{name}.{this["sasl.mechanism.inter.broker.protocol"]}.sasl.jaas.config".ToLowerInvariant();
            return this["principal.builder.class"] is not "" ? null
                : ProtocolOf(name) == "PLAINTEXT" ? "User:ANONYMOUS"
                : ProtocolOf(name).StartsWith("SASL_", StringComparison.Ordinal)
                && this[key] is not ""
                && !this[key].Contains("${", StringComparison.Ordinal)
                && JaasConfig.ParseSingle(key, this[key])["username"] is { } user
                    ? $"User:{user}"
                : null;
        }
    }

    /// <summary>Every value, and every part of a value, that could be an absolute path.</summary>
    public IEnumerable<string> NamedPaths =>
        Values.Keys.SelectMany(key => PathText().Matches(this[key]).Select(match => match.Value).Prepend(this[key])).Where(IsOneAbsolutePath);

    /// <summary>The path and the key of each <c>${provider:PATH:KEY}</c>.</summary>
    public IEnumerable<(string Path, string Key)> ProviderVariables =>
        Values.Values.SelectMany(value => Variable().Matches(value)).Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    /// <summary>Reads a file. Returns null if it does not exist.</summary>
    public static NodeSettings? Find(string path) =>
        File.Exists(path)
            ? new(path, PropertiesFile.ReadLeniently(path).GroupBy(entry => entry.Key).ToDictionary(key => key.Key, key => key.Last().Value))
            : null;

    public IReadOnlyList<string> List(string key) => [.. ConfigValue.SplitList(this[key]).Where(item => item.Length > 0)];

    public (string? Address, string Protocol) DescribeListener(string name) =>
        (Listeners.FirstOrDefault(listener => IsSameName(listener.Name, name))?.Address, ProtocolOf(name));

    /// <summary>The settings without comments or order.</summary>
    public override string ToString() => string.Concat(Values.Keys.Order(StringComparer.Ordinal).Select(key => $"{key}={Values[key]}\n"));

    private static bool IsSameName(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static bool IsOneAbsolutePath(string text) => text.StartsWith('/') && !text.Contains('\n', StringComparison.Ordinal);

    private string ProtocolOf(string name) =>
        List("listener.security.protocol.map")
            .Select(pair => pair.Split(':', 2, StringSplitOptions.TrimEntries))
            .LastOrDefault(pair => IsSameName(pair[0], name))
            ?[^1].ToUpperInvariant()
        ?? (name.ToUpperInvariant() is var own and ("SSL" or "SASL_SSL" or "SASL_PLAINTEXT") ? own : "PLAINTEXT");

    [GeneratedRegex(@"/[^\s,;:""}]+")]
    private static partial Regex PathText();

    [GeneratedRegex(@"\$\{[^:}]+:(/[^:}]+):([^}]+)")]
    private static partial Regex Variable();
}

internal sealed record ListenerSetting(string Name, string Address, string Protocol, bool IsController);
