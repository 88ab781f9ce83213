using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

/// <summary>Tests consecutive records on one converter, which caches the schema prefix of the previous record.</summary>
public sealed class JsonConverterTests
{
    private const string SchemaText =
        """{"type":"struct","fields":[{"type":"int32","optional":false,"field":"a"},{"type":"string","optional":true,"default":"none","field":"b"}],"optional":true}""";

    private readonly JsonConverter _converter = new();

    public JsonConverterTests() => _converter.Configure(new Dictionary<string, string>(), isKey: false);

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.NegativeInfinity)]
    public void Non_finite_numbers_round_trip(double number)
    {
        Assert.Equal(
            number,
            _converter.ToConnectData("t", ConnectHeaders.Empty, _converter.FromConnectData("t", ConnectHeaders.Empty, Schema.Float64, number)).Value
        );
        Assert.Equal(
            (float)number,
            _converter.ToConnectData("t", ConnectHeaders.Empty, _converter.FromConnectData("t", ConnectHeaders.Empty, Schema.Float32, (float)number)).Value
        );
    }

    [Theory]
    [InlineData("""{"a":2,"b":"x"}""", "Struct{a=2,b=x}")]
    [InlineData("""{"b":"x","a":2}""", "Struct{a=2,b=x}")]
    [InlineData("""{"a":2}""", "Struct{a=2,b=none}")]
    [InlineData("""{"a":2,"b":null}""", "Struct{a=2}")]
    [InlineData("""{"a":2,"b":"x","c":null}""", "Struct{a=2,b=x}")]
    [InlineData("""{ "a" : 2 , "b" : "\u0078" }""", "Struct{a=2,b=x}")]
    [InlineData("null", null)]
    public void A_payload_is_read_identically_with_and_without_a_cached_schema(string payload, string? expected)
    {
        var first = Read(Record(payload));
        _ = Read(Record("""{"a":1,"b":"y"}"""));
        var second = Read(Record(payload));
        Assert.Equal(first.Value?.ToString(), second.Value?.ToString());
        Assert.Equal(first.Schema, second.Schema);
        Assert.StartsWith(expected?[..^1] ?? "", second.Value?.ToString() ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"schema":SCHEMA,"payload":{"a":2},"more":{}}""")]
    [InlineData("""{"schema":SCHEMA,"payload":{"a":2}}}""")]
    [InlineData("""{"schema":SCHEMA,"payload":}""")]
    [InlineData("""{"schema":SCHEMA,"payload":{"b":"x"}}""")]
    [InlineData("""{"schema":SCHEMA,"payload":{"a":"x"}}""")]
    [InlineData("""{"schema":SCHEMA,"payload":[]}""")]
    public void An_invalid_record_fails_with_the_same_message_with_and_without_a_cached_schema(string record)
    {
        record = record.Replace("SCHEMA", SchemaText, StringComparison.Ordinal);
        var first = Assert.Throws<DataException>(() => Read(record));
        _ = Read(Record("""{"a":1}"""));
        Assert.Equal(first.Message, Assert.Throws<DataException>(() => Read(record)).Message);
    }

    [Fact]
    public void Records_with_alternating_schemas_each_use_their_own_schema()
    {
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(Schema.Int64, Read("""{"schema":{"type":"int64","optional":false},"payload":1}""").Schema);
            Assert.Equal(Schema.Int32, Read("""{"schema":{"type":"int32","optional":false},"payload":1}""").Schema);
            Assert.Equal("plain", Read("""{"schema":{"type":"string","optional":false},"payload":"plain"}""").Value);
        }
    }

    [Theory]
    [InlineData(0.0, "0.0")]
    [InlineData(-0.0, "-0.0")]
    [InlineData(0.001, "0.001")]
    [InlineData(0.00099, "9.9E-4")]
    [InlineData(9999999.0, "9999999.0")]
    [InlineData(9999999.999999, "9999999.999999")]
    [InlineData(1e7, "1.0E7")]
    [InlineData(-142.85714285714286, "-142.85714285714286")]
    [InlineData(100.0, "100.0")]
    [InlineData(double.NaN, "\"NaN\"")]
    public void Doubles_are_written_as_Java_writes_them(double value, string expected) => Assert.Equal(expected, Written(value));

    [Theory]
    [InlineData(0.001f, "0.001")]
    [InlineData(0.1f, "0.1")]
    [InlineData(9999999f, "9999999.0")]
    [InlineData(1e7f, "1.0E7")]
    [InlineData(-3f, "-3.0")]
    public void Floats_are_written_as_Java_writes_them(float value, string expected) => Assert.Equal(expected, Written(value));

    [Fact]
    public void Schemaless_records_keep_their_own_names_and_types()
    {
        var converter = JsonConverter.WithoutSchemas();
        (string Input, string Output)[] records =
        [
            ("""{"a":24,"b":24.0}""", """{"a":24,"b":24.0}"""),
            (""" { "b" : true , "ab" : [false, null, {"a":"x"}, []] } """, """{"b":true,"ab":[false,null,{"a":"x"},[]]}"""),
            ("""{"\\n":1,"é":{}}""", """{"\\n":1,"é":{}}"""),
            ("""{"\n":1,"è":{}}""", """{"\n":1,"è":{}}"""),
            ("""{"\u0061":9223372036854775808}""", """{"a":9223372036854775808}"""),
            ("\"text\"", "\"text\""),
        ];
        foreach (var (input, output) in records)
            Assert.Equal(output, Written(converter.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(input)).Value!));
    }

    [Theory]
    [InlineData("\uFEFF", "")]
    [InlineData("", "\r\n\0")]
    public void Byte_order_mark_and_trailing_NUL_are_ignored(string prefix, string suffix)
    {
        var schemaless = JsonConverter.WithoutSchemas();
        Assert.Equal("Struct{a=2,b=x}", Read(prefix + Record("""{"a":2,"b":"x"}""") + suffix).Value!.ToString());
        Assert.Equal(7L, schemaless.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes($"{prefix}7{suffix}")).Value);
        Assert.Throws<DataException>(() => schemaless.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(prefix + suffix)));
        Assert.Null(schemaless.ToConnectData("t", ConnectHeaders.Empty, []).Value);
    }

    [Fact]
    public void The_schema_content_setting_applies_a_schema_to_JSON_without_an_envelope()
    {
        _converter.Configure(new Dictionary<string, string> { ["schema.content"] = SchemaText });
        Assert.Equal("Struct{a=2,b=x}", Read("""{"b":"x","a":2}""").Value!.ToString());
        Assert.Throws<DataException>(() => Read("""{"b":"x"}"""));
        Assert.Throws<Configuration.ConfigException>(() => _converter.Configure(new Dictionary<string, string> { ["schema.content"] = "{x" }));
    }

    [Theory]
    [InlineData("9007199254740993.0", 9007199254740993)]
    [InlineData("-2.9e1", -29)]
    public void Int64_is_read_without_rounding(string payload, long expected) =>
        Assert.Equal(expected, Read($$"""{"schema":{"type":"int64"},"payload":{{payload}}}""").Value);

    [Fact]
    public void Empty_decimal_is_rejected() =>
        Assert.Throws<DataException>(() =>
            Read("""{"schema":{"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}},"payload":""}""")
        );

    [Theory]
    [InlineData("""{"a":1""")]
    [InlineData("""{"a":1}{}""")]
    [InlineData("[1,]")]
    [InlineData("""{"a":"\ud800"}""")]
    public void Malformed_schemaless_JSON_is_a_data_error(string json) =>
        Assert.Throws<DataException>(() => JsonConverter.WithoutSchemas().ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void A_change_of_a_shared_struct_is_written_and_affects_no_other_copy()
    {
        var inner = SchemaBuilder.Struct().Field("a", Schema.Int32).Build();
        var outer = SchemaBuilder.Struct().Field("first", inner).Field("second", inner).Build();
        var original = new Struct(inner).Put("a", 1);
        var (first, second) = (original.Share(), original.Share());
        var converter = JsonConverter.WithoutSchemas();

        Assert.Equal("""{"first":{"a":1},"second":{"a":1}}""", Write(first, second));
        Assert.Equal("""{"first":{"a":1},"second":{"a":2}}""", Write(first, second.Put("a", 2)));
        Assert.Equal("""{"first":{"a":3},"second":{"a":1}}""", Write(original.Put("a", 3), first));
        Assert.Equal("""{"first":{"a":3},"second":{"a":4}}""", Write(original.Share(), original.Put("a", 4).Share()));

        string Write(Struct x, Struct y) => Encoding.UTF8.GetString(converter.FromConnectData("t", ConnectHeaders.Empty, outer, new Struct(outer, [x, y]))!);
    }

    [Fact]
    public void A_nested_struct_that_lacks_a_required_field_or_has_another_schema_is_rejected_each_time()
    {
        var inner = SchemaBuilder.Struct().Field("a", Schema.Int32).Build();
        var outer = SchemaBuilder.Struct().Field("inner", inner).Build();
        var incomplete = new Struct(inner).Share();

        Assert.Contains("required field: \"a\"", FailureOf(incomplete), StringComparison.Ordinal);
        Assert.Contains("required field: \"a\"", FailureOf(incomplete), StringComparison.Ordinal);
        Assert.Equal("Struct schemas do not match.", FailureOf(new Struct(SchemaBuilder.Struct().Build())));

        string FailureOf(Struct nested) =>
            Assert.Throws<DataException>(() => _converter.FromConnectData("t", ConnectHeaders.Empty, outer, new Struct(outer, [nested]))).Message;
    }

    [Theory]
    [InlineData("sensor-1", "true")]
    [InlineData("sensor-1", "false")]
    [InlineData("", "true")]
    [InlineData("\0\0\0\0\aavro", "false")]
    [InlineData("42", "true")]
    public void The_error_for_an_unreadable_key_names_the_key_converter_and_does_not_advise_skipping(string key, string hasSchemas)
    {
        _converter.Configure(new Dictionary<string, string> { ["schemas.enable"] = hasSchemas }, isKey: true);

        var message = Assert.Throws<DataException>(() => Read(key)).Message;

        Assert.Matches(@"key\.converter.*StringConverter", message);
        Assert.DoesNotContain("errors.tolerance", message, StringComparison.Ordinal);
    }

    private static string Record(string payload) => $$"""{"schema":{{SchemaText}},"payload":{{payload}}}""";

    private static string Written(object value) =>
        Encoding.UTF8.GetString(JsonConverter.WithoutSchemas().FromConnectData("t", ConnectHeaders.Empty, null, value)!);

    private SchemaAndValue Read(string json) => _converter.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(json));
}
