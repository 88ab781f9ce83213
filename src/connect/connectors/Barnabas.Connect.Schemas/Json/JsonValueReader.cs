using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using static Barnabas.Connect.Schemas.Json.JsonNumbers;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Reads JSON values as Connect values. Not thread-safe.</summary>
internal sealed class JsonValueReader(JsonMappingOptions options)
{
    private const long NoMatch = -1;

    private const long PointsPerValue = ConverterLimits.MaxValues;
    private const int ValuesPerValidation = 100;

    private readonly JsonValues _scalars = new(isDecimalNumeric: false, options.ReplacesNull);
    private long _values;

    /// <summary>Reads a record's key or value, which is schemaless if the whole of it is untyped.</summary>
    public SchemaAndValue ReadRoot(JsonShape shape, JsonElement json)
    {
        _values = 0;
        if (shape.IsUntyped)
            CheckSchemaless(json, options.AllowsRounding);
        return shape.IsUntyped ? new(null, _scalars.Read(null, json)) : new(shape.Schema, Read(shape, json));
    }

    /// <exception cref="DataException">The value does not match the shape.</exception>
    public object? Read(JsonShape shape, JsonElement json)
    {
        CountValues(1);
        var schema = shape.Schema;
        return (schema.Type, json.ValueKind) switch
        {
            (_, JsonValueKind.Undefined) => schema.DefaultValue ?? ReadMissing(shape),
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
            (SchemaType.Float32 or SchemaType.Float64, JsonValueKind.Number) => AsFloatingPoint(schema.Type, json, options.AllowsRounding)
                ?? throw Inexact(schema.Type),
            (SchemaType.Bytes, JsonValueKind.Number) when schema.Name == LogicalTypes.Decimal => ReadDecimal(schema, json),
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

    private object? ReadMissing(JsonShape shape)
    {
        if (shape.Default is not { } json)
            return shape.Schema.IsOptional ? null : throw Missing(shape);
        CountValues(JsonMarshal.GetRawUtf8Value(json).Length);
        return Read(shape, json);
    }

    // Sinks create a column with the schema's scale, and a database would round to it.
    private BigDecimal ReadDecimal(Schema schema, JsonElement json)
    {
        var (number, scale) = ((BigDecimal)_scalars.Read(schema, json)!, LogicalTypes.ScaleOf(schema));
        CountValues(Math.Abs(number.Scale - scale));
        return number.WithScale(scale);
    }

    private void RequireDeclared(JsonElement json, Func<string, bool> isDeclared)
    {
        if (!options.IgnoresUndeclared && FindUndeclared(json, isDeclared) is { } name)
            throw LossChecks.Undeclared(name);
    }

    private static string? FindUndeclared(JsonElement json, Func<string, bool> isDeclared)
    {
        foreach (var member in json.EnumerateObject())
        {
            if (member.Value.ValueKind != JsonValueKind.Null && !isDeclared(member.Name))
                return member.Name;
        }

        return null;
    }

    private Struct ReadStruct(JsonShape shape, JsonElement json)
    {
        var members = JsonMembers.ByField(shape.Schema, json, out var undeclared);
        if (undeclared is not null && !options.IgnoresUndeclared)
            throw LossChecks.Undeclared(undeclared);
        var values = new object?[shape.Parts.Count];
        foreach (var field in shape.Schema.Fields)
        {
            try
            {
                values[field.Index] = Read(shape.Parts[field.Index], members[field.Index]);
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
                : json.EnumerateArray().Select(ReadEntry);
        var map = new Dictionary<object, object?>();
        foreach (var (key, value) in entries)
            map.AddUnique(key, Read(shape.Parts[1], value));
        return map;

        (object?, JsonElement) ReadEntry(JsonElement entry)
        {
            RequireDeclared(entry.ValueKind == JsonValueKind.Object ? entry : throw Mismatch(shape.Schema, entry), name => name is "key" or "value");
            return (Read(shape.Parts[0], Member(entry, "key")), Member(entry, "value"));
        }
    }

    private Struct ReadUnion(JsonShape shape, JsonElement json)
    {
        var scores = shape.Parts.Select(branch => Score(branch, json, allowsUndeclared: false)).ToList();
        // Reading the closest branch then reports or drops the undeclared property.
        if (scores.Max() == NoMatch)
            scores = [.. shape.Parts.Select(branch => Score(branch, json, allowsUndeclared: true))];
        var score = scores.Max();
        var index = scores.IndexOf(score);
        if (score != NoMatch && json.ValueKind == JsonValueKind.Object && scores.LastIndexOf(score) != index)
            index = Enumerable.Range(0, scores.Count).FirstOrDefault(tied => scores[tied] == score && IsValid(shape.Parts[tied], json), index);
        return score == NoMatch
            ? throw new DataException("The value matches no branch of its union.")
            : new Struct(shape.Schema, index, Read(shape.Parts[index], json));
    }

    private bool IsValid(JsonShape shape, JsonElement json)
    {
        CountValues(ValuesPerValidation);
        return shape.Branch?.Accepts(json) ?? true;
    }

    // Counts the JSON values that a shape would retain. A type that may round a number has a small penalty, which breaks a tie.
    private long Score(JsonShape shape, JsonElement json, bool allowsUndeclared)
    {
        CountValues(1);
        var scores = (shape.Schema.Type, json.ValueKind) switch
        {
            (_, JsonValueKind.Undefined) => shape.IsRequired ? [NoMatch] : null,
            (_, JsonValueKind.Null) => shape.Schema.IsOptional ? [] : [NoMatch],
            _ when shape.IsUntyped => [],
            _ when shape.IsUnion => [shape.Parts.Max(branch => Score(branch, json, allowsUndeclared))],
            _ when !HasKind(shape.Schema, json) => [NoMatch],
            (SchemaType.Struct, _) => JsonMembers.ByField(shape.Schema, json, out var undeclared) is var members && (allowsUndeclared || undeclared is null)
                ? shape.Parts.Zip(members, (part, member) => Score(part, member, allowsUndeclared))
                : [NoMatch],
            (SchemaType.Array, _) => json.EnumerateArray().Select(item => Score(shape.Parts[0], item, allowsUndeclared)),
            (SchemaType.Map, JsonValueKind.Object) => json.EnumerateObject().Select(member => Score(shape.Parts[1], member.Value, allowsUndeclared)),
            _ => shape.Constants.Count == 0 || shape.Constants.Any(constant => JsonElement.DeepEquals(constant, json)) ? [] : [NoMatch],
        };
        var penalty = shape.Schema.Type switch
        {
            SchemaType.Float32 => 2,
            SchemaType.Float64 when json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out _) => 1,
            _ => 0,
        };
        var points = shape.IsUnion ? 0 : PointsPerValue - penalty;
        return scores?.Aggregate(points, (sum, score) => sum == NoMatch || score == NoMatch ? NoMatch : sum + score) ?? 0;
    }

    // An empty object costs one value per field of its struct, and a union one per branch.
    private void CountValues(int count) => ConverterLimits.CheckValues(_values += count);
}
