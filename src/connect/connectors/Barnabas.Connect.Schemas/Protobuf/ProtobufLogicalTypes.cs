using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Data;
using Barnabas.Schemas.Protobuf;

namespace Barnabas.Connect.Schemas.Protobuf;

/// <summary>Maps Connect's logical types to built-in messages.</summary>
internal static class ProtobufLogicalTypes
{
    private const string Decimal = "confluent.type.Decimal";
    private const string Date = "google.type.Date";
    private const string TimeOfDay = "google.type.TimeOfDay";
    private const int NanosPerMillisecond = 1_000_000;
    private const int NanosPerSecond = 1_000_000_000;

    /// <summary>Returns the name of the message for a logical type, or null for other schemas.</summary>
    public static string? MessageOf(Schema schema) =>
        schema.Name switch
        {
            LogicalTypes.Decimal => Decimal,
            LogicalTypes.Date => Date,
            LogicalTypes.Time => TimeOfDay,
            LogicalTypes.Timestamp => WellKnownTypes.Timestamp,
            _ => null,
        };

    /// <summary>Returns null if the field does not have a logical type.</summary>
    public static ValueReader? CreateReader(ProtoField field, ProtobufMapping mapping) =>
        field.Message?.WellKnownName switch
        {
            Decimal => CreateDecimalReader(field),
            Date => new(LogicalTypes.DateBuilder(), (value, _) => ReadDate((DynamicMessage)value)),
            TimeOfDay => CreateTimeReader(isTimestamp: false, mapping.TimeUnit, mapping.IsKey),
            WellKnownTypes.Timestamp => CreateTimeReader(isTimestamp: true, mapping.TimeUnit, mapping.IsKey),
            _ => null,
        };

    public static DynamicMessage Write(ProtoMessage type, object value)
    {
        if (value is BigDecimal number)
        {
            var precision = (uint)BigInteger.Abs(number.Unscaled).ToString(CultureInfo.InvariantCulture).Length;
            return Create(type, number.Unscaled.ToByteArray(isBigEndian: true), precision, number.Scale);
        }
        var time = (DateTime)value;
        // These conversions reject a date that has a time, and a time that has a date. The end of the day is 24:00.
        if (type.WellKnownName == Date)
            _ = LogicalTypes.ToDays(time);
        return type.WellKnownName switch
        {
            Date => Create(type, time.Year, time.Month, time.Day),
            TimeOfDay => Create(
                type,
                (int)(LogicalTypes.ToMillisecondsOfDay(time) / TimeSpan.MillisecondsPerHour),
                time.Minute,
                time.Second,
                time.Millisecond * NanosPerMillisecond
            ),
            _ => Create(type, new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeSeconds(), time.Millisecond * NanosPerMillisecond),
        };
    }

    /// <summary>Returns the scale that a decimal field declares, or null.</summary>
    public static int? FindScale(ProtoField field) =>
        ProtobufMapping.FindParameter(field, "scale") is not { } declared ? null
        : int.TryParse(declared, CultureInfo.InvariantCulture, out var scale) && IsValidScale(scale) ? scale
        : throw new DataException($"The decimal {field.LocalName} has an invalid scale.");

    private static DynamicMessage Create(ProtoMessage type, params ReadOnlySpan<object> fields)
    {
        var message = new DynamicMessage(type);
        for (var i = 0; i < fields.Length; i++)
            message[i + 1] = fields[i];
        return message;
    }

    private static ValueReader CreateDecimalReader(ProtoField field)
    {
        // Connect's Decimal has one scale for all values. If the field declares none, only text can hold every value.
        if (FindScale(field) is not { } scale)
            return new(SchemaBuilder.OfType(SchemaType.String), (value, budget) => ReadDecimal((DynamicMessage)value, 0, budget).ToPlainString());
        var builder = LogicalTypes.DecimalBuilder(scale).SetParameter(ColumnDetails.PrecisionParameter, ProtobufMapping.FindParameter(field, "precision"));
        return new(builder, (value, budget) => ReadDecimal((DynamicMessage)value, scale, budget).WithScale(scale));
    }

    private static BigDecimal ReadDecimal(DynamicMessage message, int targetScale, RecordBudget budget)
    {
        var (bytes, scale) = ((byte[])message[1], (int)message[3]);
        if (!IsValidScale(scale) || bytes.Length > ConverterLimits.MaxDecimalBytes)
            throw new DataException($"The decimal with {bytes.Length} bytes and the scale {scale} is out of range.");
        // Rescaling and formatting create digits that the record does not contain.
        budget.AddValues(bytes.Length + Math.Abs(scale - targetScale));
        return new(new BigInteger(bytes, isBigEndian: true), scale);
    }

    private static bool IsValidScale(int scale) => scale is >= -BigDecimal.MaxScale and <= BigDecimal.MaxScale;

    private static DateTime ReadDate(DynamicMessage date) =>
        (date[1], date[2], date[3]) is (int year and >= 1 and <= 9999, int month and >= 1 and <= 12, int day and >= 1)
        && day <= DateTime.DaysInMonth(year, month)
            ? new(year, month, day, 0, 0, 0, DateTimeKind.Utc)
            : throw new DataException($"{date[1]}-{date[2]}-{date[3]} is not a complete, valid date.");

    private static ValueReader CreateTimeReader(bool isTimestamp, string unit, bool isKey)
    {
        var (nanosPerUnit, builder) = (unit, isTimestamp) switch
        {
            ("millis", _) => (NanosPerMillisecond, isTimestamp ? LogicalTypes.TimestampBuilder() : LogicalTypes.TimeBuilder()),
            ("nanos", false) => (1, SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time.NanoTime")),
            _ => (
                unit == "nanos" ? 1 : 1000,
                SchemaBuilder.OfType(SchemaType.Int64).Parameter(TimeUnits.Parameter, $"{(isTimestamp ? "timestamp" : "time")}-{unit}")
            ),
        };
        return new(builder, Read);

        object Read(object value, RecordBudget budget)
        {
            var (seconds, nanos) = isTimestamp ? ReadTimestamp((DynamicMessage)value) : ReadTime((DynamicMessage)value);
            if (isKey && nanos % nanosPerUnit != 0)
                throw new DataException("The time is finer than time.unit, so distinct keys would merge. Set key.converter.time.unit to micros or nanos.");
            var count = ((Int128)seconds * (NanosPerSecond / nanosPerUnit)) + (nanos / nanosPerUnit);
            if (nanosPerUnit == NanosPerMillisecond)
                return isTimestamp ? DateTime.UnixEpoch.AddTicks((long)count * TimeSpan.TicksPerMillisecond) : LogicalTypes.FromMillisecondsOfDay((int)count);
            return count >= long.MinValue && count <= long.MaxValue
                ? (long)count
                : throw new DataException("The timestamp is outside the range of time.unit=nanos.");
        }
    }

    private static (long Seconds, int Nanos) ReadTime(DynamicMessage time) =>
        (time[1], time[2], time[3], time[4])
            is (int hours and >= 0 and <= 24, int minutes and >= 0 and < 60, int seconds and >= 0 and <= 60, int nanos and >= 0 and < NanosPerSecond)
            ? ((long)new TimeSpan(hours, minutes, seconds).TotalSeconds, nanos)
            : throw new DataException($"{time[1]}:{time[2]}:{time[3]} and {time[4]} ns is not a valid time of day.");

    private static (long Seconds, int Nanos) ReadTimestamp(DynamicMessage timestamp) =>
        (new DateTimeOffset(WellKnownTypes.ToDateTime(timestamp)).ToUnixTimeSeconds(), (int)timestamp[2]);
}
