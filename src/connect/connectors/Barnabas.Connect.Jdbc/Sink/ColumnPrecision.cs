using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Detects the values that a column would round or truncate without an error. Performs no I/O.</summary>
internal static partial class ColumnPrecision
{
    private const int MaxNumberLength = 1000;
    private const int MaxNameBytes = 63;
    private const int TickDigits = 7;
    private const int DefaultTimeDigits = 6;

    /// <summary>Returns a test of whether the column keeps a value, or null if it keeps or rejects every value of the schema.</summary>
    public static Func<object, bool>? TestFor(WriteColumn column, bool isSqlite)
    {
        var (target, schema) = column;
        var isAny = schema.Name == AnyValue.Name;
        if (target.IsGenerated)
            return null;
        if (target.Delimiter is not null)
            return TestForArray(column);
        if (isSqlite)
            return TestForSqlite(target.TypeName);
        var sizes = Sizes().Match(target.Cast);
        return target.TypeName switch
        {
            "float4" or "float" when schema.Type != SchemaType.Float32 => value => NumberOf(value) is not { } number || FitsSingle(value, number),
            "float8" or "double" when schema.Type is not (SchemaType.Float32 or SchemaType.Float64) => FitsDouble,
            "numeric" or "decimal" when sizes.Success => FitsScale(sizes.Groups[2].Success ? Size(2) : 0),
            "money" => FitsScale(2),
            "name" => value => value is not string text || Encoding.UTF8.GetByteCount(text) <= MaxNameBytes,
            "char" when target.Cast.Length > 0 => value => value is not string text || Encoding.UTF8.GetByteCount(text) <= 1,
            "timestamp" or "timestamptz" or "datetime" or "time" or "timetz" when sizes.Success || schema.Name != LogicalTypes.Timestamp => FitsFraction(
                schema,
                sizes.Success ? Size(1) : DefaultTimeDigits
            ),
            "date" when isAny || schema is { Type: SchemaType.String } => value =>
                value is string text ? !TimeOfDay().IsMatch(text) : value is not long milliseconds || milliseconds % TimeSpan.MillisecondsPerDay == 0,
            _ => null,
        };

        int Size(int group) => int.Parse(sizes.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>Converts a schemaless value that the column's type would misread.</summary>
    public static object Adapt(object value, TargetColumn column, bool isSqlite, TimeZoneInfo zone) =>
        value switch
        {
            // SQLite formats a number with 15 digits.
            double number when isSqlite && IsSqliteText(column.TypeName) => number.ToString("R", CultureInfo.InvariantCulture),
            // PostgreSQL ignores the UTC offset of text in a column without a time zone.
            string text
                when column.TypeName == "timestamp"
                    && UtcOffset().IsMatch(text)
                    && DateTimeOffset.TryParse(text.Replace("UTC", "Z", StringComparison.Ordinal), CultureInfo.InvariantCulture, out var time) =>
                time.UtcDateTime,
            // It reads text without an offset in the session's time zone, which is UTC.
            string text
                when column.TypeName == "timestamptz"
                    && LocalTime().IsMatch(text)
                    && DateTime.TryParse(text, CultureInfo.InvariantCulture, out var local)
                    && zone.GetUtcOffset(local) is { Ticks: not 0 } offset => string.Create(
                CultureInfo.InvariantCulture,
                $@"{text}{(offset.Ticks < 0 ? '-' : '+')}{offset:hh\:mm\:ss}"
            ),
            _ => value,
        };

    private static Func<object, bool>? TestForArray(WriteColumn column)
    {
        var element = column.Schema;
        while (element.Type == SchemaType.Array)
            element = element.ValueSchema!;
        return TestFor(new(column.Target with { Delimiter = null }, element), isSqlite: false) is { } test ? value => Fits(value, test) : null;

        static bool Fits(object? value, Func<object, bool> test) =>
            value is IReadOnlyList<object?> items ? items.All(item => Fits(item, test)) : value is null || test(value);
    }

    // SQLite converts numeric text, so 007 and 7 are the same value.
    private static Func<object, bool>? TestForSqlite(string type) =>
        IsSqliteText(type) || type is "" or "ANY" || type.Contains("BLOB", StringComparison.Ordinal) ? null
        : !type.Contains("INT", StringComparison.Ordinal) && Array.Exists(["REAL", "FLOA", "DOUB"], part => type.Contains(part, StringComparison.Ordinal))
            ? FitsDouble
        : value => value is not string text || !LeadingZero().IsMatch(text);

    private static bool IsSqliteText(string type) =>
        !type.Contains("INT", StringComparison.Ordinal) && Array.Exists(["CHAR", "CLOB", "TEXT"], part => type.Contains(part, StringComparison.Ordinal));

    private static BigDecimal? NumberOf(object value)
    {
        var text = value switch
        {
            double number when double.IsFinite(number) => number.ToString("R", CultureInfo.InvariantCulture),
            float number when float.IsFinite(number) => number.ToString("R", CultureInfo.InvariantCulture),
            string given when given.Length <= MaxNumberLength && Number().IsMatch(given) => given.Trim(),
            _ => null,
        };
        return value switch
        {
            BigDecimal number => number,
            long or int or short or sbyte => new BigDecimal(Convert.ToInt64(value, CultureInfo.InvariantCulture), 0),
            _ => text is null ? null : BigDecimal.Parse(text),
        };
    }

    private static bool FitsSingle(object value, BigDecimal number) =>
        (float)number.ToDouble() is var stored && ((value is double exact && stored == exact) || NumberOf(stored)?.HasValueOf(number) == true);

    private static bool FitsDouble(object value) =>
        value is double or float or int or short or sbyte || NumberOf(value) is not { } number || NumberOf(number.ToDouble())?.HasValueOf(number) == true;

    private static Func<object, bool> FitsScale(int scale) =>
        value => NumberOf(value) is not { } number || number.Scale <= scale || (number.Unscaled % BigInteger.Pow(10, number.Scale - scale)).IsZero;

    private static Func<object, bool> FitsFraction(Schema schema, int digits)
    {
        var ticks = (long)Math.Pow(10, TickDigits - digits);
        var unitDigits = TimeUnits.Of(schema)?.Split('-')[^1] switch
        {
            "nanos" => 9,
            "micros" => 6,
            _ => 3,
        };
        var units = (long)Math.Pow(10, Math.Max(0, unitDigits - digits));
        return value =>
            value switch
            {
                DateTime time => time.Ticks % ticks == 0,
                long or int => Convert.ToInt64(value, CultureInfo.InvariantCulture) % units == 0,
                string text => Fraction().Match(text).Groups[1].ValueSpan.TrimEnd('0').Length <= digits,
                _ => true,
            };
    }

    [GeneratedRegex(@"\(([0-9]+)(?:, ?(-?[0-9]+))?\)")]
    private static partial Regex Sizes();

    [GeneratedRegex(@"^\s*[-+]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]{1,3})?\s*$")]
    private static partial Regex Number();

    [GeneratedRegex(@"^[-+]?0[0-9]+(\.[0-9]*)?$")]
    private static partial Regex LeadingZero();

    [GeneratedRegex(@":[0-9]{2}\.([0-9]+)")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"^[0-9-]{10}[T ][0:.]*[1-9]")]
    private static partial Regex TimeOfDay();

    [GeneratedRegex(@"^[0-9-]{10}[T ][0-9:.]+ ?(Z|UTC|GMT|[-+][0-9:]{2,5})$")]
    private static partial Regex UtcOffset();

    [GeneratedRegex(@"^[0-9-]{10}[T ][0-9:.]+$")]
    private static partial Regex LocalTime();
}
