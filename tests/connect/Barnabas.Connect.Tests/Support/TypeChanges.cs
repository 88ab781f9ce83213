using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Changes of a source column's type within its kind, as one row before and one after them. The first is the key's.</summary>
internal static partial class TypeChanges
{
    public static string Columns => string.Join(", ", All(isAvro: false).Select((_, index) => NameOf(index)));

    /// <summary>Returns the batches of each order of delivery, with Debezium's time types and with Avro's.</summary>
    public static IEnumerable<Struct[][]> Deliveries()
    {
        foreach (var isAvro in (bool[])[false, true])
        {
            var (older, newer) = (RowOf(All(isAvro).Select(change => change.Old)), RowOf(All(isAvro).Select(change => change.New)));
            yield return
            [
                [older],
                [newer],
            ];
            yield return
            [
                [older, newer],
                [older],
            ];
            yield return
            [
                [newer],
                [older],
            ];
        }
    }

    /// <summary>Checks the two rows, whose columns are separated by bars.</summary>
    public static void AssertStored(string[] rows)
    {
        var changes = All(isAvro: false);
        Assert.Equal(2, rows.Length);
        Assert.Equal(changes.Select(change => change.Old.Text), rows[0].Split('|').Select(Normalize));
        Assert.Equal(changes.Select(change => change.New.Text), rows[1].Split('|').Select(Normalize));
    }

    private static (Sample Old, Sample New)[] All(bool isAvro)
    {
        var integer = new Sample(Schema.Int32, 1234, "1234");
        var (cents, real) = (Number(10, "1.55"), new Sample(Schema.Float64, 0.123456789012, "0.123456789012"));
        var day = isAvro ? Connect(LogicalTypes.DateSchema, "2024-02-02") : new(Named(SchemaType.Int32, "time.Date"), 19755, "2024-02-02");
        var millis = isAvro
            ? Connect(LogicalTypes.TimestampSchema, "2024-01-01 09:00:00.123")
            : new(Named(SchemaType.Int64, "time.Timestamp"), 1704099600123, "2024-01-01 09:00:00.123");
        var micros = new Sample(Micros("timestamp", "time.MicroTimestamp"), 1704099600123456, "2024-01-01 09:00:00.123456");
        var clock = isAvro
            ? Connect(LogicalTypes.TimeSchema, "1970-01-01 00:00:01.5") with
            {
                Text = "00:00:01.5",
            }
            : new(Named(SchemaType.Int32, "time.Time"), 1500, "00:00:01.5");
        var zoned = new Sample(Named(SchemaType.String, "time.ZonedTimestamp"), "2024-01-01T09:00:00.123456Z", "2024-01-01 09:00:00.123456");
        var anyScale = SchemaBuilder.Struct().Named("io.debezium.data.VariableScaleDecimal").Field("scale", Schema.Int32).Field("value", Schema.Bytes).Build();
        return
        [
            (integer, new(Schema.Int64, 6_000_000_000, "6000000000")),
            (new(Schema.Int16, (short)7, "7"), new(Schema.Int32, 70_000, "70000")),
            (integer, new(Schema.Int64, 5_000_000_000, "5000000000")),
            (integer, cents),
            (integer, real),
            (new(Schema.Int64, long.MaxValue, "9223372036854775807"), Number(30, "1.5")),
            (new(Schema.Float32, 1.5f, "1.5"), real),
            (cents, Number(20, "123456789012.255")),
            (cents, new(anyScale, new Struct(anyScale).Put("scale", 3).Put("value", new byte[] { 1 }), "0.001")),
            (cents, real),
            (cents, Text("1.255")),
            (day, millis),
            (day, micros),
            (day, zoned),
            (millis, micros),
            (micros, zoned),
            (clock, new(Micros("time", "time.MicroTime"), 1_000_001L, "00:00:01.000001")),
        ];

        Schema Micros(string avroType, string name) =>
            isAvro ? SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", avroType + "-micros").Build() : Named(SchemaType.Int64, name);
    }

    private static Schema Named(SchemaType type, string name) => SchemaBuilder.OfType(type).Named("io.debezium." + name).Build();

    private static Sample Text(string text) => new(Schema.String, text, text);

    private static Sample Connect(Schema schema, string time) =>
        new(schema, DateTime.SpecifyKind(DateTime.Parse(time, CultureInfo.InvariantCulture), DateTimeKind.Utc), time);

    private static Sample Number(int precision, string text)
    {
        var number = BigDecimal.Parse(text);
        var schema = LogicalTypes.DecimalBuilder(number.Scale).Parameter("connect.decimal.precision", precision.ToString(CultureInfo.InvariantCulture));
        return new(schema.Build(), number, text);
    }

    private static string NameOf(int index) => index == 0 ? "id" : $"v{index}";

    private static Struct RowOf(IEnumerable<Sample> samples)
    {
        var builder = SchemaBuilder.Struct().Named("shop.public.t.Value");
        foreach (var (index, sample) in samples.Index())
            builder.Field(NameOf(index), sample.Schema);
        var row = new Struct(builder.Build());
        foreach (var (index, sample) in samples.Index())
            row.Put(NameOf(index), sample.Value);
        return row;
    }

    // The type that a column ends with depends on the database and on the first record.
    private static string Normalize(string text) => Padding().Replace(text.Replace('T', ' '), "");

    [GeneratedRegex(@"(Z|\+00)$| 00:00:00(\.0+)?(?=(\+00)?$)|\.0+$|(?<=\.[0-9]*[1-9])0+$")]
    private static partial Regex Padding();

    private sealed record Sample(Schema Schema, object Value, string Text);
}
