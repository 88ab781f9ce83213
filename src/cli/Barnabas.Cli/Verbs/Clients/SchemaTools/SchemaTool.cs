using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Connections;
using Barnabas.SchemaRegistry;

namespace Barnabas.Cli.Verbs.Clients.SchemaTools;

/// <summary>A format of Confluent's console tools, which are Kafka's tools with another default line reader or formatter.</summary>
internal sealed record SchemaTool(SchemaType Type, string Title, string ClassPrefix)
{
    private const string DefaultUrl = "http://localhost:8081";

    public const string ReaderHelp =
        $" Schema settings: schema.registry.url ({DefaultUrl}), value.schema, value.schema.file, value.schema.id, value.refs, the same for key, "
        + "key.serializer, auto.register.schemas, use.latest.version.";

    public const string FormatterHelp = $" Schema settings: schema.registry.url ({DefaultUrl}), print.schema.ids, schema.id.separator.";

    public static SchemaTool Avro { get; } = new(SchemaType.Avro, "Avro", "io.confluent.kafka.formatter.Avro");

    public static SchemaTool Protobuf { get; } = new(SchemaType.Protobuf, "Protobuf", "io.confluent.kafka.formatter.protobuf.Protobuf");

    public static SchemaTool Json { get; } = new(SchemaType.Json, "JSON Schema", "io.confluent.kafka.formatter.json.JsonSchema");

    public static IReadOnlyList<SchemaTool> All { get; } = [Avro, Protobuf, Json];

    public string ReaderClass => ClassPrefix + "MessageReader";

    public string FormatterClass => ClassPrefix + "MessageFormatter";

    /// <summary>Creates the registry client from the properties of the reader or formatter, and from the Kafka client's properties file.</summary>
    /// <exception cref="VerbException">A connection property is invalid.</exception>
    public static SchemaRegistryClient CreateClient(ToolProperties properties, string? clientFile)
    {
        var connection = ServiceSettings.Registry.Read(clientFile, properties.Where(RegistryProperties.IsKnown));
        connection.TryAdd(RegistryProperties.UrlKey, properties.Text(RegistryProperties.UrlKey) ?? DefaultUrl);
        try
        {
            return new(RegistryProperties.Parse(connection));
        }
        catch (ArgumentException error)
        {
            throw new VerbException(error.Message, error);
        }
    }
}
