using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.SchemaRegistry;

namespace Barnabas.Connect.Schemas;

/// <summary>The settings that all schema registry converters have, with Confluent's names.</summary>
internal static class ConverterKeys
{
    private const string Strategies = "TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy";

    public static ConfigDef Common() =>
        new ConfigDef()
            .Define(new("schema.registry.url", ConfigType.String) { Importance = ConfigImportance.High, Documentation = "The comma-separated registry URLs." })
            .Add("basic.auth.credentials.source", ConfigType.String, null, "The source of the HTTP Basic credentials: URL or USER_INFO.")
            .Add("basic.auth.user.info", ConfigType.Password, null, "The HTTP Basic credentials, as user:password.")
            .Add("bearer.auth.token", ConfigType.Password, null, "A static bearer token.")
            .Flag("auto.register.schemas", true, "Whether to register each record's schema. Takes precedence over use.schema.id and use.latest.version.")
            .Flag("normalize.schemas", false, "Whether the registry normalizes a schema before it registers it or looks it up.")
            .Flag("use.latest.version", false, "Whether to write with the subject's latest schema. Requires auto.register.schemas=false.")
            .Flag("latest.compatibility.strict", true, "Whether the latest schema must be backward compatible with the record's schema.")
            .Add("use.schema.id", ConfigType.Int, "-1", "The ID of the schema to write with. Requires auto.register.schemas=false.")
            .Flag("id.compatibility.strict", true, "Whether the schema of use.schema.id must be backward compatible with the record's schema.")
            .Add("key.subject.name.strategy", ConfigType.String, "TopicNameStrategy", $"The subject of keys: {Strategies}.")
            .Add("value.subject.name.strategy", ConfigType.String, "TopicNameStrategy", $"The subject of values: {Strategies}.")
            .Flag("ignore.default.for.nullables", true, "Whether a null in an optional field stays null if the field has a default value.")
            .Flag(
                LossChecks.IgnoreUndeclaredKey,
                false,
                "Whether to drop fields that the registered schema lacks, instead of rejecting the record. Barnabas-specific."
            )
            .Add("schemas.cache.config", ConfigType.Int, "1000", "The maximum number of converted schemas to cache.")
            .Add("schemas.cache.size", ConfigType.Int, null, "Another name for schemas.cache.config, which it overrides.")
            .Flag("schemas.enable", true, "Has no effect, as in Confluent's converters. Accepted because most worker files set it for JsonConverter.")
            .Add(
                "latest.cache.ttl.sec",
                ConfigType.Int,
                "-1",
                "The number of seconds after which use.latest.version fetches the schema again, or -1 for never."
            );

    /// <summary>Defines a setting of Confluent's converter of which only one value is supported.</summary>
    public static ConfigDef Unsupported(this ConfigDef definition, string name, string value) =>
        definition.Define(
            new(name, ConfigType.String)
            {
                Default = value,
                Validator = ConfigValidators.OneOfIgnoringCase(value),
                Importance = ConfigImportance.Low,
                Documentation = "Only the default is supported.",
            }
        );

    /// <exception cref="ConfigException">A setting is unknown or invalid.</exception>
    public static ConfigValues ParseStrictly(this ConfigDef definition, IReadOnlyDictionary<string, string> configs)
    {
        if (configs.Keys.FirstOrDefault(name => definition.Find(name) is null && !RegistryProperties.IsKnown(name)) is not { } unknown)
            return definition.Parse(configs);
        // The value is omitted, because it may be a secret under a misspelled name.
        var nearest =
            unknown == "replace.null.with.default" ? "ignore.default.for.nullables" : UnknownKeys.Nearest(unknown, definition.Keys.Select(key => key.Name));
        var hint = nearest is not null ? $" Did you mean {nearest}?" : "";
        throw new ConfigException($"The converter setting {unknown} is not supported.{hint}");
    }

    public static SubjectNameStrategy GetStrategy(this ConfigValues values, bool isKey)
    {
        var name = $"{(isKey ? "key" : "value")}.subject.name.strategy";
        return Barnabas.Schemas.SchemaSelector.FindStrategy(values.GetString(name))
            ?? throw new ConfigException(name, values.GetString(name), $"Use {Strategies}.");
    }

    private static ConfigDef Add(this ConfigDef definition, string name, ConfigType type, string? defaultValue, string documentation) =>
        definition.Define(new(name, type) { Default = defaultValue, Documentation = documentation });
}
