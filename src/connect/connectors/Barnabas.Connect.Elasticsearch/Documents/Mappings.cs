using System.Text.Json.Nodes;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>Derives an index's mapping from a schema.</summary>
internal static class Mappings
{
    private const int MaxKeywordLength = 256;

    /// <summary>Returns the mapping of a struct. It omits names with a leading underscore, because the server would reject a metadata field's name.</summary>
    public static JsonObject Of(Schema schema, DocumentJson json) => Properties(schema.Fields.Where(field => !field.Name.StartsWith('_')), json);

    /// <summary>
    /// Removes the fields that an existing mapping has, and those for which it has its own rules, such as <c>dynamic</c>. Returns whether any field remains.
    /// </summary>
    public static bool KeepMissing(JsonObject wanted, JsonNode existing)
    {
        if (wanted["properties"] is not JsonObject fields || !MapsByValue(existing))
            return false;
        foreach (var (name, field) in fields.ToList())
        {
            // The server stores a dotted name as nested objects.
            var found = name.Split('.')
                .Aggregate((JsonNode?)existing, (parent, part) => parent is null || !MapsByValue(parent) ? parent : parent["properties"]?[part]);
            if (found is null)
                continue;
            if (!KeepMissing(field!.AsObject(), found))
                fields.Remove(name);
            else if (found["type"] is { } type)
                field["type"] = type.DeepClone();
        }

        return fields.Count > 0;
    }

    /// <summary>Whether a mapping is that of an object to which the server adds new fields.</summary>
    public static bool IsDynamicObject(JsonNode mapping) =>
        $"{mapping["type"]}" is "" or "object" or "nested" && $"{mapping["dynamic"]}" is "" or "true" && $"{mapping["enabled"]}" != "false";

    private static bool MapsByValue(JsonNode mapping) => IsDynamicObject(mapping) && mapping["dynamic_templates"] is not JsonArray { Count: > 0 };

    private static JsonObject Properties(IEnumerable<Field> fields, DocumentJson json) =>
        new() { ["properties"] = new JsonObject(fields.Select(field => KeyValuePair.Create(field.Name, (JsonNode?)OfField(field.Schema, json)))) };

    private static JsonObject OfField(Schema schema, DocumentJson json) =>
        (schema.Name, schema.Type) switch
        {
            (LogicalTypes.Date or LogicalTypes.Time or LogicalTypes.Timestamp, _) => Typed("date"),
            (LogicalTypes.Decimal or DocumentJson.VariableScaleDecimal, _) => Typed("double"),
            // PostgreSQL's infinite timestamps stay in the document without being indexed.
            ("io.debezium.time.ZonedTimestamp", _) => new() { ["type"] = "date", ["ignore_malformed"] = true },
            (_, SchemaType.Struct) => Properties(schema.Fields, json),
            (_, SchemaType.Array) => OfField(schema.ValueSchema!, json),
            (_, SchemaType.Map) when json.WritesEntries(schema) => Properties([new("key", 0, schema.KeySchema!), new("value", 1, schema.ValueSchema!)], json),
            (_, SchemaType.Map) => Typed("object"),
            (_, SchemaType.Int8) => Typed("byte"),
            (_, SchemaType.Int16) => Typed("short"),
            (_, SchemaType.Int32) => Typed("integer"),
            (_, SchemaType.Int64) => Typed("long"),
            (_, SchemaType.Float32) => Typed("float"),
            (_, SchemaType.Float64) => Typed("double"),
            (_, SchemaType.Boolean) => Typed("boolean"),
            (_, SchemaType.Bytes) => Typed("binary"),
            _ => new()
            {
                ["type"] = "text",
                ["fields"] = new JsonObject
                {
                    ["keyword"] = new JsonObject { ["type"] = "keyword", ["ignore_above"] = MaxKeywordLength },
                },
            },
        };

    private static JsonObject Typed(string type) => new() { ["type"] = type };
}
