namespace Barnabas.Configuration;

/// <summary>A value and where it comes from: an entry of DescribeConfigs.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value as text, or null if it is unset or sensitive.</param>
/// <param name="Source">Where the value comes from.</param>
/// <param name="IsSensitive">True if the value is hidden.</param>
/// <param name="IsReadOnly">True if the key cannot be updated dynamically.</param>
/// <param name="Type">The value type. Unknown if the key has no definition.</param>
/// <param name="Documentation">The key's description, or null if it has no definition.</param>
/// <param name="Synonyms">All sources of a value, in order of precedence.</param>
public sealed record ResolvedConfig(
    string Name,
    string? Value,
    ConfigSource Source,
    bool IsSensitive,
    bool IsReadOnly,
    ConfigType Type,
    string? Documentation,
    IReadOnlyList<ConfigSynonym> Synonyms
);

/// <summary>A value from one configuration source.</summary>
/// <param name="Name">The key that is set there, which may be a synonym.</param>
/// <param name="Value">The value as text, or null if it is sensitive.</param>
/// <param name="Source">The configuration source.</param>
public sealed record ConfigSynonym(string Name, string? Value, ConfigSource Source);
