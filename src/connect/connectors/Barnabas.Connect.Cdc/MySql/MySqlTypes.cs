using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Maps MySQL's types to fields. A raw value is text or bytes from a query, or a value of <see cref="RowDecoder"/>.</summary>
internal sealed class MySqlTypes(CdcConfig config)
{
    public const string Epoch = "1970-01-01 00:00:00";

    private static readonly Schema UnsignedDecimal = LogicalTypes.DecimalBuilder(0).Parameter(LogicalTypes.PrecisionParameter, "20").Build();

    private readonly FieldTypes _fields = new(config);

    public TableDefinition Define(MySqlTable table)
    {
        var columns = table.Columns.Select(column => new TableColumn(
            column.Name,
            column.TypeName,
            TypeOf(column, table.Key.Contains(column.Name)),
            column.IsNullable
        )
        {
            Default = IsBinary(column.TypeName) ? null : column.Default,
            Length = column.Length,
            Scale = column.Scale,
        });
        return TableDefinition.Of(table.Name, [.. columns], table.Key);
    }

    /// <summary>Whether a query returns the values of a type as bytes.</summary>
    public static bool IsBinary(string typeName) =>
        typeName is "BINARY" or "VARBINARY" or "VECTOR" || typeName.EndsWith("BLOB", StringComparison.Ordinal) || IsSpatial(typeName);

    public static bool IsSpatial(string typeName) =>
        typeName.ToUpperInvariant().Replace("MULTI", "", StringComparison.Ordinal) is "POINT" or "LINESTRING" or "POLYGON" or ['G', 'E', 'O', 'M', ..];

    private static long Integer(object raw) => raw is string text ? unchecked((long)Int128.Parse(text, CultureInfo.InvariantCulture)) : (long)raw;

    private static double Real(object raw) => raw is string text ? double.Parse(text, CultureInfo.InvariantCulture) : (double)raw;

    private static object Unsigned(object raw) =>
        Integer(raw) is var number and >= 0 ? number : new OtherValue(UnsignedDecimal, new BigDecimal(unchecked((ulong)Integer(raw)), 0));

    /// <summary>Returns microseconds since the Unix epoch, or null for a zero date or a day that its month lacks.</summary>
    private static long? Micros(object raw)
    {
        if (raw is long micros)
            return micros == 0 ? null : micros;
        var (year, month, day, time) = raw is string text ? Parse(text) : (LocalTime)raw;

        // The year 0 has the calendar of 400.
        var exists = month > 0 && day > 0 && day <= DateTime.DaysInMonth(year == 0 ? 400 : year, month);
        return exists ? (CivilTime.Days(year, month, day) * CivilTime.MicrosPerDay) + time : null;

        static LocalTime Parse(string text)
        {
            var (year, month, day) = CivilTime.ParseDate(text.AsSpan(0, "1970-01-01".Length));
            return new(year, month, day, text.Length > "1970-01-01".Length ? CivilTime.ParseTime(text.AsSpan("1970-01-01 ".Length)) : 0);
        }
    }

    /// <summary>Returns a type for dates, in which one that does not exist is the server's text. Its nearest value is Debezium's.</summary>
    private static FieldType Temporal(FieldType type, MySqlColumn column, Func<long, object, object> select)
    {
        var nearest = column.IsNullable ? null : type.Convert(select(0, Epoch));
        return new(
            type.Schema,
            raw =>
                Micros(raw) is { } micros
                    ? type.Convert(select(micros, raw))
                    : OtherValue.Text(raw as string ?? Format(raw as LocalTime? ?? default)) with
                    {
                        Nearest = nearest,
                    },
            Epoch
        );

        string Format(LocalTime time) =>
            string.Create(CultureInfo.InvariantCulture, $"{time.Year:D4}-{time.Month:D2}-{time.Day:D2}")
            + (column.DataType == "date" ? "" : " " + CivilTime.FormatTime(time.Micros, column.Length ?? 0).TrimEnd('Z'));
    }

