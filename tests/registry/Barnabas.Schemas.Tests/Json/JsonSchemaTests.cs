using System.Net;
using System.Net.Sockets;
using static Barnabas.Schemas.Tests.TestSchemas;

namespace Barnabas.Schemas.Tests.Json;

public sealed class JsonSchemaTests
{
    private const string Draft2020 = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    [Fact]
    public void Canonical_text_keeps_the_key_order_and_normalization_sorts_it()
    {
        var schema = ParseJson("{ 'title': '주문<', 'not': { 'minimum': 1.50, 'connect.index': 0 } }");
        Assert.Equal(Quoted("{'title':'주문<','not':{'minimum':1.50,'connect.index':0}}"), schema.CanonicalText);
        Assert.Equal(Quoted("{'not':{'connect.index':0,'minimum':1.50},'title':'주문<'}"), schema.NormalizedText);
        Assert.Equal("주문<", schema.RecordName);
    }

    [Theory]
    [InlineData("'string'", "must be an object or a boolean")]
    [InlineData("{'properties':{'a':{'type':'int'}}}", "at #/properties/a: 'type' must be")]
    [InlineData("{'required':'a'}", "'required' must be an array of strings")]
    [InlineData("{'pattern':'('}", "the pattern ( is invalid")]
    [InlineData("{'$ref':'#'}", "circular")]
    [InlineData("{'items':{'$ref':'#/definitions/a'}}", "cannot be resolved")]
    [InlineData("{'maximum':1e99999999999}", "too many digits")]
    [InlineData("{'pattern':'(a?){2000000000}'}", "too many repetitions")]
    [InlineData("{'pattern':'(((|a){1000}){1000}){1000}'}", "too many repetitions")]
    [InlineData("{'pattern':'(?x)(((|a) {1000}) {1000}) {1000}'}", "too many repetitions")]
    public void Invalid_schema_is_rejected_with_the_reason(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<InvalidSchemaException>(() => ParseJson(text)).Message);

    [Fact]
    public void Reference_is_not_read_from_a_URL_or_a_file()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "{}");
            foreach (var uri in new[] { $"http://{listener.LocalEndpoint}/a.json", new Uri(file).AbsoluteUri })
                Assert.Contains("never read", Assert.Throws<InvalidSchemaException>(() => ParseJson($"{{'$schema':'{uri}','$ref':'{uri}'}}")).Message);
            Assert.False(listener.Pending());
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("{'properties':{'a':{'items':{'minimum':1}}}}", "{'a':[1]}", "{'a':[1,0]}", "/a/1 is less than 1")]
    [InlineData("{'type':'integer'}", "1e400", "1e-400", "is not of type integer")]
    [InlineData("{'multipleOf':0.01}", "1e999999999", "0.001", "is not a multiple")]
    [InlineData("{'uniqueItems':true}", "[1,'1']", "[{'a':1,'b':2},{'b':2.0,'a':1}]", "duplicate")]
    [InlineData(@"{'pattern':'^[\\w-.]\\d$'}", "'-1'", "'a٣'", "does not match")]
    [InlineData("{'pattern':'^(a+)+$'}", "'a'", "'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'", "does not match")]
    [InlineData("{'pattern':'^(?=(a|aa)+$)'}", "'a'", "'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'", "takes too long")]
    [InlineData("{'pattern':'^(?!b)((a){99}-[a]{99}-(a){99})?$'}", "''", "'b'", "does not match")]
    [InlineData("{'pattern':'a++'}", "1", "'a'", "not supported")]
    [InlineData("{'items':{'allOf':[{'$ref':'#/items'}]}}", "[]", "[1]", "nested too deeply")]
    [InlineData("{" + Draft2020 + ",'unevaluatedProperties':false,'allOf':[{'properties':{'a':{}}}]}", "{'a':1}", "{'b':1}", "/b is not allowed")]
    [InlineData("{" + Draft2020 + ",'unevaluatedItems':false,'contains':{'const':1}}", "[1]", "[1,2]", "/1 is not allowed")]
    [InlineData(
        "{" + Draft2020 + ",'$dynamicAnchor':'n','maxItems':1,'$ref':'list','$defs':{'l':{'$id':'list','$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}}}}",
        "[[1]]",
        "[[1,2]]",
        "/0 has more than 1 items"
    )]
    public void Encoding_validates_the_value(string text, string valid, string invalid, string expected)
    {
        var schema = ParseJson(text);
        Assert.Equal(Quoted(valid), schema.DecodeToJson(schema.EncodeFromJson(Quoted(valid), JsonStyle.Standard, null), JsonStyle.Standard));
        Assert.Contains(expected, Assert.Throws<InvalidDataException>(() => schema.EncodeFromJson(Quoted(invalid), JsonStyle.Standard, null)).Message);
    }

    [Fact]
    public void Long_text_is_matched_only_if_the_linear_engine_is_affordable()
    {
        var text = Quoted($"'{Repeat("b", 1_000_000)}'");
        Assert.Equal(text.Length, ParseJson("{'pattern':'^((|a){1000}b)*$'}").EncodeFromJson(text, JsonStyle.Standard, null).Length);
        var manyCharacters = ParseJson($"{{'pattern':'{Join(490, i => $"{(char)('가' + i)}")}'}}");
        Assert.Contains("takes too long", Assert.Throws<InvalidDataException>(() => manyCharacters.EncodeFromJson(text, JsonStyle.Standard, null)).Message);
    }

    [Fact]
    public void Exponential_schema_takes_bounded_work()
    {
        var schema = ParseJson($"{{'$ref':'#/d/0','d':[{Join(60, i => $"{{'allOf':[{Join(2, _ => $"{{'$ref':'#/d/{i + 1}'}}")}]}}")},{{}}]}}");
        Assert.Empty(schema.CheckCanRead(schema, lenient: false));
        Assert.Contains("too many steps", Assert.Throws<InvalidDataException>(() => schema.EncodeFromJson("1", JsonStyle.Standard, null)).Message);
    }

    [Fact]
    public void Malformed_payload_is_rejected()
    {
        byte[][] payloads =
        [
            [],
            [(byte)'"', 0xFF, (byte)'"'],
            [.. "\"\\ud800\""u8],
            [.. Enumerable.Repeat((byte)'[', 100_000)],
        ];
        Assert.All(payloads, payload => Assert.Throws<InvalidDataException>(() => ParseJson("{}").DecodeToJson(payload, JsonStyle.Standard)));
    }
}
