using System.Buffers.Binary;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Cdc.Events;

/// <summary>Debezium's field types, as the <c>*.handling.mode</c> and <c>time.precision.mode</c> settings select them.</summary>
internal sealed class FieldTypes(CdcConfig config)
{
    public const string LabelsParameter = "allowed";

    private static readonly long MinMillis = LogicalTypes.ToMilliseconds(DateTime.MinValue);
    private static readonly long MaxMillis = LogicalTypes.ToMilliseconds(DateTime.MaxValue);

    private static readonly Schema VariableScaleDecimal = Named(SchemaType.Struct, "data.VariableScaleDecimal")
        .Documented("Variable scaled decimal")
        .Optional()
        .Field("scale", Schema.Int32)
        .Field("value", Schema.Bytes)
        .Build();

    private static readonly Schema PointSchema = Named(SchemaType.Struct, "data.geometry.Point")
        .Documented("Geometry (POINT)")
        .Optional()
        .Field("x", Schema.Float64)
        .Field("y", Schema.Float64)
        .Field("wkb", Schema.OptionalBytes)
        .Field("srid", Schema.OptionalInt32)
        .Build();

    private readonly string _times = config.Choice("time.precision.mode");

    /// <summary>A string.</summary>
    public static FieldType Text { get; } = new(Schema.String, raw => raw, "");

    /// <summary>A point, from its two-dimensional well-known binary and its SRID.</summary>
    public static FieldType Point { get; } =
        new(
            PointSchema,
            raw =>
            {
                var (wkb, srid) = ((byte[], int?))raw;
                return new Struct(PointSchema, [Coordinate(wkb, 5), Coordinate(wkb, 13), wkb, srid]);
            },
            (PointWkb(0, 0), (int?)null)
        );

    /// <summary>A date, from its days since the Unix epoch as an int.</summary>
    public FieldType Date =>
        _times switch
        {
            "connect" => new(LogicalTypes.DateSchema, raw => Clamped((int)raw * TimeSpan.MillisecondsPerDay).Date, 0),
            "isostring" => Logical(SchemaType.String, "time.IsoDate", raw => CivilTime.FormatDate((int)raw) + "Z", 0),
            _ => Logical(SchemaType.Int32, "time.Date", raw => raw, 0),
        };

    /// <summary>Binary data, from a byte array.</summary>
    public FieldType Binary =>
        config.Choice("binary.handling.mode") switch
        {
            "bytes" => new(Schema.Bytes, raw => raw, Array.Empty<byte>()),
            "hex" => new(Schema.String, raw => Convert.ToHexStringLower((byte[])raw), Array.Empty<byte>()),
            "base64" => new(Schema.String, raw => Convert.ToBase64String((byte[])raw), Array.Empty<byte>()),
            _ => new(Schema.String, raw => Convert.ToBase64String((byte[])raw).Replace('+', '-').Replace('/', '_'), Array.Empty<byte>()),
        };

    public static SchemaBuilder Named(SchemaType type, string name) => SchemaBuilder.OfType(type).Named("io.debezium." + name).OfVersion(1);

    public static FieldType Logical(SchemaType type, string name, Func<object, object?> convert, object zero) => new(Named(type, name).Build(), convert, zero);

    /// <summary>A string with a logical type, such as <c>Json</c>.</summary>
    public static FieldType TextOf(string name, string zero = "") => Logical(SchemaType.String, "data." + name, raw => raw, zero);

    /// <summary>A string of the logical type <c>Enum</c> or <c>EnumSet</c>.</summary>
    public static FieldType Enumeration(string name, IEnumerable<string> labels)
    {
        var allowed = string.Join(',', labels.Select(label => label.Replace(",", @"\,", StringComparison.Ordinal)));
        return new(Named(SchemaType.String, "data." + name).Parameter(LabelsParameter, allowed).Build(), raw => raw, "");
    }

    /// <summary>A bit string, from its bytes in little-endian order.</summary>
    public static FieldType Bits(int length) =>
        length == 1
            ? new(Schema.Boolean, raw => ((byte[])raw) is [not 0, ..], Array.Empty<byte>())
            : new(Named(SchemaType.Bytes, "data.Bits").Parameter("length", $"{length}").Build(), raw => raw, Array.Empty<byte>());

    /// <summary>A <c>Geometry</c> or <c>Geography</c>, from its well-known binary and its SRID.</summary>
    public static FieldType Spatial(string name)
    {
        var schema = Named(SchemaType.Struct, "data.geometry." + name).Documented(name).Optional();
        var built = schema.Field("wkb", Schema.Bytes).Field("srid", Schema.OptionalInt32).Build();
        return new(
            built,
            raw =>
            {
                var (wkb, srid) = ((byte[], int?))raw;
                return new Struct(built, [wkb, srid]);
            },
            Point.Zero
        );
    }

    /// <summary>A vector, from a list of its elements.</summary>
    public static FieldType Vector(string name, Schema element) =>
        new(SchemaBuilder.Array(element).Named("io.debezium.data." + name).OfVersion(1).Build(), raw => raw, new List<object?>());

