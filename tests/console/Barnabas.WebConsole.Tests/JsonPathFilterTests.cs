using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

public sealed class JsonPathFilterTests
{
    private const string Value = """
        {"a":1,"b":2,"n":null,"no":false,"id":"9007199254740993","items":[{"q":1},{"q":"9"},{"q":3}],"bad":"\ud83d","t":"$.a = 1 .. ..",
         "s":"The quick brown fox jumps over the lazy dog again and again and again today!"}
        """;

    [Theory]
    [InlineData("($.a == 1 || $.a == 3) && $.b == 2", true)]
    [InlineData("!$.missing", true)]
    [InlineData("$.n && $.no && $", true)]
    [InlineData("length($.items) > 2", true)]
    [InlineData("$.a && $.items[?@.q > $.b]", true)]
    [InlineData("$..q && $..a", true)]
    [InlineData("$..missing", false)]
    [InlineData("$.t == '$.a = 1 .. ..'", true)]
    [InlineData("$['id'] == 9007199254740993", true)]
    [InlineData("$.id == 9007199254740992", false)]
    [InlineData("$.id != 9007199254740993", false)]
    [InlineData("$.id == '9007199254740993'", true)]
    [InlineData("$.items[?@.q > 5]", true)]
    [InlineData("$.missing < 5 || $.n < 5 || $.s < 5 || $.items < 5", false)]
    [InlineData("$.missing == 5 || $.n == 5 || $.items > 5 || search($.missing, 'a') || $.a == 1", true)]
    [InlineData("$.missing != 5", true)]
    [InlineData("search($.s, 'f.x')", true)]
    [InlineData("match($.s, 'The|x')", false)]
    [InlineData("search($.bad, 'x')", false)]
    [InlineData("match($.s, '([A-Za-z]+ ?)+')", false)]
    public void Matches_evaluates_expressions(string path, bool matches) => Assert.Equal(matches, new JsonPathFilter(path).Matches(Value));

    [Theory]
    [InlineData("$..*..*")]
    [InlineData("$..[?@..a]")]
    [InlineData("$[*,*][*,*][*,*][*,*][*,*]")]
    [InlineData("$.items[?$.items[*]]")]
    [InlineData("$[?@[?@[?@[?@[?@[?@[?@]]]]]]]")]
    public void A_path_whose_cost_multiplies_is_rejected(string path) =>
        Assert.Contains("too complex", Assert.Throws<FormatException>(() => new JsonPathFilter(path)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("match($.s, '(?=T)([A-Za-z]+ ?)+')", "too long")]
    [InlineData("search($.s, '(')", "invalid")]
    public void An_unusable_pattern_stops_the_search(string path, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => new JsonPathFilter(path).Matches(Value)).Message, StringComparison.Ordinal);
}
