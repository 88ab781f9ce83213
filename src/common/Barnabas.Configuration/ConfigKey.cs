using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration;

/// <summary>One key of a <see cref="ConfigDefinition"/>.</summary>
public sealed record ConfigKey
{
    /// <summary>Kafka's name of the key.</summary>
    public required string Name { get; init; }

    /// <summary>The type of its value.</summary>
    public required ConfigType Type { get; init; }

    /// <summary>False if the key is required.</summary>
    public required bool HasDefault { get; init; }

    /// <summary>The default value as text, or null if there is none or the default is null.</summary>
    public required string? Default { get; init; }

    /// <summary>The validator, or null to accept any value of the type.</summary>
    public required ConfigValidator? Validator { get; init; }

    /// <summary>How likely users are to need to set the key.</summary>
    public required ConfigImportance Importance { get; init; }

    /// <summary>Whether the key can be updated dynamically.</summary>
    public required ConfigUpdateMode UpdateMode { get; init; }

    /// <summary>A one-sentence description.</summary>
    public required string Documentation { get; init; }

    /// <summary>True if DescribeConfigs returns the key only when it is set.</summary>
    public required bool IsInternal { get; init; }

    /// <summary>Whether a node acts on the key. Only the broker, topic and group tables specify it.</summary>
    internal ConfigKeyStatus Status { get; init; }

    /// <summary>Why the key has no effect, or what happens instead; null if the table gives no reason.</summary>
    internal string? StatusReason { get; init; }

    /// <summary>True if the value must never be shown or logged.</summary>
    public bool IsSensitive => Type == ConfigType.Password;

    /// <summary>The parsed default: null, bool, int, short, long, double, string or a list of strings.</summary>
    public object? ParsedDefault => ConfigValue.Parse(Name, Default, Type);

    /// <summary>Parses and checks a value.</summary>
    /// <exception cref="ConfigException">The value has another type or is not valid.</exception>
    public object? Parse(string? value)
    {
        var parsed = ConfigValue.Parse(Name, value, Type);
        if (Validator is ListValidator && parsed is IReadOnlyList<string> list)
            parsed = ListValidator.WithoutDuplicates(list);
        Validator?.EnsureValid(Name, parsed);
        return parsed;
    }
}
