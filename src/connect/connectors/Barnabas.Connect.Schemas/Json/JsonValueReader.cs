using System.Text.Json;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Reads JSON values as Connect values. Not thread-safe.</summary>
internal sealed class JsonValueReader(bool replacesNull)
{
    private const long NoMatch = -1;

    // An empty object costs one value per field of its struct, and a union costs one per branch, so the payload's size does not bound the work.
    private const int MaxValues = 10_000_000;
    private const long PointsPerValue = MaxValues;

    private readonly JsonValues _scalars = new(isDecimalNumeric: false, replacesNull);
    private int _values;

    /// <summary>Reads a record's key or value, which is schemaless if the whole of it is untyped.</summary>
    public SchemaAndValue ReadRoot(JsonShape shape, JsonElement json)
    {
        _values = 0;
        return shape.IsUntyped ? new(null, _scalars.Read(null, json)) : new(shape.Schema, Read(shape, json));
    }

    /// <exception cref="DataException">The value does not match the shape.</exception>
    public object? Read(JsonShape shape, JsonElement json)
    {
        CountValue();
        var schema = shape.Schema;
        return (schema.Type, json.ValueKind) switch
        {
            (_, JsonValueKind.Undefined) => schema.DefaultValue ?? (schema.IsOptional ? shape.HiddenDefault : throw Missing(shape)),
            (_, JsonValueKind.Null) => _scalars.Read(schema, json),
            _ when shape.IsUntyped => json.GetRawText(),
            _ when shape.IsUnion => ReadUnion(shape, json),
            (SchemaType.Struct, JsonValueKind.Object) => ReadStruct(shape, json),
            (SchemaType.Array, JsonValueKind.Array) => ReadArray(shape, json),
            (SchemaType.Map, _) when HasKind(schema, json) => ReadMap(shape, json),
            (SchemaType.Struct or SchemaType.Array or SchemaType.Map, _) => throw Mismatch(schema, json),
            (SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64, _) => SchemaMapping.FromInteger(
                schema,
                AsInteger(json) ?? throw Mismatch(schema, json)
            ),
            _ => _scalars.Read(schema, json),
        };
    }

    private static DataException Missing(JsonShape shape) =>
        new(
            shape.IsRequired ? "A required property is missing." : "A property is missing. Set the converter's use.optional.for.nonrequired=true to allow this."
        );

    private static DataException Mismatch(Schema schema, JsonElement json) => new($"A JSON value of kind {json.ValueKind} does not fit {schema}.");

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    // JSON Schema counts 1.0 as an integer.
    private static long? AsInteger(JsonElement json) =>
        json.ValueKind != JsonValueKind.Number ? null
        : json.TryGetInt64(out var integer) ? integer
        : json.TryGetDecimal(out var number) && decimal.IsInteger(number) && number is >= long.MinValue and <= long.MaxValue ? (long)number
        : null;

    private static bool HasKind(Schema schema, JsonElement json) =>
        schema.Type switch
        {
            SchemaType.Boolean => json.ValueKind is JsonValueKind.True or JsonValueKind.False,
            SchemaType.Float32 or SchemaType.Float64 => json.ValueKind == JsonValueKind.Number,
            SchemaType.Bytes when schema.Name == LogicalTypes.Decimal && json.ValueKind == JsonValueKind.Number => true,
            SchemaType.Bytes => json.ValueKind == JsonValueKind.String && json.TryGetBytesFromBase64(out _),
            SchemaType.String => json.ValueKind == JsonValueKind.String,
            SchemaType.Array => json.ValueKind == JsonValueKind.Array,
            SchemaType.Map => json.ValueKind == (ConnectToJsonSchema.IsObject(schema) ? JsonValueKind.Object : JsonValueKind.Array),
            SchemaType.Struct => json.ValueKind == JsonValueKind.Object,
            SchemaType.Int8 => AsInteger(json) is >= sbyte.MinValue and <= sbyte.MaxValue,
            SchemaType.Int16 => AsInteger(json) is >= short.MinValue and <= short.MaxValue,
            SchemaType.Int32 => AsInteger(json) is >= int.MinValue and <= int.MaxValue,
            _ => AsInteger(json) is not null,
        };

    private Struct ReadStruct(JsonShape shape, JsonElement json)
    {
        var values = new object?[shape.Parts.Count];
        foreach (var field in shape.Schema.Fields)
        {
            try
            {
                values[field.Index] = Read(shape.Parts[field.Index], Member(json, field.Name));
            }
            catch (DataException error)
            {
                error.PrependField(field.Name);
                throw;
            }
        }

        return new Struct(shape.Schema, values);
    }

    private List<object?> ReadArray(JsonShape shape, JsonElement json) => [.. json.EnumerateArray().Select(item => Read(shape.Parts[0], item))];

    private Dictionary<object, object?> ReadMap(JsonShape shape, JsonElement json)
    {
        var entries =
            json.ValueKind == JsonValueKind.Object
                ? json.EnumerateObject().Select(member => ((object?)member.Name, member.Value))
                : json.EnumerateArray().Select(entry => (Read(shape.Parts[0], Member(entry, "key")), Member(entry, "value")));
        var map = new Dictionary<object, object?>();
        foreach (var (key, value) in entries)
            map[key ?? throw new DataException("A map's key is null.")] = Read(shape.Parts[1], value);
        return map;
    }

    private Struct ReadUnion(JsonShape shape, JsonElement json)
    {
        var (index, score) = shape.Parts.Select(branch => Score(branch, json)).Index().MaxBy(branch => branch.Item);
        var values = new object?[shape.Parts.Count];
        values[index] = score == NoMatch ? throw new DataException("The value matches no branch of its union.") : Read(shape.Parts[index], json);
        return new Struct(shape.Schema, values);
    }

    // Counts the JSON values that a shape would retain. Reading an integer as floating point may round it, which costs one point and so breaks a tie.
    private long Score(JsonShape shape, JsonElement json)
    {
        CountValue();
        var scores = (shape.Schema.Type, json.ValueKind) switch
        {
            (_, JsonValueKind.Undefined) => shape.IsRequired ? [NoMatch] : null,
            (_, JsonValueKind.Null) => shape.Schema.IsOptional ? [] : [NoMatch],
            _ when shape.IsUntyped => [],
            _ when shape.IsUnion => [shape.Parts.Max(branch => Score(branch, json))],
            _ when !HasKind(shape.Schema, json) => [NoMatch],
            (SchemaType.Struct, _) => shape.Schema.Fields.Select(field => Score(shape.Parts[field.Index], Member(json, field.Name))),
            (SchemaType.Array, _) => json.EnumerateArray().Select(item => Score(shape.Parts[0], item)),
            (SchemaType.Map, JsonValueKind.Object) => json.EnumerateObject().Select(member => Score(shape.Parts[1], member.Value)),
            _ => shape.Constants.Count == 0 || shape.Constants.Any(constant => JsonElement.DeepEquals(constant, json)) ? [] : [NoMatch],
        };
        var mayRound = shape.Schema.Type is SchemaType.Float32 or SchemaType.Float64 && json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out _);
        var points = shape.IsUnion ? 0 : PointsPerValue - (mayRound ? 1 : 0);
        return scores?.Aggregate(points, (sum, score) => sum == NoMatch || score == NoMatch ? NoMatch : sum + score) ?? 0;
    }

    private void CountValue()
    {
        if (++_values > MaxValues)
            throw new DataException($"The record expands to more than {MaxValues} values.");
    }
}
