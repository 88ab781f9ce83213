using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Maps SQLite's declared types to Connect types. A column can hold values of any type, so a value that does not fit its schema keeps its actual type.
/// </summary>
internal static class SqliteTypes
{
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss.fff";
    private const double UnixEpochInJulianDays = 2_440_587.5;
    private const double LastJulianDay = 5_373_484.5;

    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd HH:mm:ss.FFFFFFF",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF",
        "yyyy-MM-dd HH:mm",
        "yyyy-MM-dd'T'HH:mm",
        "yyyy-MM-dd",
        "yyyy-MM-dd HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK",
        "yyyy-MM-dd'T'HH:mmK",
    ];

    private static readonly string[] ClockFormats = ["HH:mm:ss.FFFFFFF", "HH:mm"];

    /// <param name="at">The column's ordinal in the result.</param>
    /// <param name="type">The declared type, in uppercase.</param>
    /// <param name="granularity">The representation of timestamps.</param>
    /// <param name="zone">The time zone of values that have none.</param>
    public static ColumnType Of(int at, string type, TimestampGranularity granularity, TimeZoneInfo zone)
    {
        if (type.StartsWith("BOOL", StringComparison.Ordinal))
            return new(SchemaBuilder.OfType(SchemaType.Boolean), reader => Flag(reader.GetValue(at)));
        if (type is "DATE")
            return new(LogicalTypes.DateBuilder(), reader => Time(reader.GetValue(at), TimeZoneInfo.Utc, instant => instant.Date));
        if (type is "TIME")
            return new(LogicalTypes.TimeBuilder(), reader => Clock(reader.GetValue(at)));
        if (type.StartsWith("TIMESTAMP", StringComparison.Ordinal) || type.StartsWith("DATETIME", StringComparison.Ordinal))
            return TimestampColumn.Of(reader => Time(reader.GetValue(at), zone, instant => instant), granularity, zone);
        // The rules of SQLite's type affinity, in their order.
        if (type.Contains("INT", StringComparison.Ordinal))
            return Plain<long>(at, SchemaType.Int64);
        if (
            type.Contains("CHAR", StringComparison.Ordinal)
            || type.Contains("CLOB", StringComparison.Ordinal)
            || type.Contains("TEXT", StringComparison.Ordinal)
        )
            return Text(at);
        if (type.Contains("BLOB", StringComparison.Ordinal))
            return Plain<byte[]>(at, SchemaType.Bytes);
        if (
            type.Contains("REAL", StringComparison.Ordinal)
            || type.Contains("FLOA", StringComparison.Ordinal)
            || type.Contains("DOUB", StringComparison.Ordinal)
        )
            return Plain<double>(at, SchemaType.Float64);
        return Text(at);
    }

    /// <summary>Formats an instant for storage.</summary>
    public static string TextOf(DateTime instant, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTimeFromUtc(DateTime.SpecifyKind(instant, DateTimeKind.Utc), zone).ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>
    /// Parses a stored time: text, Unix epoch milliseconds or, with a decimal point, a Julian day or Unix epoch seconds. Returns null if it is invalid.
    /// </summary>
    public static DateTime? InstantOf(string text, TimeZoneInfo zone)
    {
        if (DateTime.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time))
            return time.Kind == DateTimeKind.Utc ? time : WallClock.InstantOf(time, zone);
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var milliseconds))
            return InstantOf(milliseconds);
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
            return null;
        return InstantOf(
            number is >= 0 and < LastJulianDay ? (number - UnixEpochInJulianDays) * TimeSpan.MillisecondsPerDay : number * TimeSpan.MillisecondsPerSecond
        );
    }

    private static DateTime? InstantOf(double milliseconds) =>
        milliseconds >= (DateTime.MinValue - DateTime.UnixEpoch).TotalMilliseconds && milliseconds < (DateTime.MaxValue - DateTime.UnixEpoch).TotalMilliseconds
            ? DateTime.UnixEpoch.AddMilliseconds(Math.Round(milliseconds))
            : null;

    private static ColumnType Plain<T>(int at, SchemaType type)
        where T : notnull => new(SchemaBuilder.OfType(type), reader => reader.GetValue(at) is T value ? value : Other(reader.GetValue(at)));

    // Numbers in a text or NUMERIC column are returned in SQLite's text format.
    private static ColumnType Text(int at) =>
        new(SchemaBuilder.OfType(SchemaType.String), reader => reader.GetValue(at) is byte[] bytes ? Other(bytes) : reader.GetString(at));

    private static OtherValue Other(object value) =>
        value switch
        {
            long => new(Schema.Int64, value),
            double => new(Schema.Float64, value),
            byte[] => new(Schema.Bytes, value),
            _ => OtherValue.Text((string)value),
        };

    private static object Flag(object value) =>
        value switch
        {
            0L or 1L => value is 1L,
            string text when bool.TryParse(text, out var flag) => flag,
            _ => Other(value),
        };

    private static object Time(object value, TimeZoneInfo zone, Func<DateTime, DateTime> part) =>
        value is not byte[] && InstantOf(Convert.ToString(value, CultureInfo.InvariantCulture)!, zone) is { } instant ? part(instant) : Other(value);

    private static object Clock(object value) =>
        value is string text && DateTime.TryParseExact(text, ClockFormats, CultureInfo.InvariantCulture, DateTimeStyles.NoCurrentDateDefault, out var time)
            ? DateTime.UnixEpoch + time.TimeOfDay
            : Time(value, TimeZoneInfo.Utc, instant => DateTime.UnixEpoch + instant.TimeOfDay);
}
