using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Storage.Partitioning;

/// <summary>Reads a field of a struct or JSON object. If no field has the whole name, dots separate the names of nested fields.</summary>
internal sealed class RecordField(string name)
{
    private const int TickDigits = 7;

    private readonly string[] _path = name.Split('.');

    public string Name => name;

    /// <summary>Returns null if the field is null, or is missing from a JSON object.</summary>
    /// <exception cref="DataException">The value has no fields, or its schema lacks this one.</exception>
    public object? Read(object? value)
    {
        var found = Find(value, keepsNull: true).Value;
        return found is null && value is Struct { Schema: var schema } && schema.Field(name) is null && !IsDeclared(schema)
            ? throw new DataException($"The record's schema has no field '{name}'. Check partition.field.name.")
            : found;
    }

    /// <summary>Returns Unix epoch milliseconds.</summary>
    /// <param name="value">The record's value.</param>
    /// <param name="unit">The unit of a numeric field whose schema declares none.</param>
    /// <exception cref="DataException">The field is not a timestamp.</exception>
    public long ReadTimestamp(object? value, EpochUnit unit)
    {
        // A record without a time has no partition, so the field's default applies.
        var (schema, found) = Find(value, keepsNull: false);
        return TimeUnits.ToEpochMilliseconds(found, schema) ?? ToMilliseconds(found, unit, isSchemaless: value is not Struct);
    }

    private (Schema? Schema, object? Value) Find(object? value, bool keepsNull)
    {
        if (value is not (Struct or IReadOnlyDictionary<object, object?>))
            throw new DataException($"Cannot read field '{name}': the value is not a struct or a JSON object. Check value.converter.");
        (Schema?, object?) root = (null, value);
        var direct = Child(root, name, keepsNull);
        return direct.Value is null && _path.Length > 1 ? _path.Aggregate(root, (parent, child) => Child(parent, child, keepsNull)) : direct;
    }

    private bool IsDeclared(Schema schema) =>
        _path.Aggregate((Schema?)schema, (parent, child) => parent?.Type == SchemaType.Map ? parent : parent?.Field(child)?.Schema) is not null;

    // Rounds down, so that a record stays in the period of its time.
    private long ToMilliseconds(object? value, EpochUnit unit, bool isSchemaless)
    {
        if (
            value is string digits
            && digits is not [_, _, _, _, '-', ..]
            && TimeText.ParseCompact(digits) is null
            && double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var parsed)
        )
            value = long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer) ? (object)integer : parsed;
        value = value is BigDecimal exact ? exact.ToDouble() : value;
        if (isSchemaless && value is long or int or double)
            CheckUnit(Convert.ToDouble(value, CultureInfo.InvariantCulture), unit);
        return value switch
        {
            long or int => long.CreateSaturating((Int128)Convert.ToInt64(value, CultureInfo.InvariantCulture) * 1000 / (long)Math.Pow(10, unit.Digits)),
            double number when double.IsFinite(number) => (long)(number * Math.Pow(10, 3 - unit.Digits)),
            DateTime time => LogicalTypes.ToMilliseconds(time),
            string text
                when text is [_, _, _, _, '-', ..]
                    && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) =>
                time.ToUnixTimeMilliseconds(),
            string text when ParseText(text, unit) is { } time => new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds(),
            _ => throw new DataException($"Timestamp field '{name}' is missing, or is not a number, a timestamp or an ISO 8601 string."),
        };
    }

    private static DateTime? ParseText(string text, EpochUnit unit) =>
        TimeText.ResolveZone(text) is { } time && Coercion.Timestamp(TickDigits, unit)(ref time) != Fit.Mismatch ? (DateTime)time : null;

    private void CheckUnit(double count, EpochUnit unit)
    {
        try
        {
            unit.CheckPlausible(count);
        }
        catch (DataException error)
        {
            error.PrependField(name);
            throw;
        }
    }

    private static (Schema? Schema, object? Value) Child((Schema? Schema, object? Value) parent, string child, bool keepsNull) =>
        parent.Value switch
        {
            Struct structure when structure.Schema.Field(child) is { } field => (field.Schema, structure.Get(field, replacesNull: !keepsNull)),
            IReadOnlyDictionary<object, object?> map => (parent.Schema?.ValueSchema, map.GetValueOrDefault(child)),
            _ => (null, null),
        };
}
