using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Elasticsearch.Documents;

namespace Barnabas.Connect.Elasticsearch.Tests;

public sealed class NumberScanTests
{
    private const string Large = "1234567890123456789";

    [Theory]
    [InlineData("{}", "{'a':0}", "double")]
    [InlineData("{}", "{'a':[null,0.5]}", "double")]
    [InlineData("{}", $"{{'a':1}}|{{'a':{Large}}}", "long")]
    [InlineData("{}", $"{{'a':{Large}}}|{{'a':{Large}0}}", "keyword")]
    [InlineData("{}", "{'a':'text'}|{'a':1}", null)]
    [InlineData("{'properties':{'a':{'type':'long'}}}", "{'a':1}", null)]
    [InlineData("{'dynamic':'false'}", "{'a':1}", null)]
    [InlineData("{'dynamic_templates':[{'t':{'match':'a*'}}]}", "{'a':1}", null)]
    [InlineData("{'dynamic_templates':[{'t':{'match_mapping_type':'string'}}]}", "{'a':1}", "double")]
    public void A_new_field_gets_a_type_that_holds_its_values_unless_the_mapping_has_rules(string mapping, string documents, string? type) =>
        Assert.Equal(type, (string?)Infer(mapping, documents)?["properties"]!["a"]!["type"]);

    [Fact]
    public void A_dotted_name_is_a_nested_field() =>
        Assert.Equal("double", (string?)Infer("{'properties':{'a':{}}}", "{'a.b':1}")!["properties"]!["a"]!["properties"]!["b"]!["type"]);

    [Fact]
    public void A_vector_is_left_to_the_server() => Assert.Null(Infer("{}", $"{{'a':[{string.Join(',', Enumerable.Repeat("0.5", 128))}]}}"));

    [Theory]
    [InlineData("{'type':'double','meta':{'inferred_by':'barnabas'}}", Large, "o.a", null)]
    [InlineData("{'type':'double','meta':{'inferred_by':'barnabas'}}", "9007199254740992", null, null)]
    [InlineData("{'type':'double'}", Large, null, null)]
    [InlineData("{'type':'long'}", "0.75", null, "o.a")]
    [InlineData("{'type':'long'}", "2.0", null, null)]
    public void A_number_that_its_field_would_change_is_found(string field, string value, string? rounded, string? truncated)
    {
        var scan = ScanOf($"{{'properties':{{'o':{{'properties':{{'a':{field}}}}}}}}}");
        scan.Scan(Bytes($"{{'o':[{{'a':{value}}}]}}"), learns: false);
        Assert.Equal((rounded, truncated), (scan.Rounded, scan.Truncated));
    }

    private static byte[] Bytes(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));

    private static NumberScan ScanOf(string mapping) => new(MappedField.Of(JsonNode.Parse(Bytes(mapping))!.AsObject()));

    private static JsonObject? Infer(string mapping, string documents)
    {
        var scan = ScanOf(mapping);
        foreach (var document in documents.Split('|'))
            scan.Scan(Bytes(document), learns: true);
        return scan.MappingOf(scan.Unmapped);
    }
}
