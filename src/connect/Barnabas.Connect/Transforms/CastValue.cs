using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Protocol;

namespace Barnabas.Connect.Transforms;

/// <summary>
/// Casts values between primitive types. As in Java, an integer drops the fraction, a float rounds, and dates use their numeric encoding. A value outside the
/// type's range is rejected.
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
            return HeaderText.Of(value);
        if (value is DateTime instant)
            value = LogicalTypes.ToInteger(instant, schema ?? LogicalTypes.TimestampSchema);
        try
        {
            return type switch
            {
                SchemaType.Boolean => ToBoolean(value),
                SchemaType.Float32 => ToSingle(ToDouble(value)),
                SchemaType.Float64 => ToDouble(value),
                SchemaType.Int8 => checked((sbyte)ToInt64(value)),
                SchemaType.Int16 => checked((short)ToInt64(value)),
                SchemaType.Int32 => checked((int)ToInt64(value)),
                SchemaType.Int64 => ToInt64(value),
                _ => throw new DataException($"{type} is not supported in the Cast transformation."),
            };
        }
        catch (Exception error) when (error is OverflowException or FormatException)
        {
            throw new DataException($"Value ({ValueText.Of(value)}) was out of range for requested data type {SchemaTypes.NameOf(type)}", error);
        }
    }

    // Java reads any other text, and a fraction between -1 and 1, as false.
    private static bool ToBoolean(object value) =>
        value switch
        {
            string text when text.Equals("true", StringComparison.OrdinalIgnoreCase) => true,
            string text => text.Equals("false", StringComparison.OrdinalIgnoreCase) ? false : throw new FormatException("The text is neither true nor false."),
            _ => Math.Abs(ToDouble(value)) switch
            {
                0 => false,
                >= 1 => true,
                _ => throw new OverflowException(),
            },
        };

    private static float ToSingle(double number) =>
        (float)number is var single && float.IsFinite(single) == double.IsFinite(number) && (single == 0) == (number == 0)
            ? single
            : throw new OverflowException();

    private static double ToDouble(object value)
    {
        var number = value switch
        {
            string text => JavaDouble.TryParse(text.Trim(), out var parsed) ? parsed : throw new FormatException("The text is not a number."),
            BigDecimal exact => exact.ToDouble(),
            _ => Convert.ToDouble(value, CultureInfo.InvariantCulture),
        };
        return double.IsInfinity(number) && !ValueText.Of(value).Contains("Infinity", StringComparison.Ordinal) ? throw new OverflowException() : number;
    }

    private static long ToInt64(object value) =>
        value switch
        {
            // Java accepts any Unicode decimal digit.
            string text => long.Parse(
                string.Concat(text.Select(c => char.IsDigit(c) ? (char)('0' + (int)char.GetNumericValue(c)) : c)),
                NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture
            ),
            BigDecimal { Scale: > 0 } number => (long)BigInteger.Divide(number.Unscaled, BigInteger.Pow(10, number.Scale)),
            BigDecimal number => (long)number.WithScale(0).Unscaled,
            double or float => checked((long)Convert.ToDouble(value, CultureInfo.InvariantCulture)),
            _ => Convert.ToInt64(value, CultureInfo.InvariantCulture),
        };
}
