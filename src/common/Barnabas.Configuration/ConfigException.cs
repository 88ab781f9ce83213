using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration;

/// <summary>Thrown for an invalid configuration. Uses Kafka's error message if there is one.</summary>
public sealed class ConfigException : Exception
{
    /// <summary>Creates the exception with the given message.</summary>
    public ConfigException(string message)
        : base(message) { }

    /// <summary>Creates <c>Invalid value X for configuration Y: reason</c>.</summary>
    public ConfigException(string name, object? value, string? reason)
        : base($"Invalid value {ConfigValue.ToDisplay(value)} for configuration {name}{(reason is null ? "" : ": " + reason)}") =>
        (Key, Reason) = (name, reason);

    /// <summary>The key with the invalid value, or null if the error is not about a single value.</summary>
    public string? Key { get; private init; }

    /// <summary>The part of the message that says why the value of <see cref="Key"/> is rejected.</summary>
    internal string? Reason { get; }

    internal static ConfigException WithMessage(string message, string? key) => new(message) { Key = key };
}
