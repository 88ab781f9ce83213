using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Avro;

/// <summary>Converts between Avro's date and time types and ISO 8601, without rounding.</summary>
internal static partial class AvroTimes
{
    private const string Date = "yyyy-MM-dd";
    private const string Time = "HH:mm:ss";
    private const string Timestamp = "yyyy-MM-dd'T'HH:mm:ss";
    private const long NanosPerSecond = 1_000_000_000;
    private const long NanosPerDay = TimeSpan.SecondsPerDay * NanosPerSecond;
    private const int NanoDigits = 9;

    /// <summary>Returns null if the type is not temporal or the value is out of range.</summary>
    public static string? Format(AvroType type, long value)
    {
        if (LayoutOf(type) is not var (pattern, unitNanos, isUtc))
            return null;
        var nanos = (Int128)value * unitNanos;
        var fraction = (long)(((nanos % NanosPerSecond) + NanosPerSecond) % NanosPerSecond);
        var ticks = DateTime.UnixEpoch.Ticks + ((nanos - fraction) / TimeSpan.NanosecondsPerTick);
        if (ticks < 0 || ticks > DateTime.MaxValue.Ticks || (pattern == Time && (nanos < 0 || nanos >= NanosPerDay)))
            return null;
        var seconds = new DateTime((long)ticks, DateTimeKind.Utc).ToString(pattern, CultureInfo.InvariantCulture);
        return seconds + (fraction == 0 ? "" : $".{fraction:D9}".TrimEnd('0')) + (isUtc ? "Z" : "");
    }

    /// <summary>Returns null if the type cannot represent the text exactly. A timestamp without an offset is in UTC.</summary>
    public static long? Parse(AvroType type, string text)
    {
        if (LayoutOf(type) is not var (pattern, unitNanos, isUtc))
            return null;
        // DateTimeOffset cannot hold nanoseconds.
        var fraction = Fraction().Match(text);
        var seconds = text.Remove(fraction.Index, fraction.Length).Replace(' ', 'T');
        if (!DateTimeOffset.TryParseExact(seconds, isUtc ? pattern + "K" : pattern, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            return null;
        var nanos = (Int128)(pattern == Time ? time.TimeOfDay : time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        nanos += long.Parse(fraction.Groups[1].Value.PadRight(NanoDigits, '0'), CultureInfo.InvariantCulture);
        var (value, remainder) = Int128.DivRem(nanos, unitNanos);
        return remainder == 0 && value >= long.MinValue && value <= long.MaxValue ? (long)value : null;
    }

    /// <summary>Whether both types are temporal, and count in different units or from different origins.</summary>
    public static bool HaveDifferentUnits(AvroType first, AvroType second) =>
        LayoutOf(first) is { } one && LayoutOf(second) is { } other && (one.Pattern, one.UnitNanos) != (other.Pattern, other.UnitNanos);

    private static (string Pattern, long UnitNanos, bool IsUtc)? LayoutOf(AvroType type) =>
        (type.Kind, type.LogicalType) switch
        {
            (AvroKind.Int, "date") => (Date, NanosPerDay, false),
            (AvroKind.Int, "time-millis") => (Time, 1_000_000, false),
            (AvroKind.Long, "time-micros") => (Time, 1000, false),
            (AvroKind.Long, "timestamp-millis") => (Timestamp, 1_000_000, true),
            (AvroKind.Long, "timestamp-micros") => (Timestamp, 1000, true),
            (AvroKind.Long, "timestamp-nanos") => (Timestamp, 1, true),
            (AvroKind.Long, "local-timestamp-millis") => (Timestamp, 1_000_000, false),
            (AvroKind.Long, "local-timestamp-micros") => (Timestamp, 1000, false),
            (AvroKind.Long, "local-timestamp-nanos") => (Timestamp, 1, false),
            _ => null,
        };

    [GeneratedRegex(@"(?<=:[0-9]{2}:[0-9]{2})\.([0-9]{1,9})")]
    private static partial Regex Fraction();
}
