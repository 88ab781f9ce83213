using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

public sealed class FormParserTests
{
    private static readonly FormParser Parser = new(isKorean: false);

    [Theory]
    [InlineData("1,048,576", 1048576.0)]
    [InlineData("0.5", 0.5)]
    [InlineData("0,5", null)]
    [InlineData("10MB", null)]
    public void Numbers_accept_commas_only_as_thousands_separators(string text, double? expected) => Assert.Equal(expected, FormParser.TryParseNumber(text));

    [Theory]
    [InlineData("10MB")]
    [InlineData("3.0")]
    [InlineData("1,5")]
    [InlineData("0-1")]
    [InlineData("-1")]
    [InlineData("4294967297")]
    public void Invalid_integers_are_rejected(string text) => Assert.Throws<FormatException>(() => Parser.ParseOptionalInteger("Partition", text, 0));

    [Theory]
    [InlineData(" ", null)]
    [InlineData(" +7 ", 7)]
    [InlineData("1,234", 1234)]
    public void Valid_integers_are_parsed(string text, int? expected) => Assert.Equal(expected, Parser.ParseOptionalInteger("Partition", text, 0));

    [Fact]
    public void Headers_are_trimmed_and_keep_their_order_and_duplicates() =>
        Assert.Equal([new("a", "1"), new("a", "x=y"), new("b", ""), new("c", null)], Parser.ParseHeaders("a=1\r\n a = x=y \n\nb=\nc"));

    [Theory]
    [InlineData("=")]
    [InlineData("{}")]
    [InlineData("""{"signature":"YQ=="}""")]
    [InlineData("signature: YQ==")]
    public void Headers_in_another_syntax_are_rejected(string text) => Assert.Throws<FormatException>(() => Parser.ParseHeaders(text));

    [Fact]
    public void A_header_name_may_contain_a_colon() => Assert.Equal([new("app:id", "{a: 1}")], Parser.ParseHeaders("app:id={a: 1}"));

    [Fact]
    public void Timestamps_do_not_need_seconds() =>
        Assert.Equal(Parser.ParseLocalTime("Timestamp", "2026-01-02T03:04:00"), Parser.ParseLocalTime("Timestamp", "2026-01-02T03:04"));

    [Fact]
    public void Incomplete_and_ambiguous_input_is_rejected()
    {
        Assert.Throws<FormatException>(() => Parser.ParseInteger("Offset", "", 0, 9));
        Assert.Throws<FormatException>(() => Parser.ParseLocalTime("Timestamp", ""));
        Assert.Throws<FormatException>(() => Parser.ParseHeaders("source: web"));
        Assert.Throws<FormatException>(() => Parser.ParseConfigs("cleanup.policy"));
        Assert.Throws<FormatException>(() => Parser.ParseConfigs("retention.ms=-1\nretention.ms=1"));
    }

    [Fact]
    public void Hexadecimal_groups_must_hold_whole_bytes()
    {
        Assert.Equal([1, 2, 255], RecordWriter.Serialize("0x01 02ff", RecordForm.Hex, isValue: true));
        Assert.Throws<FormatException>(() => RecordWriter.Serialize("0x1 0x2", RecordForm.Hex, isValue: true));
    }
}
