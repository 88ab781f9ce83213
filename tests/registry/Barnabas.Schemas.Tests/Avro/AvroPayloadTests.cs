using static Barnabas.Schemas.Tests.TestSchemas;

namespace Barnabas.Schemas.Tests.Avro;

public sealed class AvroPayloadTests
{
    private const string Price = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
    private const string Amount = "{'type':'bytes','logicalType':'decimal','precision':38,'scale':2}";

    private static readonly string s_order = AvroRecord(
        "Order",
        $"{{'name':'note','type':['string','null'],'default':'x'}},{{'name':'lines','type':{{'type':'array','items':['null',{AvroRecord("Line", $"{{'name':'price','type':{Price}}}")}]}}}}"
    );

    [Theory]
    [InlineData("['null','string']", "020261", "{'string':'a'}", "'a'")]
    [InlineData("['float','long']", "02FFFFFFFFFFFFFFFFFF01", "{'long':-9223372036854775808}", "-9223372036854775808")]
    [InlineData("[{'type':'record','name':'A','fields':[]},{'type':'record','name':'B','fields':[]}]", "02", "{'B':{}}", "{'B':{}}")]
    [InlineData("['int','long']", "0202", "{'long':1}", "{'long':1}")]
    [InlineData("['float','double']", "00CDCCCC3D", "{'float':0.1}", "{'float':0.1}")]
    [InlineData("['string','bytes']", "020261", "{'bytes':'a'}", "{'bytes':'a'}")]
    [InlineData("['double','string']", "020261", "{'string':'a'}", "'a'")]
    [InlineData("['double','string']", "02064E614E", "{'string':'NaN'}", "{'string':'NaN'}")]
    [InlineData("[{'type':'map','values':'int'},'int','long']", "0402", "{'long':1}", "{'long':1}")]
    [InlineData("'float'", "CDCCCC3D", "0.1", "0.1")]
    [InlineData("'double'", "000000000000F0FF", "'-Infinity'", "'-Infinity'")]
    [InlineData("'bytes'", "61FF", "'aÿ'", "'aÿ'")]
    [InlineData("[" + Price + "]", "0002FB", "{'bytes':'û'}", "-0.05")]
    [InlineData("{'type':'fixed','name':'F','size':2,'logicalType':'decimal','precision':4}", "FFFB", "'ÿû'", "-5")]
    [InlineData("{'type':'int','logicalType':'date'}", "01", "-1", "'1969-12-31'")]
    [InlineData("{'type':'int','logicalType':'date'}", "FEFFFFFF0F", "2147483647", "2147483647")]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "02", "1", "'00:00:00.001'")]
    [InlineData("{'type':'long','logicalType':'timestamp-nanos'}", "01", "-1", "'1969-12-31T23:59:59.999999999Z'")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-micros'}", "00", "0", "'1970-01-01T00:00:00'")]
    public void Value_round_trips_in_both_styles(string text, string hex, string standard, string readable)
    {
        var schema = ParseAvro(text);
        foreach (var (style, json) in new[] { (JsonStyle.Standard, Quoted(standard)), (JsonStyle.Readable, Quoted(readable)) })
        {
            Assert.Equal(json, schema.DecodeToJson(Convert.FromHexString(hex), style));
            Assert.Equal(hex, Convert.ToHexString(schema.EncodeFromJson(json, style, null)));
        }
    }

    [Theory]
    [InlineData("{'lines':[]}", "00027800")]
    [InlineData("{'lines':[],'note':null}", "0200")]
    public void Default_replaces_a_missing_field_but_not_a_null(string json, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(ParseAvro(s_order).EncodeFromJson(Quoted(json), JsonStyle.Standard, null)));

    [Theory]
    [InlineData("{}", "The field 'lines' is missing")]
    [InlineData("{'lines':[],'nite':'x'}", "The field 'nite' does not exist in record Order")]
    [InlineData("{'lines':[null,{'price':1.005}]}", "The field 'lines[1].price' has type bytes (decimal), which cannot hold 1.005")]
    [InlineData("{'lines':[{'price':1e999999999}]}", "The field 'lines[0].price'")]
    [InlineData("{'lines':[]} x", "The data is not valid JSON")]
    public void Encoding_error_names_the_field(string json, string expected) =>
        Assert.StartsWith(
            expected,
            Assert.Throws<InvalidDataException>(() => ParseAvro(s_order).EncodeFromJson(Quoted(json), JsonStyle.Readable, null)).Message
        );

    [Theory]
    [InlineData(Price, "'12.34'")]
    [InlineData("['null'," + Price + "]", "{'bytes':'12.34'}")]
    [InlineData(Price, "'abcd'")]
    [InlineData(Amount, "'12.34'")]
    [InlineData(Amount, "'-0,5'")]
    public void Decimal_in_quotes_is_rejected_if_it_has_a_point_or_exceeds_the_precision(string text, string json) =>
        Assert.Contains(
            "as a JSON number without quotes",
            Assert.Throws<InvalidDataException>(() => ParseAvro(text).EncodeFromJson(Quoted(json), JsonStyle.Standard, null)).Message
        );

    [Theory]
    [InlineData("'1'", "31")]
    [InlineData("'1\\u002E2'", "312E32")]
    public void Decimal_bytes_may_spell_digits(string json, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(ParseAvro(Amount).EncodeFromJson(Quoted(json), JsonStyle.Standard, null)));

    [Theory]
    [InlineData("{'type':'array','items':'null'}", "FEFFFFFF0F00")]
    [InlineData("'string'", "FEFFFFFF0F")]
    [InlineData("'string'", "01")]
    [InlineData("'string'", "02FF")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFFFF01")]
    [InlineData("['null']", "02")]
    [InlineData("'int'", "0202")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':'R'}]}", "")]
    public void Malformed_payload_is_rejected(string text, string hex) =>
        Assert.Throws<InvalidDataException>(() => ParseAvro(text).DecodeToJson(Convert.FromHexString(hex), JsonStyle.Readable));

    [Fact]
    public void Ambiguous_nested_unions_take_bounded_work()
    {
        var schema = ParseAvro(AvroRecord("A", $"{{'name':'x','type':['A',{AvroRecord("B", "{'name':'x','type':['A','B']}")}]}}"));
        var json = Quoted(Repeat("{'x':", 60) + "1" + Repeat("}", 60));
        Assert.Contains("too complex", Assert.Throws<InvalidDataException>(() => schema.EncodeFromJson(json, JsonStyle.Readable, null)).Message);
    }

    [Fact]
    public void Mutated_payload_fails_only_with_InvalidDataException()
    {
        var schema = ParseAvro(s_order);
        var payload = schema.EncodeFromJson(Quoted("{'lines':[{'price':1.5},null,{'price':'0'}]}"), JsonStyle.Readable, null);
        foreach (var seed in FuzzSeeds.From([.. Enumerable.Range(1, 1000)]))
        {
            var error = Record.Exception(() => schema.DecodeToJson(new Mutator(seed).Mutate(payload), JsonStyle.Readable));
            Assert.True(error is null or InvalidDataException, $"BARNABAS_FUZZ_SEED={seed}: {error}");
        }
    }
}
