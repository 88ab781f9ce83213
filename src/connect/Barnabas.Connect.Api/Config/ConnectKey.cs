using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Config;

/// <summary>A configuration key of a connector, a converter, a transform or the worker, as <c>/config/validate</c> shows it.</summary>
/// <param name="Name">The key name.</param>
/// <param name="Type">The value type.</param>
public sealed record ConnectKey(string Name, ConfigType Type)
{
    /// <summary>The <see cref="Default"/> value that marks a key as required.</summary>
    public const string Required = "\0required";

    /// <summary>The default value as a string, which may be null, or <see cref="Required"/> if the key has no default.</summary>
    public string? Default { get; init; } = Required;

    /// <summary>The validator, or null to accept any value of the type.</summary>
    public ConfigValidator? Validator { get; init; }

    /// <summary>The importance level, which indicates how likely users are to set the key.</summary>
    public ConfigImportance Importance { get; init; } = ConfigImportance.Medium;

    /// <summary>The description of the key.</summary>
    public required string Documentation { get; init; }

    /// <summary>The group that the key belongs to.</summary>
    public string? Group { get; init; }

    /// <summary>The one-based position within the group, or -1 if unspecified.</summary>
    public int Order { get; init; } = -1;

    /// <summary>The display width of the value: <c>NONE</c>, <c>SHORT</c>, <c>MEDIUM</c> or <c>LONG</c>.</summary>
    public string Width { get; init; } = "NONE";

    /// <summary>The display name, or null to use <see cref="Name"/>.</summary>
    public string? DisplayName { get; init; }

    /// <summary>The keys whose recommended values depend on this one.</summary>
    public IReadOnlyList<string> Dependents { get; init; } = [];

    /// <summary>Returns the recommended values for a given configuration. Null if the key has no recommendations.</summary>
    public Func<IReadOnlyDictionary<string, string>, IReadOnlyList<string>>? Recommender { get; init; }

    /// <summary>Whether the key must be set.</summary>
    public bool IsRequired => Default == Required;

    /// <summary>Parses and validates a value.</summary>
    /// <exception cref="ConfigException">The value has the wrong type or is invalid.</exception>
    public object? Parse(string? text)
    {
        var value = ConfigValue.Parse(Name, text, Type);
        Validator?.EnsureValid(Name, value);
        return value;
    }
}
