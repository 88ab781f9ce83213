using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Binary COPY encoders for common combinations of schema and PostgreSQL type. If a value does not fit, the encoder throws and the value is retried as text, so
/// that PostgreSQL decides whether it is valid.
/// </summary>
internal static class CopyEncoders
{
    private const int NumericBase = 10_000;
    private const int NumericDigits = 4;
    private const short Negative = 0x4000;
    private const byte JsonbVersion = 1;

    private static readonly DateTime Epoch = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Returns the encoder for a schema and column, or null if there is none.</summary>
    public static CopyEncoder? For(TargetColumn column, Schema schema) =>
        column.Delimiter is not null
            ? null
            : (column.TypeName, schema.Name) switch
            {
                ("numeric", LogicalTypes.Decimal) => (rows, value, _) => Numeric(rows, (BigDecimal)value),
                ("date", LogicalTypes.Date) => (rows, value, _) => rows.Int32((int)(((DateTime)value - Epoch).Ticks / TimeSpan.TicksPerDay)),
                ("time", LogicalTypes.Time) => (rows, value, _) => rows.Int64(((DateTime)value - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond),
                ("timestamp", LogicalTypes.Timestamp) => (rows, value, zone) => rows.Int64(Microseconds(Local((DateTime)value, zone))),
                ("timestamptz", LogicalTypes.Timestamp) => (rows, value, _) => rows.Int64(Microseconds((DateTime)value)),
                (_, AnyValue.Name or AnyValue.NestedName or LogicalTypes.Decimal or LogicalTypes.Date or LogicalTypes.Time or LogicalTypes.Timestamp) => null,
                _ => Plain(column.TypeName, schema.Type),
            };

    private static CopyEncoder? Plain(string type, SchemaType schema) =>
        (type, schema) switch
        {
            ("int2", SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64) => (rows, value, _) =>
                rows.Int16(value is short number ? number : Convert.ToInt16(value, CultureInfo.InvariantCulture)),
            ("int4", SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64) => (rows, value, _) =>
                rows.Int32(value is int number ? number : Convert.ToInt32(value, CultureInfo.InvariantCulture)),
            ("int8", SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64) => (rows, value, _) =>
                rows.Int64(value is long number ? number : Convert.ToInt64(value, CultureInfo.InvariantCulture)),
            ("float4", SchemaType.Float32) => (rows, value, _) => rows.Single((float)value),
            ("float8", SchemaType.Float64) => (rows, value, _) => rows.Double((double)value),
            ("numeric", SchemaType.Int32 or SchemaType.Int64) => (rows, value, _) =>
                Numeric(rows, new(Convert.ToInt64(value, CultureInfo.InvariantCulture), 0)),
            ("numeric", SchemaType.String) => (rows, value, _) => Numeric(rows, BigDecimal.Parse((string)value)),
            ("bool", SchemaType.Boolean) => (rows, value, _) => rows.Byte((bool)value ? (byte)1 : (byte)0),
            ("bytea", SchemaType.Bytes) => (rows, value, _) => rows.Bytes((byte[])value),
            ("uuid", SchemaType.String) => (rows, value, _) => rows.Uuid(Guid.ParseExact((string)value, "D")),
            ("jsonb", SchemaType.String) => Jsonb,
            ("text" or "varchar" or "bpchar" or "citext" or "json", SchemaType.String) => (rows, value, _) => rows.Text((string)value),
            _ => null,
        };

    private static long Microseconds(DateTime instant) => (instant.Ticks - Epoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    private static DateTime Local(DateTime instant, TimeZoneInfo zone) =>
        ReferenceEquals(zone, TimeZoneInfo.Utc) ? instant : instant + zone.GetUtcOffset(instant);

    private static void Jsonb(CopyRows rows, object value, TimeZoneInfo zone)
    {
        rows.Byte(JsonbVersion);
        rows.Text((string)value);
    }

    // Base-10000 digits, aligned at the decimal point. The header has the digit count, the first digit's weight, the sign and the scale.
    private static void Numeric(CopyRows rows, BigDecimal number)
    {
        if (number.Scale < 0)
            number = number.WithScale(0);
        var fill = (NumericDigits - (number.Scale % NumericDigits)) % NumericDigits;
        var rest = BigInteger.Abs(number.Unscaled) * BigInteger.Pow(10, fill);
        var groups = new List<short>();
        while (!rest.IsZero)
        {
            rest = BigInteger.DivRem(rest, NumericBase, out var group);
            groups.Add((short)group);
        }

        var weight = groups.Count - ((number.Scale + fill) / NumericDigits) - 1;
        rows.Int16(checked((short)groups.Count));
        rows.Int16(checked((short)weight));
        rows.Int16(number.Unscaled.Sign < 0 ? Negative : (short)0);
        rows.Int16(checked((short)number.Scale));
        for (var i = groups.Count - 1; i >= 0; i--)
            rows.Int16(groups[i]);
    }
}
