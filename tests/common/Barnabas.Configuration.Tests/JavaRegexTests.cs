using Barnabas.Configuration.JavaText;

namespace Barnabas.Configuration.Tests;

public sealed class JavaRegexTests
{
    [Theory]
    [InlineData(@"t_\w+", "t_\u00E9", false)]
    [InlineData(@"\d", "\u0663", false)]
    [InlineData("[a-z-[b]]", "b", true)]
    [InlineData("[a-c&&[b-d]]", "a", false)]
    [InlineData("a++b", "aab", true)]
    [InlineData("a.*", "a\r", false)]
    [InlineData("(?s)a.*", "a\r", true)]
    [InlineData(".+", "\U0001F600", true)]
    [InlineData(".+.+", "\U0001F600", false)]
    public void A_setting_matches_as_in_Java(string pattern, string input, bool matches) =>
        Assert.Equal(matches, JavaRegex.OfSetting("key", pattern).Matches(input));

    [Theory]
    [InlineData("(?n)(a)")]
    [InlineData("(?#comment)a")]
    [InlineData(@"\p{IsGreek}")]
    [InlineData(".**")]
    public void A_construct_without_a_translation_is_rejected_with_its_key(string pattern) =>
        Assert.Contains("topics.regex", Assert.Throws<ConfigException>(() => JavaRegex.OfSetting("topics.regex", pattern)).Message);

    [Theory]
    [InlineData("\u00C4rger", "\u00E4RGER", true)]
    [InlineData("[^\u00C4]", "\u00E4", false)]
    public void Ignoring_case_includes_letters_outside_ASCII(string pattern, string input, bool matches) =>
        Assert.Equal(matches, new JavaRegex(pattern, ignoresCase: true).Matches(input));

    [Fact]
    public void Named_groups_are_numbered_in_the_order_of_their_parentheses()
    {
        var regex = new JavaRegex(@"(?<schema>\w+)\.(.*)");
        Assert.Equal("orders.shop.shop", regex.Whole.Match("shop.orders").Result(regex.TranslateReplacement("$2.$1.${schema}")));
    }
}