    public static byte[] PointWkb(double x, double y)
    {
        byte[] wkb = [1, 1, 0, 0, 0, .. new byte[2 * sizeof(double)]];
        BinaryPrimitives.WriteDoubleLittleEndian(wkb.AsSpan(5), x);
        BinaryPrimitives.WriteDoubleLittleEndian(wkb.AsSpan(13), y);
        return wkb;
    }

    /// <summary>A time, from microseconds as a long.</summary>
    public FieldType Time(int digits) =>
        _times switch
        {
            "connect" => new(LogicalTypes.TimeSchema, raw => LogicalTypes.FromMillisecondsOfDay(checked((int)((long)raw / 1000))), 0L),
            "isostring" => Logical(SchemaType.String, "time.IsoTime", raw => ((long)raw < 0 ? "-" : "") + CivilTime.FormatTime(Math.Abs((long)raw), null), 0L),
            "nanoseconds" => Logical(SchemaType.Int64, "time.NanoTime", raw => (long)raw * 1000, 0L),
            "adaptive" when digits <= 3 => Logical(SchemaType.Int32, "time.Time", raw => (int)((long)raw / 1000), 0L),
            _ => Logical(SchemaType.Int64, "time.MicroTime", raw => raw, 0L),
        };

    /// <summary>A timestamp without a time zone, from microseconds since the Unix epoch as a long.</summary>
    public FieldType Timestamp(int digits) =>
        _times switch
        {
            "connect" => new(LogicalTypes.TimestampSchema, raw => Clamped(CivilTime.FloorDivide((long)raw, 1000)), 0L),
            "isostring" => Logical(SchemaType.String, "time.IsoTimestamp", raw => CivilTime.FormatInstant((long)raw, null), 0L),
            "nanoseconds" => Logical(SchemaType.Int64, "time.NanoTimestamp", raw => IsInfinite(raw) ? raw : checked((long)raw * 1000), 0L),
            not "microseconds" when digits <= 3 => Logical(
                SchemaType.Int64,
                "time.Timestamp",
                raw => IsInfinite(raw) ? raw : CivilTime.FloorDivide((long)raw, 1000),
                0L
            ),
            _ => Logical(SchemaType.Int64, "time.MicroTimestamp", raw => raw, 0L),
        };

    /// <summary>A decimal, from its text, which may also be <c>NaN</c>, <c>Infinity</c> or <c>-Infinity</c>.</summary>
    /// <param name="precision">The declared precision, or null.</param>
    /// <param name="scale">The declared scale, or null if each value has its own.</param>
    public FieldType Decimal(int? precision, int? scale)
    {
        switch (config.Choice("decimal.handling.mode"))
        {
            case "double":
                return new(Schema.Float64, raw => double.Parse((string)raw, CultureInfo.InvariantCulture), "0");
            case "string":
                return new(Schema.String, raw => SpecialName((string)raw) ?? raw, "0");
        }
        if (scale is not { } fixedScale)
            return Finite(VariableScaleDecimal, WithOwnScale);
        var builder = LogicalTypes.DecimalBuilder(fixedScale);
        if (precision is not null)
            builder.Parameter(LogicalTypes.PrecisionParameter, $"{precision}");
        return Finite(builder.Build(), text => BigDecimal.Parse(text).WithScale(fixedScale));

        static FieldType Finite(Schema schema, Func<string, object> parse) =>
            new(schema, raw => SpecialName((string)raw) is null ? parse((string)raw) : OtherValue.Text((string)raw), "0")
            {
                WiderSetting = "decimal.handling.mode=string",
            };
    }

    private static bool IsInfinite(object micros) => micros is DebeziumValues.PositiveInfinity or DebeziumValues.NegativeInfinity;

    private static string? SpecialName(string number) =>
        number switch
        {
            "NaN" => "NAN",
            "Infinity" => "POSITIVE_INFINITY",
            "-Infinity" => "NEGATIVE_INFINITY",
            _ => null,
        };

    private static Struct WithOwnScale(string text)
    {
        var number = BigDecimal.Parse(text.Contains('.', StringComparison.Ordinal) ? text.AsSpan().TrimEnd('0').TrimEnd('.') : text);
        return new Struct(VariableScaleDecimal, [number.Scale, number.Unscaled.ToByteArray(isBigEndian: true)]);
    }

    // Connect's types end with the years 1 and 9999, which then represent PostgreSQL's infinity.
    private static DateTime Clamped(long millis) => LogicalTypes.FromMilliseconds(Math.Clamp(millis, MinMillis, MaxMillis));

    private static double Coordinate(byte[] wkb, int position) =>
        wkb[0] == 0 ? BinaryPrimitives.ReadDoubleBigEndian(wkb.AsSpan(position)) : BinaryPrimitives.ReadDoubleLittleEndian(wkb.AsSpan(position));
}
