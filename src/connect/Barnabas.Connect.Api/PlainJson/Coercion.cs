using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.PlainJson;

/// <summary>How well a column holds a value.</summary>
[Experimental(Experiments.ConnectorHooks)]
public enum Fit
{
    /// <summary>The column holds the value without loss.</summary>
    Exact,

    /// <summary>The column holds the nearest value. That is acceptable for plain JSON, unless the column is a key.</summary>
    Rounded,

    /// <summary>The value has the wrong type, is out of range, or is an integer that would be rounded.</summary>
    Mismatch,
}

/// <summary>Converts a non-null value for a column. A mismatch leaves the value unchanged.</summary>
/// <exception cref="DataException">A numeric time needs its unit setting.</exception>
[Experimental(Experiments.ConnectorHooks)]
public delegate Fit Coercer(ref object value);

/// <summary>
/// The coercion table of plain JSON, as in <c>docs/connect-json.md</c>: one member for each kind of column. A sink maps its column types to these, and decides
/// only how to store the result. An integer is never rounded, because it can be an identifier. Thread-safe.
/// </summary>
[Experimental(Experiments.ConnectorHooks)]
public static partial class Coercion
{
    private const int NanosecondDigits = 9;
    private const int TickDigits = 7;

    // The day of 9999-12-31. No Unix epoch time after January 1970 is this small.
    private const long MaxEpochDays = 2_932_896;

    /// <summary>Produces a <see cref="bool"/>.</summary>
    public static Coercer Boolean { get; } =
        (ref value) =>
            value switch
            {
                bool => Fit.Exact,
                "true" or 1L => Set(ref value, true),
                "false" or 0L => Set(ref value, false),
                _ => Fit.Mismatch,
            };

    /// <summary>Produces a <see cref="double"/>, but leaves an integer that converts exactly as it is, which saves an allocation.</summary>
    public static Coercer Float64 { get; } =
        (ref value) =>
        {
            if (value is double or float or int or (long and >= -InferredTypes.MaxExactDouble and <= InferredTypes.MaxExactDouble))
                return Fit.Exact;
            if (NumberOf(value) is not { } number || number.ToDouble() is var nearest && !double.IsFinite(nearest))
                return Fit.Mismatch;
            if (number.Scale == 0)
                return new BigInteger(nearest) == number.Unscaled ? Set(ref value, nearest) : Fit.Mismatch;
            return Set(ref value, nearest, NumberOf(nearest)!.Value.HasValueOf(number));
        };

