using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Tests;

/// <summary>A converter or transform delivers a value unchanged, or rejects its record.</summary>
public sealed class ValueLossTests
{
    private const string Price = "'type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}";

    [Theory]
    [InlineData("'type':'int32'", "24.0", "24")]
    [InlineData("'type':'int32'", "1e3", "1000")]
    [InlineData("'type':'int32'", "24.7", null)]
    [InlineData("'type':'int32'", "1713763500123", null)]
    [InlineData("'type':'int8'", "128", null)]
    [InlineData("'type':'int64'", "-9223372036854775808.0", "-9223372036854775808")]
    [InlineData("'type':'int64'", "9223372036854775808", null)]
    [InlineData("'type':'int64'", "1.00000000000000000000000000000001", null)]
    [InlineData("'type':'int64'", "1e-999", null)]
    [InlineData("'type':'float'", "24.7", "24.7")]
    [InlineData("'type':'float'", "24.700000762939453", "24.7")]
    [InlineData("'type':'float'", "16777217", null)]
    [InlineData("'type':'float'", "1e40", null)]
    [InlineData("'type':'double'", "0.10000000000000001", "0.1")]
    [InlineData("'type':'double'", "9007199254740993", null)]
    [InlineData("'type':'double'", "1e-999", null)]
    [InlineData(Price, "19.900", "19.900")]
    [InlineData(Price, "19.905", null)]
    [InlineData("'type':'int32'", "1,'other':null", "1")]
    [InlineData("'type':'int32'", "1,'other':2", null)]
    [InlineData("'type':'int32'", "1,'v':1", "1")]
    [InlineData("'type':'int32'", "1,'v':2", null)]
    public void JsonConverter_reads_a_payload_only_if_it_fits_its_schema(string type, string value, string? expected)
    {
        var converter = Json(isKey: false);
        byte[] Record(string text) => Utf8($"{{'schema':{{'type':'struct','fields':[{{'field':'v',{type}}}]}},'payload':{{'v':{text}}}}}");
        string Read() => ValueText.Of(((Struct)converter.ToConnectData("t", ConnectHeaders.Empty, Record(value)).Value!).Get("v")!);

        // The second record takes the fast path of a cached schema.
        for (var i = 0; i < 2; i++)
        {
            if (expected is null)
                Assert.Throws<DataException>(Read);
            else
                Assert.Equal(expected, Read());
        }
    }

    [Fact]
    public void JsonConverter_reads_every_floating_point_number_that_it_writes()
    {
        var (converter, random) = (Json(isKey: false), new Random(1));
        for (var i = 0; i < 5000; i++)
        {
            AssertSurvives(Schema.Float32, BitConverter.Int32BitsToSingle(random.Next()));
            AssertSurvives(Schema.Float64, BitConverter.Int64BitsToDouble(random.NextInt64()));
        }

        void AssertSurvives(Schema schema, object value) =>
            Assert.Equal(value, converter.ToConnectData("t", ConnectHeaders.Empty, converter.FromConnectData("t", ConnectHeaders.Empty, schema, value)).Value);
    }

    [Theory]
    [InlineData(false, "schemas.enable=false", "19.90")]
    [InlineData(false, "schemas.enable=false|decimal.format=BASE64", "'B8Y='")]
    [InlineData(false, "schemas.enable=true", "'B8Y='}")]
    [InlineData(true, "schemas.enable=false", "'B8Y='")]
    [InlineData(true, "schemas.enable=false|decimal.format=NUMERIC", "19.90")]
    public void A_decimal_without_its_schema_is_a_number_unless_it_is_a_key(bool isKey, string settings, string expected) =>
        Assert.EndsWith(expected, Write(Json(isKey, settings), LogicalTypes.DecimalBuilder(2).Build(), BigDecimal.Parse("19.90")), StringComparison.Ordinal);

    [Theory]
    [InlineData(false, "19.90")]
    [InlineData(true, "{'scale':2,'value':'B8Y='}")]
    public void A_captured_decimal_without_a_fixed_scale_is_a_number_unless_it_is_a_key(bool isKey, string expected)
    {
        var schema = SchemaBuilder.Struct().Named("io.debezium.data.VariableScaleDecimal").Field("scale", Schema.Int32).Field("value", Schema.Bytes).Build();
        Assert.Equal(expected, Write(Json(isKey, "schemas.enable=false"), schema, new Struct(schema).Put("scale", 2).Put("value", new byte[] { 7, 0xC6 })));
    }

