using System.Buffers;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Serializes JSON, using the caller's schema or one generated from the type metadata.</summary>
internal sealed class JsonFormat<T>(JsonTypeInfo<T> type, string? schema, SchemaSerializerOptions options) : SchemaFormat<T>
{
    private readonly SchemaDefinition _schema = new(schema ?? JsonSchemas.Of(type), SchemaType.Json);
    private readonly ISerializer<T> _data = options.LegacyJsonEscaping ? Serializers.LegacyJson(type) : Serializers.Json(type);

    public override SchemaType Type => SchemaType.Json;

    public override object Schema => _schema;

    public override string NameOf(object schema) =>
        (JsonNode.Parse(_schema.Text) as JsonObject)?["title"]?.ToString()
        ?? throw new SerializationException("The subject name strategy requires a record name. Add a 'title' to the JSON schema.");

    public override Task<SchemaDefinition> DefineAsync(object schema, Func<string, SchemaDefinition, Task<RegisteredSchema>> place) => Task.FromResult(_schema);

    public override async Task<RecordWriter<T>> OpenAsync(object schema, SchemaDefinition? registered, SchemaRegistryClient registry) =>
        new([], options.ValidateJson ? new ValidatingWriter<T>(new(await JsonSchemaSet.LoadAsync(registered ?? _schema, registry)), _data) : _data);
}

/// <summary>Rejects records that do not match their schema.</summary>
internal sealed class ValidatingWriter<T>(JsonValidator validator, ISerializer<T> writer) : ISerializer<T>
{
    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context)
    {
        var bytes = new ArrayBufferWriter<byte>();
        writer.Serialize(data, bytes, context);
        validator.Require(bytes.WrittenSpan);
        output.Write(bytes.WrittenSpan);
        return true;
    }
}

/// <summary>Rejects records that do not match their schema.</summary>
internal sealed class ValidatingReader<T>(JsonValidator validator, IDeserializer<T> reader) : IDeserializer<T>
{
    public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        validator.Require(data);
        return reader.Deserialize(data, isNull, context);
    }
}

internal static class JsonSchemas
{
    private static readonly JsonSchemaExporterOptions s_options = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Close };

    /// <summary>The JSON Schema of a type, titled with its name.</summary>
    public static string Of(JsonTypeInfo type)
    {
        var schema = type.GetJsonSchemaAsNode(s_options);
        if (schema is not JsonObject members)
            return schema.ToJsonString();
        members.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
        members.Insert(1, "title", type.Type.Name);
        return members.ToJsonString();
    }

    // Use a closed content model. With an open one, the registry rejects adding a property as incompatible.
    private static JsonNode Close(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is JsonObject members && members.ContainsKey("properties") && !members.ContainsKey("additionalProperties") && !HasMore(context.TypeInfo))
            members.Add("additionalProperties", false);
        return schema;
    }

    private static bool HasMore(JsonTypeInfo type) => type.PolymorphismOptions is not null || type.Properties.Any(property => property.IsExtensionData);
}
