using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>The parts that the Avro and JSON Schema mappings have in common.</summary>
internal static class SchemaMapping
{
    public static string? AsText(this JsonElement json) => json.ValueKind == JsonValueKind.String ? json.GetString() : null;

    public static int? AsInt(this JsonElement json) => json.ValueKind == JsonValueKind.Number && json.TryGetInt32(out var number) ? number : null;

    public static SchemaBuilder SetParameter(this SchemaBuilder builder, string name, string? value) =>
        value is null || builder.Parameters?.ContainsKey(name) == true ? builder : builder.Parameter(name, value);

    /// <summary>Adds the members of a <c>connect.parameters</c> annotation.</summary>
    public static SchemaBuilder SetParameters(this SchemaBuilder builder, JsonElement parameters) =>
        parameters.ValueKind == JsonValueKind.Object
            ? parameters.EnumerateObject().Aggregate(builder, (result, member) => result.SetParameter(member.Name, member.Value.AsText()))
            : builder;

    /// <summary>Returns the scale in a <c>connect.parameters</c> annotation, or null if it has none.</summary>
    public static int? ScaleIn(JsonElement parameters) =>
        parameters.ValueKind == JsonValueKind.Object
        && parameters.TryGetProperty("scale", out var text)
        && int.TryParse(text.AsText(), CultureInfo.InvariantCulture, out var scale)
            ? scale
            : null;

    /// <summary>Whether a value would change its meaning if it were read as the named logical type.</summary>
    public static bool IsMisreadAs(Schema schema, string? name) =>
        name != schema.Name
        && name switch
        {
            LogicalTypes.Decimal => LogicalTypes.IsLogical(schema) || schema.Type == SchemaType.String,
            LogicalTypes.Date or LogicalTypes.Time or LogicalTypes.Timestamp when LogicalTypes.IsLogical(schema) => true,
            _ => TimeUnits.OfName(schema.Name) is { } unit && TimeUnits.OfName(name) is { } other && unit != other,
        };

    /// <summary>Sets the name, unless it is that of a logical type with another representation, whose values would not match the schema.</summary>
    public static SchemaBuilder SetName(this SchemaBuilder builder, string? name) =>
        (name, builder.Type) switch
        {

            (null, _)
            or
            (LogicalTypes.Decimal, not SchemaType.Bytes)
            or
            (LogicalTypes.Date or LogicalTypes.Time, not SchemaType.Int32)
            or (LogicalTypes.Timestamp, not SchemaType.Int64) => builder,
            _ => builder.Named(name),
        };

    /// <summary>Returns the <c>connect.parameters</c> annotation, or null if it would be empty.</summary>
    public static JsonObject? ToAnnotation(this IEnumerable<KeyValuePair<string, string>> parameters) =>
        new JsonObject(parameters.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))) is { Count: > 0 } annotation ? annotation : null;

    /// <summary>Returns an enum's symbols, each of which is a parameter named after the enum's own parameter.</summary>
    public static JsonArray SymbolsOf(Schema schema, string parameter) =>
        new([.. schema.Parameters.Where(pair => pair.Key.StartsWith(parameter + ".", StringComparison.Ordinal)).Select(pair => (JsonNode)pair.Value)]);

    /// <summary>Adds a member unless the value is null.</summary>
    public static JsonObject With(this JsonObject json, string name, JsonNode? value)
    {
        if (value is not null)
            json[name] = value;
        return json;
    }

    /// <summary>Converts an integer to the value of an integer, date, time or timestamp schema.</summary>
    public static object FromInteger(Schema schema, long number) =>
        schema.Type switch
        {
            SchemaType.Int64 => schema.Name == LogicalTypes.Timestamp ? LogicalTypes.FromMilliseconds(number) : (object)number,
            SchemaType.Int32 when number == (int)number => schema.Name switch
            {
                LogicalTypes.Date => LogicalTypes.FromDays((int)number),
                LogicalTypes.Time => LogicalTypes.FromMillisecondsOfDay((int)number),
                _ => (object)(int)number,
            },
            SchemaType.Int16 when number == (short)number => (short)number,
            SchemaType.Int8 when number == (sbyte)number => (sbyte)number,
            _ => throw new DataException($"{number} is out of range for {SchemaTypes.NameOf(schema.Type)}."),
        };

    /// <summary>Returns the field that is set in the struct of a union, or null if none is.</summary>
    public static Field? BranchOf(Struct union)
    {
        Field? branch = null;
        foreach (var field in union.Schema.Fields)
        {
            if (union.GetWithoutDefault(field) is not null)
                branch = branch is null ? field : throw new DataException($"A union has values for both {branch.Name} and {field.Name}.");
        }

        return branch;
    }
}
