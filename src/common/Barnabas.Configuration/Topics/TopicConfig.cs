using System.Globalization;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Topics;

/// <summary>A topic's effective configuration: topic overrides, falling back to the broker's settings. Immutable.</summary>
public sealed class TopicConfig
{
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);

    private TopicConfig(BrokerConfig broker, IReadOnlyDictionary<string, string> overrides, bool skipsInvalid)
    {
        Overrides = overrides;
        foreach (var key in ConfigDefinitions.Topic.Keys)
        {
            try
            {
                _values[key.Name] = overrides.TryGetValue(key.Name, out var text) ? key.Parse(text) : BrokerDefault(broker, key);
            }
            catch (ConfigException) when (skipsInvalid)
            {
                _values[key.Name] = ValuesThatKeepRecords.TryGetValue(key.Name, out var safe) ? key.Parse(safe) : BrokerDefault(broker, key);
            }
        }
    }

    /// <summary>The values that replace invalid retention settings. Falling back to the defaults could delete records that were meant to be kept.</summary>
    internal static IReadOnlyDictionary<string, string> ValuesThatKeepRecords { get; } =
        new Dictionary<string, string>
        {
            ["retention.ms"] = "-1",
            ["retention.bytes"] = "-1",
            ["cleanup.policy"] = "",
        };

    /// <summary>The topic-level overrides.</summary>
    public IReadOnlyDictionary<string, string> Overrides { get; }

    /// <summary>Resolves a topic's configuration.</summary>
    /// <exception cref="ConfigException">A value of the topic is not valid.</exception>
    public static TopicConfig Resolve(BrokerConfig broker, IReadOnlyDictionary<string, string> overrides) => new(broker, overrides, skipsInvalid: false);

    /// <summary>
    /// Resolves a topic's configuration from the overrides in the metadata log. An override that another software version accepted may be invalid in this
    /// version. An invalid override affects only its own key, and is reported by <see cref="IneffectiveSetting"/>.
    /// </summary>
    internal static TopicConfig ResolveStored(BrokerConfig broker, IReadOnlyDictionary<string, string> overrides) => new(broker, overrides, skipsInvalid: true);

    /// <summary>Validates topic-level overrides.</summary>
    /// <exception cref="ConfigException">A key is unknown, or a value is invalid or conflicts with another.</exception>
    public static void Validate(IReadOnlyDictionary<string, string> overrides)
    {
        foreach (var name in overrides.Keys)
            if (!ConfigDefinitions.Topic.Contains(name))
                throw new ConfigException($"Unknown topic config name: {name}");
        ConfigDefinitions.Topic.ValidateAll(overrides);
        var minimum = (long)Value("min.compaction.lag.ms")!;
        var maximum = (long)Value("max.compaction.lag.ms")!;
        if (minimum > maximum)
            throw new ConfigException($"conflict topic config setting min.compaction.lag.ms ({minimum}) > max.compaction.lag.ms ({maximum})");

        object? Value(string name)
        {
            var key = ConfigDefinitions.Topic.Get(name);
            return overrides.TryGetValue(name, out var text) ? key.Parse(text) : key.ParsedDefault;
        }
    }

    /// <summary>The parsed value of a key of <see cref="ConfigDefinitions.Topic"/>.</summary>
    public object? Get(string key) => _values.TryGetValue(key, out var value) ? value : throw new ConfigException($"Unknown topic config name: {key}");

    /// <summary>Gets the value of an int key.</summary>
    public int GetInt(string key) => Convert.ToInt32(Get(key), CultureInfo.InvariantCulture);

    /// <summary>Gets the value of a long or int key.</summary>
    public long GetLong(string key) => Convert.ToInt64(Get(key), CultureInfo.InvariantCulture);

    /// <summary>Gets the value of a double key.</summary>
    public double GetDouble(string key) => (double)Get(key)!;

    /// <summary>Gets the value of a boolean key.</summary>
    public bool GetBoolean(string key) => (bool)Get(key)!;

    /// <summary>Gets the value of a string key.</summary>
    public string GetString(string key) => (string)Get(key)!;

    /// <summary>Gets the value of a list key.</summary>
    public IReadOnlyList<string> GetList(string key) => (IReadOnlyList<string>)Get(key)!;

    /// <summary>The text of a value as DescribeConfigs shows it.</summary>
    public string? GetText(string key) => ConfigValue.ToText(Get(key));

    private static object? BrokerDefault(BrokerConfig broker, ConfigKey key) =>
        key.Name switch
        {
            "retention.ms" => broker.LogRetentionMs,
            "segment.ms" => broker.LogRollMs,
            "segment.jitter.ms" => broker.LogRollJitterMs,
            "flush.ms" => broker.LogFlushIntervalMs,
            _ when TopicConfigSynonyms.BrokerKeys(key.Name) is [var synonym, ..] => broker.Get(synonym),
            _ => key.ParsedDefault,
        };
}
