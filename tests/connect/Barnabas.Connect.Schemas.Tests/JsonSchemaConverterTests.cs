using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Connect.Schemas.Tests.Support;

namespace Barnabas.Connect.Schemas.Tests;

public sealed class JsonSchemaConverterTests() : ConverterTest("JsonSchemaConverter", SchemaRegistry.SchemaType.Json)
{
    private const string Validates = "json.fail.invalid.schema=true";

    [Theory]
    [InlineData("BASE64", "\"price\":\"+y4=\"")]
    [InlineData("NUMERIC", "\"price\":-12.34")]
    public async Task Every_Connect_type_is_valid_for_its_schema_and_survives_a_round_trip(string format, string price)
    {
        var bytes = await WriteAsync(AllTypes(), $"decimal.format={format}", Validates);
        Assert.Contains(price, Encoding.UTF8.GetString(bytes));
        AssertSameFields(AllTypes(), await ReadRowAsync(bytes, Validates));
    }

    [Fact]
    public async Task The_registered_schema_has_Confluents_annotations()
    {
        const string Expected = """
            {"type":"object","title":"r","additionalProperties":false,"properties":{
              "id":{"type":"integer","connect.index":0,"connect.type":"int32"},
              "name":{"connect.index":1,"oneOf":[{"type":"null"},{"type":"string"}]}}}
            """;
        await WriteAsync(Row("r", ("id", Schema.Int32, 1), ("name", Schema.OptionalString, null)), "object.additional.properties=false");
        Assert.Equal(JsonNode.Parse(Expected), JsonNode.Parse((await Client.GetLatestAsync("t-value")).Schema.Text), JsonNode.DeepEquals);
    }

