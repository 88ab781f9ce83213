using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Maps Connect schemas to SQLite column types and converts values for storage.</summary>
internal static class SqliteColumnTypes
{
    // The number of decimal digits that a double always preserves.
    private const int SafeDigits = 15;

    /// <summary>Returns the column type, or null if SQLite has no native equivalent.</summary>
    public static string? TypeFor(Schema schema) =>
        EpochTime.LogicalTypeOf(schema) switch
        {
            LogicalTypes.Decimal => "NUMERIC",
            LogicalTypes.Date => "DATE",
            LogicalTypes.Time => "TIME",
            LogicalTypes.Timestamp => "TIMESTAMP",
            _ => schema.Type switch
            {
                SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64 => "INTEGER",
                SchemaType.Float32 or SchemaType.Float64 => "REAL",
                SchemaType.Boolean => "BOOLEAN",
                SchemaType.String => "TEXT",
                SchemaType.Bytes => "BLOB",
                _ => null,
            },
        };

    /// <summary>Converts a value for storage.</summary>
    /// <param name="value">The value.</param>
    /// <param name="schema">The value's schema.</param>
    /// <param name="type">The column's declared type, in uppercase.</param>
    /// <param name="zone">The time zone of values that have none.</param>
    /// <exception cref="DataException">The value would lose precision in the column.</exception>
    public static object Stored(object value, Schema schema, string type, TimeZoneInfo zone) =>
        value switch
        {
            DateTime time => Time(time, schema.Name, type, zone),
            int or long when TimeUnits.Of(schema) is not null && NumericTime(value, schema, type, zone) is { } text => text,
            BigDecimal number => Checked(number.ToPlainString(), type),
            string text => text.Length > SafeDigits || text.AsSpan().ContainsAny('e', 'E') ? Checked(text, type) : text,
            bool flag => flag ? 1L : 0L,
            sbyte or short or int or long => Convert.ToInt64(value, CultureInfo.InvariantCulture),
            float or double => Convert.ToDouble(value, CultureInfo.InvariantCulture),
            byte[] bytes => bytes,
            IReadOnlyList<object?> or IReadOnlyDictionary<object, object?> or Struct => ValueJson.Of(value, schema),
            _ => ValueText.Of(value),
        };

    private static string? NumericTime(object value, Schema schema, string type, TimeZoneInfo zone)
    {
        if (EpochTime.Of(value, schema, type == "DATETIME" ? "timestamp" : type.ToLowerInvariant()) is not var (time, logicalType))
            return null;
        var hasMicroseconds = type != "DATE" && TimeUnits.Of(schema)!.EndsWith("micros", StringComparison.Ordinal);
        return TimeUnits.Of(schema)!.EndsWith("nanos", StringComparison.Ordinal)
            ? null
            : Time(time, logicalType, type, zone) + (hasMicroseconds ? time.Microsecond.ToString("D3", CultureInfo.InvariantCulture) : "");
    }

    private static string Time(DateTime time, string? logicalType, string type, TimeZoneInfo zone)
    {
        var day = time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (logicalType == LogicalTypes.Date)
            return type.StartsWith("TIMESTAMP", StringComparison.Ordinal) || type.StartsWith("DATETIME", StringComparison.Ordinal)
                ? day + " 00:00:00.000"
                : day;
        if (logicalType == LogicalTypes.Time && (time < DateTime.UnixEpoch || time > DateTime.UnixEpoch.AddDays(1)))
            throw new DataException($"A {type} column cannot hold a negative time or one of more than 24 hours. Change the column to INTEGER.");
        if (logicalType == LogicalTypes.Time)
            return time.Date > DateTime.UnixEpoch ? "24:00:00.000" : time.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);
        var text = SqliteTypes.TextOf(time, zone);
        return type switch
        {
            "DATE" => text[..day.Length],
            "TIME" => text[(day.Length + 1)..],
            _ => text,
        };
    }

    // In exact numeric columns, SQLite converts numeric text to a 64-bit integer or a double, even if that loses precision.
    private static string Checked(string text, string type)
    {
        if (
            !IsExact(type)
            || !text.AsSpan().ContainsAnyInRange('0', '9')
            || !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var stored)
        )
            return text;
        if (!double.IsFinite(stored))
            throw Inexact(text, type);
        var number = BigDecimal.Parse(text.AsSpan().Trim());
        var shown = BigDecimal.Parse(stored.ToString("R", CultureInfo.InvariantCulture));
        var scale = Math.Max(Math.Max(number.Scale, shown.Scale), 0);
        var unscaled = number.WithScale(scale).Unscaled;
        var (whole, fraction) = BigInteger.DivRem(unscaled, BigInteger.Pow(10, scale));

        // SQLite parses an integer as a double if it has a decimal point or an exponent. An ANY column of a strict table keeps the text.
        if (fraction.IsZero && whole >= long.MinValue && whole <= long.MaxValue)
            return type == "ANY" ? text : whole.ToString(CultureInfo.InvariantCulture);
        return unscaled == shown.WithScale(scale).Unscaled ? text : throw Inexact(text, type);
    }

    private static DataException Inexact(string text, string type) =>
        new($"{text} has more digits than a column of type {type} keeps in SQLite; a column of type TEXT keeps them all");

    // Whether the type has INTEGER or NUMERIC affinity.
    private static bool IsExact(string type) =>
        type.Contains("INT", StringComparison.Ordinal)
        || (type.Length > 0 && !Array.Exists(["CHAR", "CLOB", "TEXT", "BLOB", "REAL", "FLOA", "DOUB"], part => type.Contains(part, StringComparison.Ordinal)));
}
