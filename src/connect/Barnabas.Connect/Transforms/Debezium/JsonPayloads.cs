using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Transforms.Debezium;

/// <summary>Infers a struct from an outbox payload. The elements of an array share one schema, which has the members and the widest numbers of all.</summary>
internal sealed class JsonPayloads(bool keepsNulls, bool keepsEmptyArrays)
{
    /// <summary>Returns null if the text is not a JSON object, or if no schema can hold it. The payload then remains text.</summary>
    public SchemaAndValue? Expand(string name, string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            var root = document.RootElement;
            return root.ValueKind == JsonValueKind.Object && Infer(name, [root]) is { } schema ? new SchemaAndValue(schema, Read(root, schema)) : null;
        }
        catch (Exception error) when (error is JsonException or DataException or InvalidOperationException)
        {
            return null;
        }
    }

    private static object? Read(JsonElement json, Schema schema)
    {
        if (json.ValueKind == JsonValueKind.Null)
            return null;
        if (schema.Type != SchemaType.Struct)
        {
            return schema.Type switch
            {
                SchemaType.Array => json.EnumerateArray().Select(element => Read(element, schema.ValueSchema!)).ToList(),
                SchemaType.Boolean => json.GetBoolean(),
                SchemaType.Int32 => json.GetInt32(),
                SchemaType.Int64 => json.GetInt64(),
                SchemaType.Float64 => json.GetDouble(),
                _ => json.ValueKind == JsonValueKind.Number ? json.GetRawText() : json.GetString(),
            };
        }
        var value = new Struct(schema);
        foreach (var member in json.EnumerateObject())
            if (schema.Field(member.Name) is { } field)
                value.Put(field, Read(member.Value, field.Schema));
        return value;
    }

    // Other numbers become strings. A Decimal would also be exact, but JsonConverter writes it as Base64 by default.
    private static bool FitsDouble(JsonElement number) =>
        number.TryGetInt64(out var integer)
            ? integer is >= -InferredTypes.MaxExactDouble and <= InferredTypes.MaxExactDouble
            : number.GetRawText().AsSpan().ContainsAny(".eE") && number.TryGetDouble(out var real) && double.IsFinite(real);

    /// <summary>Returns the schema for all values of one member, or null if the member is omitted.</summary>
    private Schema? Infer(string name, IEnumerable<JsonElement> samples)
    {
        var values = samples.Where(sample => sample.ValueKind != JsonValueKind.Null).ToList();
        if (values.Count == 0)
            return keepsNulls ? Schema.OptionalBytes : null;

        if (values.Exists(value => (value.ValueKind == JsonValueKind.Number) != (values[0].ValueKind == JsonValueKind.Number)))
            throw new DataException($"Only some values of {name} are numbers.");

        // Reading a value as another kind throws InvalidOperationException.
        switch (values[0].ValueKind)
        {
            case JsonValueKind.Object:
                var builder = SchemaBuilder.Struct().Named(name).Optional();
                foreach (var member in values.SelectMany(value => value.EnumerateObject()).GroupBy(member => member.Name, member => member.Value))
                    if (Infer($"{name}.{member.Key}", member) is { } schema)
                        builder.Field(member.Key, schema);
                return builder.Build();
            case JsonValueKind.Array:
                var elements = values.SelectMany(value => value.EnumerateArray()).ToList();
                return elements.Count > 0 ? SchemaBuilder.Array(Infer(name, elements) ?? Schema.OptionalString).Optional().Build()
                    : keepsEmptyArrays ? SchemaBuilder.Array(Schema.OptionalString).Optional().Build()
                    : null;
            case JsonValueKind.Number:
                return values.TrueForAll(value => value.TryGetInt32(out _)) ? Schema.OptionalInt32
                    : values.TrueForAll(value => value.TryGetInt64(out _)) ? Schema.OptionalInt64
                    : values.TrueForAll(FitsDouble) ? Schema.OptionalFloat64
                    : Schema.OptionalString;
            default:
                return values[0].ValueKind == JsonValueKind.String ? Schema.OptionalString : Schema.OptionalBoolean;
        }
    }
}
