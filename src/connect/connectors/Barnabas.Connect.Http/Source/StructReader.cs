using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Http.Source;

/// <summary>Reads JSON with a schema that was inferred from it. A string field gets any other value as it was written.</summary>
internal static class StructReader
{
    public static object? Read(JsonElement json, Schema? schema) =>
        json.ValueKind == JsonValueKind.Null
            ? null
            : schema!.Type switch
            {
                SchemaType.Boolean => json.GetBoolean(),
                SchemaType.Int64 => json.GetInt64(),
                SchemaType.Float64 => json.GetDouble(),
                SchemaType.Struct => ReadObject(json, schema),
                SchemaType.Array => json.EnumerateArray().Select(item => Read(item, schema.ValueSchema)).ToList(),
                _ => json.ValueKind == JsonValueKind.String ? json.GetString() : json.GetRawText(),
            };

    private static Struct ReadObject(JsonElement json, Schema schema)
    {
        var structure = new Struct(schema);
        foreach (var field in schema.Fields)
            if (json.TryGetProperty(field.Name, out var value))
                structure.Put(field, Read(value, field.Schema));
        return structure;
    }
}
