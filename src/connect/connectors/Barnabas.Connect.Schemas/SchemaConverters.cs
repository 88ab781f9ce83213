using Barnabas.Connect.Converters;

namespace Barnabas.Connect.Schemas;

/// <summary>The converters that use a schema registry, under Confluent's class names.</summary>
internal static class SchemaConverters
{
    public static IReadOnlyDictionary<string, Func<IConverter>> All { get; } =
        new Dictionary<string, Func<IConverter>>
        {
            ["io.confluent.connect.avro.AvroConverter"] = () => new Avro.AvroConverter(),
            ["io.confluent.connect.json.JsonSchemaConverter"] = () => new Json.JsonSchemaConverter(),
            ["io.confluent.connect.protobuf.ProtobufConverter"] = () => new Protobuf.ProtobufConverter(),
        };
}