    /// <summary>Produces a <see cref="float"/>. A number such as 21.7 is exact, because the float prints the same digits.</summary>
    public static Coercer Float32 { get; } =
        (ref value) =>
        {
            var wide = value;
            if (Float64(ref wide) is var fit && fit == Fit.Mismatch)
                return fit;
            var number = Convert.ToDouble(wide, CultureInfo.InvariantCulture);
            var nearest = (float)number;
            if (!float.IsFinite(nearest))
                return double.IsFinite(number) ? Fit.Mismatch : Set(ref value, nearest);
            if (nearest != number && IsInteger(value))
                return Fit.Mismatch;
            var isExact = nearest == number || double.Parse(nearest.ToString("R", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture) == number;
            return Set(ref value, nearest, isExact && fit == Fit.Exact);
        };

    /// <summary>Produces JSON text. A string that contains an object or array is that document, because sources read JSON columns as strings.</summary>
    public static Coercer Json { get; } = (ref value) => value is string text && IsDocument(text) ? Fit.Exact : Set(ref value, ValueJson.Of(value, null));

    /// <summary>Produces a <see cref="long"/>, or a <see cref="BigDecimal"/> beyond its range. A fraction is a mismatch.</summary>
    public static Coercer Integer(long min, ulong max) =>
        (ref value) =>
        {
            if (value is long integer)
                return integer >= min && (integer < 0 || (ulong)integer <= max) ? Fit.Exact : Fit.Mismatch;
            if (NumberOf(value) is not { } number || Round(number, 0, out var isExact) is var whole && (!isExact || whole < min || whole > max))
                return Fit.Mismatch;
            return Set(ref value, whole <= long.MaxValue ? (long)whole : new BigDecimal(whole, 0));
        };

    /// <summary>Produces a <see cref="BigDecimal"/>. Halves are rounded away from zero, as databases do.</summary>
    /// <param name="precision">The maximum number of digits; null for no limit.</param>
    /// <param name="scale">The number of fractional digits; null to keep all.</param>
    public static Coercer Decimal(int? precision, int? scale)
    {
        BigInteger? limit = precision is { } digits ? BigInteger.Pow(10, digits) : null;
        return (ref value) =>
        {
            if (NumberOf(RoundedNumbers.FindExact(value) ?? value) is not { } number)
                return Fit.Mismatch;
            var unscaled = Round(number, scale ?? number.Scale, out var isExact);
            return BigInteger.Abs(unscaled) >= limit || (!isExact && IsInteger(value))
                ? Fit.Mismatch
                : Set(ref value, new BigDecimal(unscaled, scale ?? number.Scale), isExact);
        };
    }

    /// <summary>Produces a <see cref="DateTime"/> in UTC. Its kind is unspecified if the value is text without a UTC offset.</summary>
    /// <param name="digits">The column's fractional digits.</param>
    /// <param name="unit">The unit of a number.</param>
    public static Coercer Timestamp(int digits, EpochUnit unit)
    {
        var step = (long)Math.Pow(10, NanosecondDigits - Math.Min(digits, TickDigits));
        var scale = (long)Math.Pow(10, NanosecondDigits - unit.Digits);
        return (ref value) =>
        {
            if (value is DateTime given)
                return SetTime(ref value, NanosecondsOf(given), step, given.Kind, isExact: true);
            if (value is string text && ParseTime(text) is { } time)
            {
                var nanoseconds = NanosecondsOf(time.Local) + time.Nanoseconds - ((time.Offset?.Ticks ?? 0) * TimeSpan.NanosecondsPerTick);
                return SetTime(ref value, nanoseconds, step, time.Offset is null ? DateTimeKind.Unspecified : DateTimeKind.Utc, !time.HasMoreDigits);
            }
            if (value is long count)
            {
                unit.CheckPlausible(count);
                return SetTime(ref value, (Int128)count * scale, step, DateTimeKind.Utc, isExact: true);
            }
            if (value is bool || NumberOf(value) is not { } number)
                return Fit.Mismatch;
            unit.CheckPlausible(number.ToDouble());
            var total = Round(number, NanosecondDigits - unit.Digits, out var isExact);
            return BigInteger.Abs(total) > Int128.MaxValue / 2 ? Fit.Mismatch : SetTime(ref value, (Int128)total, step, DateTimeKind.Utc, isExact);
        };
    }

    /// <summary>
    /// Produces a <see cref="DateTime"/> at midnight: in UTC for a Unix epoch time, and of an unspecified kind for text or a count of days. A time of day
    /// is a mismatch.
    /// </summary>
    public static Coercer Date(EpochUnit unit)
    {
        var timestamp = Timestamp(TickDigits, unit);
        return (ref value) =>
        {
            if (value is string text && ParseTime(text) is { } written)
                return written is { Local.TimeOfDay.Ticks: 0, Nanoseconds: 0, HasMoreDigits: false } ? Set(ref value, written.Local) : Fit.Mismatch;
            if ((value is int small ? small : value as long?) is { } days and <= MaxEpochDays && days >= -(DateTime.UnixEpoch - DateTime.MinValue).Days)
                return Set(ref value, DateTime.SpecifyKind(DateTime.UnixEpoch.AddDays(days), DateTimeKind.Unspecified));
            var time = value;
            return timestamp(ref time) == Fit.Exact && time is DateTime { TimeOfDay.Ticks: 0 } ? Set(ref value, time) : Fit.Mismatch;
        };
    }

    private static IsoTime? ParseTime(string text) => IsoTime.Parse(text) ?? TimeText.ParseCompact(text);

    // Text must have JSON's syntax: 007 is an identifier.
    private static BigDecimal? NumberOf(object value) =>
        value switch
        {
            BigDecimal number => number,
            long or int or short or sbyte or bool => new BigDecimal(Convert.ToInt64(value, CultureInfo.InvariantCulture), 0),
            double number when double.IsFinite(number) => BigDecimal.Parse(number.ToString("R", CultureInfo.InvariantCulture)),
            float number when float.IsFinite(number) => BigDecimal.Parse(number.ToString("R", CultureInfo.InvariantCulture)),
            string text when Number().IsMatch(text) => BigDecimal.Parse(text),
            _ => null,
        };

    private static bool IsInteger(object value) => value is not (double or float) && NumberOf(value) is { Scale: 0 };

    // Returns the unscaled value.
    private static BigInteger Round(BigDecimal number, int scale, out bool isExact)
    {
        isExact = true;
        if (number.Scale <= scale)
            return number.WithScale(scale).Unscaled;
        var divisor = BigInteger.Pow(10, number.Scale - scale);
        var (quotient, rest) = BigInteger.DivRem(number.Unscaled, divisor);
        isExact = rest.IsZero;
        return BigInteger.Abs(rest) * 2 >= divisor ? quotient + rest.Sign : quotient;
    }

    private static Int128 NanosecondsOf(DateTime time) => (Int128)(time.Ticks - DateTime.UnixEpoch.Ticks) * TimeSpan.NanosecondsPerTick;

    private static Fit SetTime(ref object value, Int128 sinceEpoch, long step, DateTimeKind kind, bool isExact)
    {
        var nanoseconds = sinceEpoch - NanosecondsOf(DateTime.MinValue);
        var end = ((Int128)DateTime.MaxValue.Ticks + 1) * TimeSpan.NanosecondsPerTick;
        if (nanoseconds < 0 || nanoseconds >= end)
            return Fit.Mismatch;
        // DateTime.MaxValue is a common marker, which must not be rounded into the year 10000.
        var rounded = Int128.Min((nanoseconds + (step / 2)) / step * step, end - step);
        return Set(ref value, new DateTime((long)(rounded / TimeSpan.NanosecondsPerTick), kind), isExact && rounded == nanoseconds);
    }

    private static Fit Set(ref object value, object converted, bool isExact = true)
    {
        value = converted;
        return isExact ? Fit.Exact : Fit.Rounded;
    }

    private static bool IsDocument(string text)
    {
        if (text.AsSpan().TrimStart() is not ['{' or '[', ..])
            return false;
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = int.MaxValue }).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^-?(0|[1-9][0-9]{0,400})(\.[0-9]{1,400})?([eE][-+]?[0-9]{1,3})?\z")]
    private static partial Regex Number();
}
