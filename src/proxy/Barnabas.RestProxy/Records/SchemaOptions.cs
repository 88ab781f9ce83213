using Barnabas.Configuration;
using Barnabas.Registry;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.RestProxy.Records;

/// <summary>The connection to the schema registry, and the settings of Confluent's serializers that the proxy applies.</summary>
internal sealed record SchemaOptions(
    SchemaRegistryOptions Registry,
    bool HasCredentials,
    bool AutoRegisters,
    SubjectNameStrategy KeyStrategy,
    SubjectNameStrategy ValueStrategy
)
{
    /// <returns>Null if the registry's URL is set to an empty string.</returns>
    public static SchemaOptions? Read(RegistrySettings settings)
    {
        if (settings.IsEmpty(RegistryProperties.UrlKey))
            return null;
        var properties = settings.TakeAll("", IsRegistryKey);
        foreach (var (key, value) in settings.TakeAll("client.", IsRegistryKey))
            properties[key] = value;
        properties.TryAdd(RegistryProperties.UrlKey, "http://localhost:8081");
        try
        {
            var registry = RegistryProperties.Parse(properties);
            return new(
                registry,
                registry is { Credentials: not null } or { TokenEndpoint: not null }
                    || registry.Url.Contains('@', StringComparison.Ordinal)
                    || ProxyOptions.HasKeyStore(properties, "schema.registry."),
                settings.Flag("auto.register.schemas", true),
                ReadStrategy(settings, "key.subject.name.strategy"),
                ReadStrategy(settings, "value.subject.name.strategy")
            );
        }
        catch (ArgumentException error)
        {
            throw new ConfigException(error.Message);
        }

        // Without the prefix schema.registry, a TLS setting belongs to the listeners or to the Kafka clients.
        static bool IsRegistryKey(string key) => RegistryProperties.IsKnown(key) && !key.StartsWith("ssl.", StringComparison.Ordinal);
    }

    private static SubjectNameStrategy ReadStrategy(RegistrySettings settings, string key) =>
        settings.Find(key) is not { } name
            ? SubjectNameStrategy.Topic
            : SchemaSelector.FindStrategy(name)
                ?? throw new ConfigException(key, name, "Expected TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy");
}
