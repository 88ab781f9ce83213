using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Topics;

namespace Barnabas.Configuration.Brokers;

/// <summary>
/// Finds unknown keys in a node's properties. Keys that Kafka passes to plugins are skipped, unless they closely resemble a known key or refer to a nonexistent
/// listener.
/// </summary>
public static class UnknownBrokerKeys
{
    // Keys that are handled elsewhere, translated by LegacyProperties, or passed by Kafka to plugins.
    private static readonly string[] Known = ["port", "host.name", "advertised.port", "advertised.host.name"];
    private static readonly string[] KnownPrefixes =
    [
        ConfigVariables.Prefix,
        "zookeeper.",
        "metric.reporters.",
        "kafka.metrics.",
        "kafka.csv.metrics.",
        "rsm.config.",
        "rlmm.config.",
    ];

    private static readonly string[] PluginClassKeys =
    [
        "metric.reporters",
        "kafka.metrics.reporters",
        "remote.log.storage.manager.class.name",
        "remote.log.metadata.manager.class.name",
    ];

    /// <summary>Lists the unknown keys with suggested corrections. Returns an empty string if all keys are known.</summary>
    public static string Describe(BrokerConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return string.Join(", ", config.StaticProperties.Keys.Order(StringComparer.Ordinal).Select(name => Describe(config, name)).OfType<string>().Distinct());
    }

    /// <summary>Whether a dynamic key is unknown. ZooKeeper-era and remote storage keys count as unknown: only the properties file can set them.</summary>
    internal static bool IsUnknownDynamic(BrokerConfig config, string name) =>
        Known.Contains(name)
        || ((string[])["zookeeper.", "rsm.config.", "rlmm.config."]).Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        || Describe(config, name) is not null;

    private static string? Describe(BrokerConfig config, string name)
    {
        if (
            ConfigDefinitions.Broker.Contains(name)
            || ConfigDefinitions.BrokerExtras.Contains(name)
            || Known.Contains(name)
            || KnownPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        )
            return null;
        if (name.StartsWith(BrokerConfig.ListenerPrefix, StringComparison.OrdinalIgnoreCase))
            return DescribeOfListener(config, name);
        // A mechanism's key for all listeners: plain.sasl.jaas.config.
        if (
            BrokerConfig.TryFindListenerKey(name, out var key, out _)
            && (key.Name.StartsWith("sasl.", StringComparison.Ordinal) || key.Name == "connections.max.reauth.ms")
        )
            return null;
        // For a topic-level key, suggest its broker-level synonym.
        var meant = TopicConfigSynonyms.BrokerKeys(name) is [var synonym, ..] ? synonym : Nearest(name);
        return meant is null && IsPluginKey(config, name) ? null : UnknownKeys.Describe(name, meant);
    }

    // A plugin's keys have their own namespace, such as cruise.control. The key that names the plugin is reported as unsupported.
    private static bool IsPluginKey(BrokerConfig config, string name) =>
        name.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot
        && PluginClassKeys.Any(key =>
            config.TryGetText(key, out var classes)
            && classes
                .Split(',', StringSplitOptions.TrimEntries)
                .Any(type => type.Length > 0 && !type.StartsWith("org.apache.kafka.", StringComparison.Ordinal))
        )
        && !ConfigDefinitions.Broker.Keys.Any(key => key.Name.StartsWith(name[..(dot + 1)], StringComparison.Ordinal));

    private static string? DescribeOfListener(BrokerConfig config, string name)
    {
        if (config.ListenerOf(name) is not { } listener)
            return $"{name} (no such listener in listeners)";
        var key = BrokerConfig.ListenerPrefix.Length + listener.Length + 1;
        if (BrokerConfig.TryFindListenerKey(name[key..], out _, out var mechanism))
            return null;
        if (Nearest(name[key..]) is { } meant)
            return UnknownKeys.Describe(name, name[..key] + meant);
        return Nearest(name[(key + mechanism.Length)..]) is { } ofMechanism ? UnknownKeys.Describe(name, name[..(key + mechanism.Length)] + ofMechanism) : null;
    }

    private static string? Nearest(string name) =>
        UnknownKeys.Nearest(name, ConfigDefinitions.Broker.Keys.Concat(ConfigDefinitions.BrokerExtras.Keys).Select(key => key.Name));
}
