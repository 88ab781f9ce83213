using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The representation of timestamps (<c>timestamp.granularity</c>).</summary>
public enum TimestampGranularity
{
    /// <summary>Connect's Timestamp, in milliseconds.</summary>
    ConnectLogical,

    /// <summary>Unix epoch microseconds as int64.</summary>
    MicrosLong,

    /// <summary>Unix epoch microseconds as a string.</summary>
    MicrosString,

    /// <summary>Date and time in <c>db.timezone</c> with six fractional digits.</summary>
    MicrosIsoDatetimeString,

    /// <summary>Unix epoch nanoseconds as int64.</summary>
    NanosLong,

    /// <summary>Unix epoch nanoseconds as a string.</summary>
    NanosString,

    /// <summary>Date and time in <c>db.timezone</c> with nine fractional digits.</summary>
    NanosIsoDatetimeString,
}

/// <summary>Maps timestamp columns according to the granularity.</summary>
internal static class TimestampColumn
{
    private const int NanosecondsPerTick = 100;

    /// <param name="read">Returns the instant, or a fallback value if it is not representable.</param>
    /// <param name="granularity">The output representation.</param>
    /// <param name="zone">The time zone of formatted output.</param>
    public static ColumnType Of(Func<DbDataReader, object> read, TimestampGranularity granularity, TimeZoneInfo zone) =>
        granularity switch
        {
            TimestampGranularity.MicrosLong => As(SchemaType.Int64, read, instant => Ticks(instant) / TimeSpan.TicksPerMicrosecond),
            TimestampGranularity.MicrosString => As(SchemaType.String, read, instant =>
                (Ticks(instant) / TimeSpan.TicksPerMicrosecond).ToString(CultureInfo.InvariantCulture)
            ),
            TimestampGranularity.MicrosIsoDatetimeString => As(SchemaType.String, read, instant => Text(instant, zone, "ffffff")),
            TimestampGranularity.NanosLong => As(SchemaType.Int64, read, instant => Whole(Nanoseconds(instant))),
            TimestampGranularity.NanosString => As(SchemaType.String, read, instant => Nanoseconds(instant).ToString(CultureInfo.InvariantCulture)),
            TimestampGranularity.NanosIsoDatetimeString => As(SchemaType.String, read, instant => Text(instant, zone, "fffffff'00'")),
            _ => new(LogicalTypes.TimestampBuilder(), read),
        };

    /// <summary>Returns the resolution that a type such as <c>timestamp(3)</c> declares, or null.</summary>
    public static long? TicksPerUnitOf(string sqlType) =>
        sqlType.Split('(', ')') is [_, [>= '0' and <= '6' and var digits], ..] ? TimeSpan.TicksPerSecond / (long)Math.Pow(10, digits - '0') : null;

    /// <summary>Changes a Timestamp or Time to Debezium's type with microseconds, whose name tells a sink the unit. Returns other types unchanged.</summary>
    public static ColumnType WithMicroseconds(ColumnType type) =>
        type.Schema.Build().Name switch
        {
            LogicalTypes.Timestamp => Micros("io.debezium.time.MicroTimestamp", type.Read),
            LogicalTypes.Time => Micros("io.debezium.time.MicroTime", type.ReadExact ?? type.Read),
            _ => type,
        };

    private static ColumnType Micros(string name, Func<DbDataReader, object> read) =>
        Of(read, TimestampGranularity.MicrosLong, TimeZoneInfo.Utc) with
        {
            Schema = SchemaBuilder.OfType(SchemaType.Int64).Named(name),
        };

    private static ColumnType As(SchemaType type, Func<DbDataReader, object> read, Func<DateTime, object> give) => new(SchemaBuilder.OfType(type), reader =>
        {
            var value = read(reader);
            return value switch
            {
                DateTime instant => give(instant),
                OtherValue { Nearest: DateTime nearest } other => other with { Nearest = give(nearest) is var given and not OtherValue ? given : null },
                _ => value,
            };
        });

    // Nanoseconds overflow int64 in the year 2262.
    private static object Whole(Int128 nanoseconds) =>
        nanoseconds >= long.MinValue && nanoseconds <= long.MaxValue ? (long)nanoseconds : OtherValue.Text(nanoseconds.ToString(CultureInfo.InvariantCulture));

    private static long Ticks(DateTime instant) => (instant - DateTime.UnixEpoch).Ticks;

    private static Int128 Nanoseconds(DateTime instant) => (Int128)Ticks(instant) * NanosecondsPerTick;

    private static string Text(DateTime instant, TimeZoneInfo zone, string fraction) =>
        TimeZoneInfo.ConvertTimeFromUtc(instant, zone).ToString("yyyy-MM-dd'T'HH:mm:ss." + fraction, CultureInfo.InvariantCulture);
}
