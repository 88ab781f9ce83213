namespace Barnabas.Client.Admin;

/// <summary>The type of a config resource. Values match the wire protocol.</summary>
public enum ConfigResourceType : sbyte
{
    /// <summary>Not known.</summary>
    Unknown = 0,

    /// <summary>A topic, by name.</summary>
    Topic = 2,

    /// <summary>A broker by node id, or the default of all brokers with an empty name.</summary>
    Broker = 4,

    /// <summary>The loggers of a broker.</summary>
    BrokerLogger = 8,

    /// <summary>A client metrics subscription (KIP-714).</summary>
    ClientMetrics = 16,

    /// <summary>A group.</summary>
    Group = 32,
}

/// <summary>A resource that has a configuration, such as a topic or a broker.</summary>
public readonly record struct ConfigResource(ConfigResourceType Type, string Name);

/// <summary>The source of a config value. Values match the wire protocol.</summary>
public enum ConfigEntrySource : sbyte
{
    /// <summary>The source was not reported.</summary>
    Unknown = 0,

    /// <summary>Set for the topic.</summary>
    DynamicTopicConfig = 1,

    /// <summary>A dynamic per-broker config.</summary>
    DynamicBrokerConfig = 2,

    /// <summary>A dynamic cluster-wide default.</summary>
    DynamicDefaultBrokerConfig = 3,

    /// <summary>In the broker's properties file.</summary>
    StaticBrokerConfig = 4,

    /// <summary>The default.</summary>
    DefaultConfig = 5,

    /// <summary>A logger's level.</summary>
    DynamicBrokerLoggerConfig = 6,

    /// <summary>Set for a client metrics subscription.</summary>
    DynamicClientMetricsConfig = 7,

    /// <summary>Set for the group.</summary>
    DynamicGroupConfig = 8,
}

/// <summary>One possible source of a config value. Synonyms are listed in order of precedence.</summary>
public sealed record ConfigSynonym(string Name, string? Value, ConfigEntrySource Source);

/// <summary>A config entry of a resource.</summary>
public sealed record ConfigEntry
{
    /// <summary>The name.</summary>
    public required string Name { get; init; }

    /// <summary>The value, or null if sensitive or unset.</summary>
    public required string? Value { get; init; }

    /// <summary>Where the value comes from.</summary>
    public ConfigEntrySource Source { get; init; }

    /// <summary>Whether the entry cannot be changed dynamically.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the value is a secret.</summary>
    public bool IsSensitive { get; init; }

    /// <summary>The synonyms, if requested.</summary>
    public IReadOnlyList<ConfigSynonym> Synonyms { get; init; } = [];

    /// <summary>The value type reported by DescribeConfigs.</summary>
    public Barnabas.Configuration.ConfigType Type { get; init; }

    /// <summary>The documentation, if requested.</summary>
    public string? Documentation { get; init; }
}

/// <summary>An IncrementalAlterConfigs operation. Values match the wire protocol.</summary>
public enum AlterConfigOperation : sbyte
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Reverts to the default.</summary>
    Delete = 1,

    /// <summary>Adds to a list.</summary>
    Append = 2,

    /// <summary>Removes from a list.</summary>
    Subtract = 3,
}

/// <summary>A change to one config entry.</summary>
public sealed record AlterConfig(string Name, AlterConfigOperation Operation, string? Value);
