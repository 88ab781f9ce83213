using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Storage.Partitioning;

/// <summary>Reads a field of a struct or JSON object. If no field has the whole name, dots separate the names of nested fields.</summary>
internal sealed class RecordField(string name)
{
    private readonly string[] _path = name.Split('.');

    public string Name => name;

    /// <summary>Returns null if the field is null, or is missing from a JSON object.</summary>
    /// <exception cref="DataException">The value has no fields, or its schema lacks this one.</exception>
    public object? Read(object? value)
    {
        var found = Find(value).Value;
        return found is null && value is Struct { Schema: var schema } && schema.Field(name) is null && !IsDeclared(schema)
            ? throw new DataException($"The record's schema has no field '{name}'. Check partition.field.name.")
            : found;
    }

    /// <summary>Returns Unix epoch milliseconds.</summary>
    /// <param name="value">The record's value.</param>
    /// <param name="unitMs">The unit of a numeric field whose schema declares none.</param>
    /// <exception cref="DataException">The field is not a timestamp.</exception>
    public long ReadTimestamp(object? value, int unitMs)
    {
        var (schema, found) = Find(value);
        return TimeUnits.ToEpochMilliseconds(found, schema) ?? ToMilliseconds(found, unitMs);
    }

    private (Schema? Schema, object? Value) Find(object? value)
    {
        if (value is not (Struct or IReadOnlyDictionary<object, object?>))
            throw new DataException($"Cannot read field '{name}': the value is not a struct or a JSON object. Check value.converter.");
        (Schema?, object?) root = (null, value);
        var direct = Child(root, name);
        return direct.Value is null && _path.Length > 1 ? _path.Aggregate(root, Child) : direct;
    }

    private bool IsDeclared(Schema schema) =>
        _path.Aggregate((Schema?)schema, (parent, child) => parent?.Type == SchemaType.Map ? parent : parent?.Field(child)?.Schema) is not null;

    private long ToMilliseconds(object? value, int unitMs) =>
        value switch
        {
            long number => long.CreateSaturating((Int128)number * unitMs),
            int number => (long)number * unitMs,
            double number when double.IsFinite(number) => (long)(number * unitMs),
            DateTime time => LogicalTypes.ToMilliseconds(time),
            string text when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) => ToMilliseconds(number, unitMs),
            string text
                when text is [_, _, _, _, '-', ..]
                    && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) =>
                time.ToUnixTimeMilliseconds(),
            _ => throw new DataException($"Timestamp field '{name}' is missing, or is not a number, a timestamp or an ISO 8601 string."),
        };

    private static (Schema? Schema, object? Value) Child((Schema? Schema, object? Value) parent, string child) =>
        parent.Value switch
        {
            Struct structure when structure.Schema.Field(child) is { } field => (field.Schema, structure.Get(field)),
            IReadOnlyDictionary<object, object?> map => (parent.Schema?.ValueSchema, map.GetValueOrDefault(child)),
            _ => (null, null),
        };
}
