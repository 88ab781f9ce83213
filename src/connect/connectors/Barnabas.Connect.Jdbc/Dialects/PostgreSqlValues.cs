using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Formats Connect values as PostgreSQL input text for a column's type. Strings are unchanged. A value that the type cannot represent is sent in its own
/// format, so that PostgreSQL rejects it with a specific error.
/// </summary>
internal static class PostgreSqlValues
{
    /// <param name="value">The value.</param>
    /// <param name="schema">The value's schema.</param>
    /// <param name="column">The target column.</param>
    /// <param name="zone">The time zone of values that have none.</param>
    public static string Text(object value, Schema schema, TargetColumn column, TimeZoneInfo zone) =>
        column.Delimiter is { } delimiter && value is IReadOnlyList<object?> list
            ? Array(list, schema.ValueSchema, column.TypeName, delimiter, zone)
            : Single(value, schema, column.TypeName, zone);

    private static string Single(object value, Schema? schema, string type, TimeZoneInfo zone) =>
        value switch
        {
            string text when type != "hstore" => text,
            _ when schema?.Name is not null && DebeziumValues.PostgreSqlText(value, schema, type) is { } text => text,
            string text => text,
            byte[] bytes => "\\x" + Convert.ToHexString(bytes),
            int or long when EpochTime.Of(value, schema, type) is var (time, logicalType) => Time(time, logicalType, type, zone),
            int or long when type is "text" or "varchar" && EpochTime.TextOf(value, schema, zone) is { } text => text,
            IReadOnlyDictionary<object, object?> map when type == "hstore" => string.Join(
                ',',
                map.Select(pair => Pair(pair.Key, pair.Value, schema?.ValueSchema, zone))
            ),
            Struct duration when type == "interval" && ProtobufDuration.Matches(duration.Schema) => ProtobufDuration.IntervalText(duration),
            Struct structure when type == "hstore" => string.Join(
                ',',
                structure.Schema.Fields.Select(field => Pair(field.Name, structure.Get(field), field.Schema, zone))
            ),
            IReadOnlyDictionary<object, object?> when type == "jsonb" && schema?.Name == AnyValue.NestedName => WithoutNul(ValueJson.Of(value, schema)),
            IReadOnlyList<object?> or IReadOnlyDictionary<object, object?> or Struct => ValueJson.Of(value, schema),
            DateTime when type is "json" or "jsonb" => ValueJson.Of(value, schema),
            DateTime time => Time(time, schema?.Name, type, zone),
            bool flag when type is "json" or "jsonb" or "text" or "varchar" or "bpchar" or "citext" or "bool" or "boolean" => flag ? "true" : "false",
            bool flag => flag ? "1" : "0",
            BigDecimal number => Whole(number, type) ?? number.ToPlainString(),
            double number => Whole(number, type) ?? number.ToString("R", CultureInfo.InvariantCulture),
            // Widen first, so that the column gets the float's exact value.
            float number when type == "float8" => ((double)number).ToString("R", CultureInfo.InvariantCulture),
            float number => Whole(number, type) ?? number.ToString("R", CultureInfo.InvariantCulture),
            IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
            _ => value.ToString()!,
        };

    // jsonb cannot hold a NUL character, so the overflow column keeps its escape sequence as text. Escaped backslashes are not the start of one.
    private static string WithoutNul(string json) =>
        json.Contains(@"\u0000", StringComparison.Ordinal)
            ? string.Join(@"\\", json.Split(@"\\").Select(part => part.Replace(@"\u0000", @"\\u0000", StringComparison.Ordinal)))
            : json;

    // Integer columns accept no decimal point. A real fraction is left for PostgreSQL to reject.
    private static string? Whole(BigDecimal number, string type) =>
        type is "int2" or "int4" or "int8"
        && number.Scale > 0
        && BigInteger.DivRem(number.Unscaled, BigInteger.Pow(10, number.Scale), out var rest) is var whole
        && rest.IsZero
            ? whole.ToString(CultureInfo.InvariantCulture)
            : null;

    private static string? Whole(double number, string type) =>
        type is "int2" or "int4" or "int8" && double.IsInteger(number) ? new BigInteger(number).ToString(CultureInfo.InvariantCulture) : null;

    private static string Date(DateTime day) => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    // Dates and times of day are local to db.timezone, regardless of the column type. Timestamps are instants.
    private static string Time(DateTime time, string? logicalType, string type, TimeZoneInfo zone)
    {
        if (logicalType == LogicalTypes.Date)
            return type == "timestamptz" ? $"{Date(time)} 00:00:00{Offset(time - (WallClock.InstantOf(time, zone) ?? time))}" : Date(time);
        if (logicalType == LogicalTypes.Time && time < DateTime.UnixEpoch)
            throw new DataException($"A {type} column cannot hold a negative time. Change the column to interval.");
        if (logicalType == LogicalTypes.Time)
            return Clock(time - DateTime.UnixEpoch) + (type == "timetz" ? "+00" : "");
        if (type == "timestamptz")
            return $"{Date(time)} {Clock(time.TimeOfDay)}+00";
        var offset = zone.GetUtcOffset(DateTime.SpecifyKind(time, DateTimeKind.Utc));
        var local = time + offset;
        return type switch
        {
            "date" => Date(local),
            "time" => Clock(local.TimeOfDay),
            "timetz" => Clock(local.TimeOfDay) + Offset(offset),
            "timestamp" => $"{Date(local)} {Clock(local.TimeOfDay)}",
            _ => $"{Date(local)} {Clock(local.TimeOfDay)}{Offset(offset)}",
        };
    }

    // A day may end at 24:00.
    private static string Clock(TimeSpan time)
    {
        var text = time.ToString(@"mm\:ss\.ffffff", CultureInfo.InvariantCulture).TrimEnd('0').TrimEnd('.');
        return string.Create(CultureInfo.InvariantCulture, $"{(int)time.TotalHours:00}:{text}");
    }

    private static string Offset(TimeSpan offset) =>
        (offset < TimeSpan.Zero ? "-" : "+") + offset.ToString(offset.Minutes == 0 ? "hh" : @"hh\:mm", CultureInfo.InvariantCulture);

    private static string Array(IReadOnlyList<object?> values, Schema? element, string type, char delimiter, TimeZoneInfo zone) =>
        "{"
        + string.Join(
            delimiter,
            values.Select(value =>
                value switch
                {
                    null => "NULL",
                    IReadOnlyList<object?> nested when type is not ("json" or "jsonb") => Array(nested, element?.ValueSchema, type, delimiter, zone),
                    _ => Quoted(Single(value, element, type, zone)),
                }
            )
        )
        + "}";

    private static string Pair(object key, object? value, Schema? schema, TimeZoneInfo zone) =>
        $"{Quoted(Single(key, null, "text", zone))}=>{(value is null ? "NULL" : Quoted(Single(value, schema, "text", zone)))}";

    public static string Quoted(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