    private static (byte[] Wkb, int? Srid) Spatial(object raw)
    {
        var stored = (byte[])raw;
        return (stored[sizeof(int)..], BinaryPrimitives.ReadInt32LittleEndian(stored) is not 0 and var srid ? srid : null);
    }

    // The driver converts the vectors of MySQL, but not those of MariaDB.
    private static List<object?> Floats(object raw) => [.. raw is ReadOnlyMemory<float> floats ? floats.Span : MemoryMarshal.Cast<byte, float>((byte[])raw)];

    private static FieldType FixedBinary(Func<byte[], string> format, string zero) => new(Schema.String, raw => raw as string ?? format((byte[])raw), zero);

    private FieldType TypeOf(MySqlColumn column, bool isKey)
    {
        var digits = column.Length ?? 0;
        byte[] origin = [0, 0, 0, 0, .. FieldTypes.PointWkb(0, 0)];
        return (column.DataType, column.IsUnsigned) switch
        {
            ("tinyint", _) or ("smallint", false) => new(Schema.Int16, raw => (short)Integer(raw), "0"),
            ("smallint" or "mediumint", _) or ("int", false) => new(Schema.Int32, raw => (int)Integer(raw), "0"),
            ("bigint", true) when config.Choice("bigint.unsigned.handling.mode") == "precise" => new(
                LogicalTypes.DecimalBuilder(0).Build(),
                raw => new BigDecimal(unchecked((ulong)Integer(raw)), 0),
                "0"
            ),
            ("bigint", true) when config.Choice("bigint.unsigned.handling.mode") == "auto" => new(Schema.Int64, Unsigned, "0")
            {
                WiderSetting = "bigint.unsigned.handling.mode=precise",
            },
            ("int" or "bigint", _) => new(Schema.Int64, raw => Integer(raw), "0"),
            ("float", _) => new(Schema.Float32, raw => (float)Real(raw), "0"),
            ("double", _) => new(Schema.Float64, raw => Real(raw), "0"),
            ("decimal", _) => _fields.Decimal(column.Length, column.Scale ?? 0),
            ("bit", _) => FieldTypes.Bits(digits).From(raw => BinlogDump.Little(Integer(raw), (digits + 7) / 8), "0"),
            ("year", _) => FieldTypes.Logical(SchemaType.Int32, "time.Year", raw => (int)Integer(raw), "0"),
            ("date", _) => Temporal(_fields.Date, column, (micros, _) => (int)(micros / CivilTime.MicrosPerDay)),
            ("datetime", _) => Temporal(_fields.Timestamp(digits), column, (micros, _) => micros),

            // TIME has a range of 838 hours, which needs microseconds at any precision.
            ("time", _) => _fields.Time(6).From(raw => raw is string text ? CivilTime.ParseTime(text) : raw, "00:00:00"),

            // Debezium's snapshots omit trailing zeros, and its stream does not. A key must not depend on that.
            ("timestamp", _) => Temporal(FieldTypes.Logical(SchemaType.String, "time.ZonedTimestamp", raw => raw, ""), column, (micros, raw) =>
                CivilTime.FormatInstant(micros, raw is string && !isKey ? null : digits)
            ),
            ("enum", _) => FieldTypes.Enumeration("Enum", column.Labels),
            ("set", _) => FieldTypes.Enumeration("EnumSet", column.Labels),
            ("json", _) => FieldTypes.TextOf("Json", "{}"),
            ("uuid", _) => FixedBinary(bytes => new Guid(bytes, bigEndian: true).ToString(), Guid.Empty.ToString()),
            ("inet4" or "inet6", _) => FixedBinary(bytes => new IPAddress(bytes).ToString(), ""),
            ("vector", _) => FieldTypes.Vector("FloatVector", Schema.Float32).From(Floats, Array.Empty<byte>()),
            ("point", _) => FieldTypes.Point.From(raw => Spatial(raw), origin),
            _ when IsSpatial(column.DataType) => FieldTypes.Spatial("Geometry").From(raw => Spatial(raw), origin),
            _ => column.Charset is null ? _fields.Binary : FieldTypes.Text,
        };
    }
}
