using System.Globalization;
using System.Numerics;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Transforms;

/// <summary>
/// Casts values between primitive types with Java's semantics: integers keep their low bits, floats are truncated, and dates use their numeric encoding.
/// </summary>
internal static class CastValue
{
    /// <param name="value">The value.</param>
    /// <param name="type">The target type.</param>
    /// <param name="schema">The schema of the value, or null if unknown.</param>
    /// <exception cref="DataException">The value cannot be cast to the target type.</exception>
    public static object? To(object? value, SchemaType type, Schema? schema = null)
    {
        if (value is null)
            return null;
        if (value is Struct or IReadOnlyList<object?> or IReadOnlyDictionary<object, object?> || (value is byte[] && type != SchemaType.String))
            throw new DataException($"Cast transformation does not support casting from {ConnectValues.JavaName(value)} to {SchemaTypes.NameOf(type)}");
        if (type == SchemaType.String)
            return value is DateTime ? SimpleValues.ToText(schema, value) : ValueText.Of(value);
        if (value is DateTime instant)
            value = Encoded(instant, schema);
        return type switch
        {
            SchemaType.Boolean => value switch
            {
                bool flag => flag,
                string text => text.Equals("true", StringComparison.OrdinalIgnoreCase),
                _ => ToInt64(value) != 0,
            },
            SchemaType.Float32 => (float)ToDouble(value),
            SchemaType.Float64 => ToDouble(value),
            SchemaType.Int8 => value is string text ? (sbyte)ParseInteger(text, sbyte.MinValue, sbyte.MaxValue) : unchecked((sbyte)ToInt32(value)),
            SchemaType.Int16 => value is string text ? (short)ParseInteger(text, short.MinValue, short.MaxValue) : unchecked((short)ToInt32(value)),
            SchemaType.Int32 => value is string text ? (int)ParseInteger(text, int.MinValue, int.MaxValue) : ToInt32(value),
            SchemaType.Int64 => value is string text ? ParseInteger(text, long.MinValue, long.MaxValue) : ToInt64(value),
            _ => throw new DataException($"{type} is not supported in the Cast transformation."),
        };
    }

    private static long Encoded(DateTime instant, Schema? schema) =>
        schema?.Name switch
        {
            LogicalTypes.Date => LogicalTypes.ToDays(instant),
            LogicalTypes.Time => LogicalTypes.ToMillisecondsOfDay(instant),
            _ => LogicalTypes.ToMilliseconds(instant),
        };

    private static double ToDouble(object value) =>
        value switch
        {
            bool flag => flag ? 1 : 0,
            string text => JavaDouble.TryParse(text.Trim(), out var number) ? number : throw OutOfRange(text),
            BigDecimal number => number.ToDouble(),
            _ => Convert.ToDouble(value, CultureInfo.InvariantCulture),
        };

    // An out-of-range float saturates. Other numbers keep their low bits.
    private static int ToInt32(object value) =>
        value is double or float ? (int)Convert.ToDouble(value, CultureInfo.InvariantCulture) : unchecked((int)ToInt64(value));

    private static long ToInt64(object value) =>
        value switch
        {
            bool flag => flag ? 1 : 0,
            BigDecimal { Scale: > 0 } number => LowBits(BigInteger.Divide(number.Unscaled, BigInteger.Pow(10, number.Scale))),
            BigDecimal number => LowBits(number.Unscaled * BigInteger.Pow(10, -number.Scale)),
            double or float => (long)Convert.ToDouble(value, CultureInfo.InvariantCulture),
            _ => Convert.ToInt64(value, CultureInfo.InvariantCulture),
        };

    private static long LowBits(BigInteger number) => unchecked((long)(ulong)(number & ulong.MaxValue));

    // Java accepts any Unicode decimal digit.
    private static long ParseInteger(string text, long least, long most)
    {
        var digits = string.Concat(text.Select(c => char.IsDigit(c) ? (char)('0' + (int)char.GetNumericValue(c)) : c));
        return long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number
            : throw OutOfRange(text);
    }

    private static DataException OutOfRange(string text) => new($"Value ({text}) was out of range for requested data type");
}
