using Barnabas.Client;
using Barnabas.Registry.Rest;
using Barnabas.Registry.Store;
using Barnabas.Schemas;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry;

/// <summary>The validated configuration of a registry instance.</summary>
internal sealed record RegistryOptions(
    StoreOptions Store,
    RestOptions Rest,
    string DefaultLevel,
    bool IsModeMutable,
    bool ValidatesDefaults,
    int MaxSchemaBytes
)
{
    public const string MaxSchemaBytesKey = "barnabas.schema.max.bytes";

    // Instances never connect to each other, and errors never include stack traces. Nearly every existing file has some of these keys.
    private static readonly string[] UnneededKeys = ["host.port", "debug", "inter.instance.protocol", "schema.registry.inter.instance.protocol"];

    public int MaxRequestBytes => EscapedSize(MaxSchemaBytes);

    /// <exception cref="Configuration.ConfigException">A setting is invalid, or a file that it names cannot be read.</exception>
    public static RegistryOptions Parse(IReadOnlyDictionary<string, string> properties, ClientEnvironment environment, ILogger logger)
    {
        var settings = new RegistrySettings(properties);
        foreach (var key in UnneededKeys)
            settings.Find(key);
        var maxSchemaBytes = (int)settings.Number(MaxSchemaBytesKey, 1024 * 1024, SchemaLimits.MaxTextLength);
        var options = new RegistryOptions(
            StoreOptions.Read(settings, EscapedSize(maxSchemaBytes), environment.Memory),
            RestOptions.Read(settings, environment.Time, logger),
            settings.Choice("schema.compatibility.level", CompatibilityLevels.All)
                ?? settings.Choice("avro.compatibility.level", CompatibilityLevels.All)
                ?? "BACKWARD",
            settings.Flag("mode.mutability", true),
            settings.Flag("schema.providers.avro.validate.defaults", false) | settings.Flag("schema.validate.new.schemas", false),
            maxSchemaBytes
        );
        if (settings.DescribeUnread() is { Length: > 0 } unread)
            RegistryLogMessages.IgnoredSettings(logger, unread);
        return options;
    }

    // A client may escape more characters than the stored form does.
    private static int EscapedSize(int schemaBytes) => 3 * schemaBytes + 64 * 1024;
}
