using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Converts numeric times that count from the Unix epoch or from midnight.</summary>
internal static class EpochTime
{
    /// <exception cref="OverflowException">The value is outside the range of DateTime.</exception>
    public static DateTime OfMicroseconds(Int128 count) => OfTicks(count * TimeSpan.TicksPerMicrosecond);

    /// <exception cref="OverflowException">The value is outside the range of DateTime.</exception>
    public static DateTime OfNanoseconds(Int128 count) => OfTicks(count / TimeSpan.NanosecondsPerTick);

    /// <summary>
    /// Interprets a number for a temporal column and returns the time and its logical type, or null if it is not a time. An unnamed schema uses the units of
    /// Connect's Date, Time and Timestamp; a Debezium schema name or an Avro logical type specifies its unit.
    /// </summary>
    /// <exception cref="OverflowException">The value is outside the range of DateTime.</exception>
    public static (DateTime Time, string LogicalType)? Of(object value, Schema? schema, string column) =>
        (value, TimeUnits.Of(schema)) switch
        {
            (int days, _) when column == "date" => (OfTicks((Int128)days * TimeSpan.TicksPerDay), LogicalTypes.Date),
            (int milliseconds, _) when column is "time" or "timetz" => (OfTicks((Int128)milliseconds * TimeSpan.TicksPerMillisecond), LogicalTypes.Time),
            (long, _) when column is not ("timestamp" or "timestamptz" or "date" or "time" or "timetz") => null,
            (long count, "time-micros") => (OfMicroseconds(count), LogicalTypes.Time),
            (long count, "time-nanos") => (OfNanoseconds(count), LogicalTypes.Time),
            (long count, "timestamp-micros") => (OfMicroseconds(count), LogicalTypes.Timestamp),
            (long count, "timestamp-nanos") => (OfNanoseconds(count), LogicalTypes.Timestamp),
            (long milliseconds, _) => (OfTicks((Int128)milliseconds * TimeSpan.TicksPerMillisecond), LogicalTypes.Timestamp),
            _ => null,
        };

    /// <summary>
    /// Returns the logical type that decides a new column's type: that of a numeric time's unit, or else the schema's name. Nanoseconds stay integers,
    /// because no built-in database stores them in a time column.
    /// </summary>
    public static string? LogicalTypeOf(Schema schema) =>
        (schema.Type, TimeUnits.Of(schema)) switch
        {
            (SchemaType.Int32, "date") => LogicalTypes.Date,
            (SchemaType.Int32, "time-millis") or (SchemaType.Int64, "time-micros") => LogicalTypes.Time,
            (SchemaType.Int64, "timestamp-millis" or "timestamp-micros") => LogicalTypes.Timestamp,
            _ => schema.Name,
        };

    private static DateTime OfTicks(Int128 sinceEpoch)
    {
        var ticks = sinceEpoch + DateTime.UnixEpoch.Ticks;
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
            ? new DateTime((long)ticks, DateTimeKind.Utc)
            : throw new OverflowException("The time is outside the years 1 to 9999.");
    }
}