    [Theory]
    [InlineData("{'type':['integer','null']}", "1.0", "1")]
    [InlineData("{'enum':['a','b']}", "'b'", "b")]
    [InlineData("{'type':'integer','default':'invalid'}", "3", "3")]
    [InlineData("{'type':['integer','string']}", "'x'", "Struct{1=x}")]
    [InlineData("{'anyOf':[{'type':'integer'},{'type':'number'}]}", "1.5", "Struct{1=1.5}")]
    [InlineData("{'oneOf':[{'properties':{'k':{'const':'a'}}},{'properties':{'k':{'const':'b'}}}]}", "{'k':'b'}", "Struct{1=Struct{k=b}}")]
    [InlineData("{'allOf':[{'$ref':'#/definitions/d'},{'properties':{'b':{'type':'boolean'}}}]}", "{'a':1,'b':true}", "Struct{a=1,b=true}")]
    [InlineData("{'properties':{'k':{'type':'string'}},'oneOf':[{'$ref':'#/definitions/d'},{'required':['z']}]}", "{'k':'x','a':1}", "Struct{k=x,a=1}")]
    [InlineData("{'type':'object','additionalProperties':{'type':'integer'}}", "{'a':1}", "{a=1}")]
    [InlineData("{'type':'object'}", "{'a':[1]}", "{\"a\":[1]}")]
    [InlineData("{'$ref':'#'}", "{'v':{}}", "{\"v\":{}}")]
    [InlineData(
        "{'allOf':[{'$ref':'#/definitions/d'}],'properties':{'c':{'allOf':[{'$ref':'#/definitions/d'}]}}}",
        "{'a':1,'c':{'a':2}}",
        "Struct{c=Struct{a=2},a=1}"
    )]
    [InlineData("{'type':['number','integer']}", "9007199254740993", "Struct{1=9007199254740993}")]
    [InlineData("{'oneOf':[{'items':{'type':'number'}},{'items':{'type':'integer'}}]}", "[9007199254740993]", "Struct{1=[9007199254740993]}")]
    [InlineData("{'type':'number'}", "0.10000000000000001", "0.1")]
    [InlineData(
        "{'oneOf':[{'properties':{'n':{'type':'integer','maximum':0},'fee':{'type':'integer','default':5}}},{'properties':{'n':{'type':'integer'}}}]}",
        "{'n':1}",
        "Struct{1=Struct{n=1}}"
    )]
    [InlineData(
        "{'oneOf':[{'properties':{'m':{'items':{'type':'integer'}}},'additionalProperties':false},{'properties':{'m':{},'e':{'type':'string'}}}]}",
        "{'m':[1,2],'e':'x'}",
        "Struct{1=Struct{m=[1,2],e=x}}"
    )]
    [InlineData("true", "[1]", "[1]")]
    public async Task A_handwritten_schema_is_read(string property, string value, string expected)
    {
        var schema = "{'definitions':{'d':{'properties':{'a':{'type':'integer'}}}},'properties':{'v':" + property + "}}";
        var row = await ReadRowAsync(await FrameAsync(schema, Utf8($"{{'v':{value}}}")));
        Assert.Equal($"Struct{{v={expected}}}", $"{row}".Replace("io.confluent.connect.json.OneOf.field.", "", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("'if':true,'then':B")]
    [InlineData("'allOf':[{'if':false,'else':{'if':true,'then':B}}]")]
    [InlineData("'dependencies':{'b':['a'],'a':{'oneOf':[B]}}")]
    [InlineData("'dependentSchemas':{'a':B}")]
    [InlineData("'anyOf':[{'oneOf':[B]}]")]
    public async Task A_conditional_property_is_retained(string keywords)
    {
        var schema = "{'properties':{'a':{'type':'integer'}}," + keywords.Replace("B", "{'properties':{'b':{'type':'string'}}}") + "}";
        Assert.Equal("Struct{a=1,b=x}", $"{await ReadRowAsync(await FrameAsync(schema, Utf8("{'a':1,'b':'x'}")))}");
    }

    [Theory]
    [InlineData(false, "{'s':null}", "new")]
    [InlineData(true, "{'s':null}", null)]
    [InlineData(true, "{}", "new")]
    public async Task Ignoring_defaults_preserves_only_an_explicit_null(bool ignores, string json, string? expected)
    {
        var bytes = await FrameAsync("{'properties':{'s':{'type':['string','null'],'default':'new'}}}", Utf8(json));
        Assert.Equal(expected, (await ReadRowAsync(bytes, $"ignore.default.for.nullables={ignores}")).Get("s"));
    }

    [Fact]
    public async Task Unions_and_enums_are_written_back()
    {
        var bytes = await FrameAsync("{'properties':{'u':{'type':['null','integer','string']},'e':{'enum':['a','b']}}}", Utf8("{'u':'x','e':'b'}"));
        var written = await WriteAsync(await ReadRowAsync(bytes), Validates);
        Assert.Equal(bytes[5..], written[5..]);
        AssertSameFields(await ReadRowAsync(bytes), await ReadRowAsync(written));
    }

    [Fact]
    public async Task A_missing_property_requires_use_optional_for_nonrequired()
    {
        var bytes = await FrameAsync("{'properties':{'a':{'type':'integer'},'b':{'type':'string'}},'required':['a']}", Utf8("{'a':1}"));
        Assert.Contains("use.optional.for.nonrequired", (await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes))).Message);
        Assert.Equal([false, true], (await ReadRowAsync(bytes, "use.optional.for.nonrequired=true")).Schema.Fields.Select(field => field.Schema.IsOptional));
    }