    [Theory]
    [InlineData("Cast$Value", "spec=a:int32", "{'a':24.7}", "{'a':24}")]
    [InlineData("Cast$Value", "spec=a:int32", "{'a':1713763500123}", null)]
    [InlineData("Cast$Value", "spec=a:int64", "{'a':1e19}", null)]
    [InlineData("Cast$Value", "spec=a:float32", "{'a':1e39}", null)]
    [InlineData("Cast$Value", "spec=a:float64", "{'a':'1e999'}", null)]
    [InlineData("Cast$Value", "spec=a:boolean", "{'a':'FALSE'}", "{'a':false}")]
    [InlineData("Cast$Value", "spec=a:boolean", "{'a':'1'}", null)]
    [InlineData("Cast$Value", "spec=a:boolean", "{'a':0.5}", null)]
    [InlineData("Flatten$Value", "delimiter=_", "{'a_b':1,'a':{'b':2}}", null)]
    [InlineData("ReplaceField$Value", "renames=a:b", "{'a':1,'b':2}", null)]
    [InlineData("ReplaceField$Value", "renames=a:b|exclude=b", "{'a':1,'b':2}", "{'b':1}")]
    [InlineData("InsertField$Value", "topic.field=a", "{'a':'news'}", null)]
    [InlineData("InsertField$Value", "topic.field=a", "{'a':null}", "{'a':'t'}")]
    [InlineData("HoistField$Value", "field=a", "{'a':1,'a':2}", null)]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=yyyy-MM-dd", "'1972-02-29'", "68169600000")]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=yyyy-MM-dd", "'1970-12-31'", "31449600000")]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=yyyy-MM-dd", "'1970-02-29'", null)]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=MM/dd/yyyy", "'13/01/1970'", null)]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=ss.SSS", "'01.050'", "1050")]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=ss.SSS", "'01.5'", null)]
    [InlineData("TimestampConverter$Value", "target.type=unix|format=ss.SSSSSS", "'01.123456'", null)]
    public void A_transform_rejects_an_overflow_or_a_collision(string name, string settings, string json, string? expected)
    {
        var (converter, transform) = (JsonConverter.WithoutSchemas(), TransformationCatalog.Create("org.apache.kafka.connect.transforms." + name)!);
        transform.Configure(Settings(settings));
        if (expected is null)
            Assert.Throws<DataException>(Apply);
        else
            Assert.Equal(expected, Apply());

        string Apply()
        {
            var record = new SourceRecord { Topic = "t", Value = converter.ToConnectData("t", ConnectHeaders.Empty, Utf8(json)).Value };
            return Write(converter, null, transform.Apply(record)!.Value);
        }
    }

    [Theory]
    [InlineData("7", SchemaType.Int8)]
    [InlineData("2024-01-01", SchemaType.Int32)]
    [InlineData("007", SchemaType.String)]
    [InlineData("1.10", SchemaType.String)]
    [InlineData("12e3", SchemaType.String)]
    [InlineData("null", SchemaType.String)]
    [InlineData("[9007199254740993,1.5]", SchemaType.String)]
    public void A_header_gets_a_type_only_if_that_keeps_its_text(string text, SchemaType type)
    {
        var header = new SimpleHeaderConverter().ToConnectHeader("t", "k", Utf8(text));
        Assert.Equal((type, text), (header.Schema!.Type, HeaderText.Of(header.Value!)));
    }

    [Fact]
    public void A_binary_header_keeps_its_bytes() =>
        Assert.Equal(new byte[] { 0, 0xFF }, new SimpleHeaderConverter().ToConnectHeader("t", "k", [0, 0xFF]).Value);

    private static JsonConverter Json(bool isKey, string settings = "schemas.enable=true")
    {
        var converter = new JsonConverter();
        converter.Configure(Settings(settings), isKey);
        return converter;
    }

    private static Dictionary<string, string> Settings(string text) =>
        text.Split('|').Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    private static string Write(JsonConverter converter, Schema? schema, object? value) =>
        Encoding.UTF8.GetString(converter.FromConnectData("t", ConnectHeaders.Empty, schema, value)!).Replace('"', '\'');

    private static byte[] Utf8(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));
}
