using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Protocol;

namespace Barnabas.Connect.Converters.AvroMapping;

/// <summary>
/// Translates the default values of Connect schemas to Avro's JSON notation. Before Avro 1.12, the default of a union must belong to its first branch, so
/// the default also decides the order of the branches. Not thread-safe.
/// </summary>
[Experimental(Experiments.ConnectorHooks)]
public sealed class AvroDefaults(AvroDialect dialect)
{
    private readonly Dictionary<Schema, JsonNode?> _known = new(ReferenceEqualityComparer.Instance);

    internal AvroDialect Dialect => dialect;

    /// <summary>Returns the default; null if the schema has none, or if an Avro schema cannot express it.</summary>
    public JsonNode? Of(Schema schema) => Find(schema)?.DeepClone();

    /// <summary>The position of null in the union of an optional schema.</summary>
    public int NullBranchOf(Schema schema) => Find(schema) is null ? 0 : 1;

    private JsonNode? Find(Schema schema)
    {
        if (schema.DefaultValue is not { } value)
            return null;
        if (_known.TryGetValue(schema, out var node))
            return node;
        try
        {
            dialect.ValidateDefault(schema, value);
            return _known[schema] = Required(schema, value);
        }
        catch (DataException)
        {
            // Records that do not need this default must still be written.
            return _known[schema] = null;
        }
    }

    private JsonNode? Nested(Schema? schema, object? value)
    {
        value ??= schema?.DefaultValue;
        if (schema is { IsOptional: false })
            return Required(schema, value);
        if (schema is null || value is null != (NullBranchOf(schema) == 0))
            throw new DataException("The default does not belong to the first branch of its union.");
        return value is null ? null : Required(schema, value);
    }

    private JsonNode Required(Schema schema, object? value) =>
        value switch
        {
            bool flag => (JsonNode)flag,
            string text => (JsonNode)text,
            // fastavro rejects the default 2 for an annotated double, but accepts 2.0.
            float number when float.IsFinite(number) => JsonNode.Parse(JavaDouble.ToText(number))!,
            double number when double.IsFinite(number) => JsonNode.Parse(JavaDouble.ToText(number))!,
            sbyte or short or int or long or DateTime => (JsonNode)LogicalTypes.ToInteger(value, schema),
            byte[] bytes => (JsonNode)Encoding.Latin1.GetString(bytes),
            BigDecimal number => Required(schema, LogicalTypes.ToBytes(number.WithScale(LogicalTypes.ScaleOf(schema)), schema)),
            Struct record => new JsonObject(
                dialect
                    .FieldNamesOf(schema)
                    .Zip(schema.Fields, (name, field) => KeyValuePair.Create(name, Nested(field.Schema, record.GetWithoutDefault(field))))
            ),
            IReadOnlyDictionary<object, object?> map when dialect.IsAvroMap(schema) => new JsonObject(
                map.Select(entry => KeyValuePair.Create((string)entry.Key, Nested(schema.ValueSchema, entry.Value)))
            ),
            IReadOnlyDictionary<object, object?> map => new JsonArray([
                .. map.Select(entry => new JsonObject
                {
                    ["key"] = Required(schema.KeySchema!, entry.Key),
                    ["value"] = Nested(schema.ValueSchema, entry.Value),
                }),
            ]),
            IReadOnlyList<object?> items => new JsonArray([.. items.Select(item => Nested(schema.ValueSchema, item))]),
            _ => throw new DataException("JSON cannot express the default."),
        };
}
