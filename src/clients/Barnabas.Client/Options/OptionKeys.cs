using Barnabas.Configuration;

namespace Barnabas.Client.Options;

/// <summary>Keys for the options that have no Kafka property. They exist only in .NET configuration.</summary>
internal static class OptionKeys
{
    public static ConfigKey CloseTimeout { get; } = Like("linger.ms", "close.timeout.ms");

    public static ConfigKey CompressionLevel { get; } = Like("compression.zstd.level", "compression.level");

    public static ConfigKey StopOnDeserializationError { get; } = Like("enable.idempotence", "stop.on.deserialization.error");

    public static ConfigKey UseControllers { get; } = Like("enable.idempotence", "use.controllers");

    /// <summary>Creates a key with the given name that copies its type and valid values from an existing producer key.</summary>
    public static ConfigKey Like(string model, string name) => ConfigDefinitions.Producer.Get(model) with { Name = name };

    /// <summary>Removes a key from the settings and returns its parsed value, or null if it is not set.</summary>
    public static object? Take(this Dictionary<string, string> settings, ConfigKey key) => settings.Remove(key.Name, out var text) ? key.Parse(text) : null;
}