    [Theory]
    [InlineData("{'n':128}")]
    [InlineData("{'n':1.5}")]
    [InlineData("{'n':1e-40}")]
    [InlineData("{'n':1,'n':2}")]
    [InlineData("{'n':null}")]
    [InlineData("{'n':")]
    [InlineData("[]")]
    public async Task A_value_that_does_not_fit_is_a_data_error(string json)
    {
        var bytes = await FrameAsync("{'properties':{'n':{'type':'integer','connect.type':'int8'}}}", Utf8(json));
        await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes));
    }

    [Fact]
    public async Task Constraints_are_checked_only_on_request()
    {
        var bytes = await FrameAsync("{'type':'integer','minimum':5}", Utf8("1"));
        Assert.Equal(1L, (await ReadAsync(bytes)).Value);
        await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes, Validates));
    }

    [Fact]
    public async Task A_schemaless_value_survives_a_round_trip()
    {
        var value = new Dictionary<object, object?>
        {
            ["a"] = new List<object?> { 1L, "x", null },
        };
        Assert.Equal(value, (await ReadAsync(await WriteAsync(new SchemaAndValue(null, value)))).Value, ConnectValueComparer.Instance);
    }

    [Fact]
    public async Task An_exponential_schema_is_rejected()
    {
        var doubling = Enumerable.Range(1, 30).Select(n => $"'d{n}':" + "{'properties':{'a':R,'b':R}}".Replace("R", $"{{'$ref':'#/definitions/d{n - 1}'}}"));
        var bytes = await FrameAsync("{'$ref':'#/definitions/d30','definitions':{'d0':{}," + string.Join(',', doubling) + "}}", Utf8("{}"));
        Assert.Contains("expanded", (await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes))).Message);
    }

    [Theory]
    [InlineData("{'properties':{'d':A},'if':true,'then':{'properties':{'d':B}}}", "{'d':V}")]
    [InlineData("{'properties':{'d':A},'oneOf':[{'properties':{'d':{'if':true,'then':B}}},false]}", "{'d':V}")]
    [InlineData("{'properties':{'d':{'items':A,'default':[]}},'if':true,'then':{'properties':{'d':{'items':B}}}}", "{'d':[V]}")]
    [InlineData("{'properties':{'k':{}},'anyOf':[{'properties':{'d':A}},{'properties':{'d':B}}]}", "{'d':V}")]
    [InlineData("{'anyOf':[A,B,{'type':'string'},{'type':'null'}]}", "V")]
    [InlineData("{'anyOf':[{'properties':{'d':{'items':A}}},{'properties':{'d':{'items':B}}}]}", "{'d':[V]}")]
    [InlineData("{'allOf':[{'oneOf':[A]},{'oneOf':[B]}]}", "V")]
    [InlineData("{'oneOf':[A,{'type':'string'}],'if':true,'then':B}", "V")]
    public async Task The_properties_of_overlapping_subschemas_are_merged(string schema, string json)
    {
        schema = schema.Replace("A", "{'properties':{'a':{'type':'integer'}}}").Replace("B", "{'properties':{'b':{'type':'string'}}}");
        Assert.Contains("Struct{a=1,b=x}", $"{await ReadRowAsync(await FrameAsync(schema, Utf8(json.Replace("V", "{'a':1,'b':'x'}"))))}");
    }

    [Theory]
    [InlineData("{'properties':{'k':{}},'if':false,'then':F}", false)]
    [InlineData("{'properties':{'k':{}},'if':false,'then':F}", true)]
    [InlineData("{'anyOf':[{'properties':{'k':{}}},F]}", true)]
    public async Task A_conditional_default_is_not_applied(string schema, bool ignores)
    {
        var bytes = await FrameAsync(schema.Replace("F", "{'properties':{'fee':{'type':['integer','null'],'default':5}}}"), Utf8("{'k':1}"));
        Assert.Null((await ReadRowAsync(bytes, $"ignore.default.for.nullables={ignores}")).Get("fee"));
    }

    [Theory]
    [InlineData("D2", SchemaType.Bytes, "12.50")]
    [InlineData("{'oneOf':[{'type':'null'},D6]}", SchemaType.Bytes, "12.500000")]
    [InlineData("{'items':D2}", SchemaType.Array, "[12.50]")]
    [InlineData("{'type':'object','additionalProperties':D2}", SchemaType.Map, "{k=12.50}")]
    public async Task A_decimal_is_written_with_the_registered_scale(string property, SchemaType container, string expected)
    {
        var (schema, number) = (LogicalTypes.DecimalBuilder(4).Build(), BigDecimal.Parse("12.5000"));
        var registered = WithDecimals(property);
        var written = container switch
        {
            SchemaType.Array => WriteAsAsync(registered, SchemaBuilder.Array(schema).Build(), new List<object?> { number }),
            SchemaType.Map => WriteAsAsync(registered, SchemaBuilder.Map(Schema.String, schema).Build(), new Dictionary<object, object?> { ["k"] = number }),
            _ => WriteAsAsync(registered, schema, number),
        };
        Assert.Equal($"Struct{{v={expected}}}", $"{await ReadRowAsync(await written)}");
    }

    [Theory]
    [InlineData("D0")]
    [InlineData("{'oneOf':[D2,D6]}")]
    [InlineData("{'type':'string'}")]
    public Task A_decimal_that_would_be_misread_is_rejected(string property) =>
        Assert.ThrowsAsync<DataException>(() => WriteAsAsync(WithDecimals(property), LogicalTypes.DecimalBuilder(1).Build(), BigDecimal.Parse("12.5")));

    [Fact]
    public async Task A_value_is_not_written_as_another_logical_type()
    {
        const string Timestamp = "{'properties':{'v':{'type':'integer','title':'" + LogicalTypes.Timestamp + "'}}}";
        var error = await Assert.ThrowsAsync<DataException>(() => WriteAsAsync(Timestamp, LogicalTypes.DateSchema, DateTime.UnixEpoch));
        Assert.Contains("cannot be written as", error.Message);
    }

    [Theory]
    [InlineData("{'items':A,'default':[V]}", "{'items':B}", "[Struct{a=1,b=x}]")]
    [InlineData("{'type':'object','additionalProperties':A,'default':{'k':V}}", "{'additionalProperties':B}", "{k=Struct{a=1,b=x}}")]
    [InlineData("{'allOf':[A],'default':V}", "B", "Struct{a=1,b=x}")]
    [InlineData("{'type':['integer','string'],'default':3}", "{}", "Struct{io.confluent.connect.json.OneOf.field.0=3}")]
    [InlineData("{'default':[1]}", "{}", "[1]")]
    public async Task A_missing_property_takes_its_default(string property, string conditional, string expected)
    {
        var schema = ("{'properties':{'d':" + property + "},'if':true,'then':{'properties':{'d':" + conditional + "}}}").Replace("V", "{'a':1,'b':'x'}");
        schema = schema.Replace("A", "{'properties':{'a':{'type':'integer'}}}").Replace("B", "{'properties':{'b':{'type':'string'}}}");
        Assert.Equal($"Struct{{d={expected}}}", $"{await ReadRowAsync(await FrameAsync(schema, Utf8("{}")))}");
    }

    [Theory]
    [InlineData("{'properties':{'a':{}}}", "{'a':1,'b':2}", "ignore.undeclared.fields=true")]
    [InlineData("{'oneOf':[{'type':'string'},{'properties':{'a':{}}}]}", "{'a':1,'b':2}", "ignore.undeclared.fields=true")]
    [InlineData("{'type':'number'}", "9007199254740993", "allow.number.rounding=true")]
    [InlineData("{}", "{'a':[18446744073709551615]}", "allow.number.rounding=true")]
    public async Task A_lossy_read_requires_a_setting(string schema, string json, string setting)
    {
        var bytes = await FrameAsync(schema, Utf8(json));
        Assert.Contains(setting, (await Assert.ThrowsAsync<DataException>(() => ReadAsync(bytes))).Message);
        Assert.NotNull((await ReadAsync(bytes, setting)).Value);
    }

    [Fact]
    public async Task A_string_that_would_be_read_as_bytes_is_rejected()
    {
        var written = WriteAsAsync("{'properties':{'v':{'oneOf':[{'type':'string','connect.type':'bytes'},{'type':'string'}]}}}", Schema.String, "abcd");
        Assert.Contains("same JSON notation", (await Assert.ThrowsAsync<DataException>(() => written)).Message);
    }

    // Expands D2 to a decimal with scale 2, and so on.
    private static string WithDecimals(string property)
    {
        const string Prefix = "{'type':'string','title':'" + LogicalTypes.Decimal + "','connect.type':'bytes','connect.parameters':{'scale':'";
        return "{'properties':{'v':" + "026".Aggregate(property, (text, scale) => text.Replace($"D{scale}", Prefix + scale + "'}}")) + "}}";
    }

    private static byte[] Utf8(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));
}
