using System.Text.Json.Nodes;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Translates Connect schemas to JSON schemas with Confluent's annotations.</summary>
internal sealed class ConnectToJsonSchema(JsonMappingOptions options, ColumnDetails details)
{
    public const string OneOfName = Prefix + "OneOf";
    public const string EnumParameter = Prefix + "Enum";

    private const string Prefix = "io.confluent.connect.json.";

    private readonly JsonValueWriter _values = new(options);

    /// <summary>Whether a map becomes a JSON object, and not an array of entries.</summary>
    public static bool IsObject(Schema map) => map.KeySchema is { Type: SchemaType.String, IsOptional: false };

    public JsonObject Translate(Schema? schema) => Translate(schema, null);

    private static JsonObject OfType(string type) => new() { ["type"] = type };

    private JsonObject Translate(Schema? schema, int? index)
    {
        var json = new JsonObject().With("connect.index", index);
        if (schema is null)
            return json;
        var isUnion = schema is { Type: SchemaType.Struct, Name: OneOfName };
        if (!isUnion && !schema.IsOptional)
            return Required(schema, index);
        JsonNode[] branches = isUnion ? [.. schema.Fields.Select(field => Required(field.Schema, field.Index))] : [Required(schema, null)];
        return json.With("oneOf", new JsonArray(schema.IsOptional ? [OfType("null"), .. branches] : branches));
    }

    private JsonObject Required(Schema schema, int? index)
    {
        var typeName = SchemaTypes.NameOf(schema.Type);
        var (type, connectType) = schema.Type switch
        {
            SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64 => ("integer", typeName),
            SchemaType.Float32 or SchemaType.Float64 => ("number", typeName),
            SchemaType.Bytes => (schema.Name == LogicalTypes.Decimal && options.IsDecimalNumeric ? "number" : "string", typeName),
            SchemaType.Map => (IsObject(schema) ? "object" : "array", typeName),
            SchemaType.Struct => ("object", null),
            _ => (typeName, (string?)null),
        };
        var json = OfType(type)
            .With("title", schema.Name)
            .With("description", schema.Doc)
            .With("default", schema.DefaultValue is { } value ? JsonNode.Parse(_values.Serialize(schema, value)) : null)
            .With("connect.index", index)
            .With("connect.version", schema.Version)
            .With("connect.type", connectType)
            .With("connect.parameters", details.ParametersOf(schema).Where(pair => !pair.Key.StartsWith(Prefix, StringComparison.Ordinal)).ToAnnotation());
        return schema.Type switch
        {
            SchemaType.String when schema.Parameters.ContainsKey(EnumParameter) => json.With("enum", SchemaMapping.SymbolsOf(schema, EnumParameter)),
            SchemaType.Array => json.With("items", Translate(schema.ValueSchema)),
            SchemaType.Map when IsObject(schema) => json.With("additionalProperties", Translate(schema.ValueSchema)),
            SchemaType.Map => json.With("items", OfType("object").With("properties", Properties([("key", schema.KeySchema), ("value", schema.ValueSchema)]))),
            SchemaType.Struct => json.With("additionalProperties", options.AllowsAdditionalProperties ? null : (JsonNode)false)
                .With("properties", Properties(schema.Fields.Select(field => (field.Name, (Schema?)field.Schema)))),
            _ => json,
        };
    }

    private JsonObject Properties(IEnumerable<(string Name, Schema? Schema)> fields) =>
        new(fields.Select((field, index) => KeyValuePair.Create(field.Name, (JsonNode?)Translate(field.Schema, index))));
}
