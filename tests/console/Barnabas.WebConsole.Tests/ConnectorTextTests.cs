using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class ConnectorTextTests
{
    [Theory]
    [InlineData("query", "a=b \\ \"한글\" 😀", true)]
    [InlineData("empty", "", true)]
    [InlineData("schema", "{\r\n}", false)]
    [InlineData("separator", ", ", false)]
    [InlineData("unset", null, false)]
    [InlineData("a=b", "c", false)]
    [InlineData("#comment", "c", false)]
    public void Properties_survive_both_editors(string key, string? value, bool fitsLine)
    {
        var config = new Dictionary<string, string?> { [key] = value };
        Assert.Equal(config, ConnectorText.ParseJson(ConnectorText.ToJson(config), isKorean: false));
        Assert.Equal(fitsLine, ConnectorText.FitsLine(key, value));
        if (fitsLine)
            Assert.Equal(config, ConnectorText.ParseLines($"{key}={value}", isKorean: false));
    }

    [Theory]
    [InlineData("""{"name": "a", "id": 9007199254740993, "on": true,}""")]
    [InlineData("""{"name": "a", "config": {"name": "a", "id": 9007199254740993, "on": "true"}, "tasks": [], "type": "sink"}""")]
    public void Both_REST_formats_are_accepted(string json) =>
        Assert.Equal(["name=a", "id=9007199254740993", "on=true"], ConnectorText.ParseJson(json, isKorean: false).Select(pair => $"{pair.Key}={pair.Value}"));

    [Theory]
    [InlineData("[]", "JSON object")]
    [InlineData("{\n\"a\" 1}", "line: 2")]
    [InlineData("""{"topics": ["a"]}""", "topics")]
    [InlineData("""{"a": "\ud800"}""", "Unicode")]
    [InlineData("""{"name": "a", "config": {"name": "b"}}""", "two different values: name")]
    [InlineData("""{"config": {}, "initial_state": "STOPPED"}""", "initial_state")]
    public void Invalid_JSON_is_rejected_with_the_cause(string json, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => ConnectorText.ParseJson(json, isKorean: false)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_multi_line_value_among_the_lines_is_rejected() =>
        Assert.Throws<FormatException>(() => ConnectorText.ParseLines("schema={\n}", isKorean: false));
}
