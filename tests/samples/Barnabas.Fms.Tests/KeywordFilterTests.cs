using System.Text;
using Barnabas.Fms.Filtering;

namespace Barnabas.Fms.Tests;

public sealed class KeywordFilterTests
{
    [Theory]
    [InlineData("all is CRITICAL here", true)]
    [InlineData("CRITICAL", true)]
    [InlineData("critical", false)]
    [InlineData("CRITICA", false)]
    [InlineData("", false)]
    [InlineData("a warning", true)]
    public void A_record_that_contains_any_keyword_matches(string value, bool expected) =>
        Assert.Equal(expected, new KeywordFilter(["CRITICAL", "warn"], ignoresCase: false).Matches(Encoding.UTF8.GetBytes(value)));

    [Theory]
    [InlineData("it is CriTical", true)]
    [InlineData("ccritical", true)]
    [InlineData("critica", false)]
    public void Matching_can_ignore_case(string value, bool expected) =>
        Assert.Equal(expected, new KeywordFilter(["CRITICAL"], ignoresCase: true).Matches(Encoding.UTF8.GetBytes(value)));

    [Fact]
    public void Ignoring_case_applies_only_to_ASCII_letters()
    {
        var filter = new KeywordFilter(["Größe[1"], ignoresCase: true);
        Assert.True(filter.Matches("die GRößE[1]"u8));
        Assert.False(filter.Matches("die GRößE{1}"u8));
        Assert.False(filter.Matches("die GRÖßE[1]"u8));
    }

    [Fact]
    public void Missing_or_empty_keywords_are_rejected()
    {
        Assert.Throws<ArgumentException>(() => new KeywordFilter([], false));
        Assert.Throws<ArgumentException>(() => new KeywordFilter(["a", ""], false));
    }
}
