using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Tests;

public sealed class DisplayTextTests
{
    [Theory]
    [InlineData("""{"a\"": ["<b>", -1.5e+3, null]}""", false, """name "a\"" | string "<b>" | number -1.5e+3 | keyword null""")]
    [InlineData("""{"a": "trunc\""", false, """name "a" | string "trunc\""")]
    [InlineData("/* a */ int32 a1 = 1; // it's", true, "comment /* a */ | keyword int32 | number 1 | comment // it's")]
    public void Split_highlights_tokens_and_keeps_the_text(string text, bool isProtobuf, string expected)
    {
        var tokens = SyntaxTokens.Split(text, isProtobuf, 100).Where(token => token.Class is not null);
        Assert.Equal(expected, string.Join(" | ", tokens.Select(token => $"{token.Class!["token-".Length..]} {token.Text}")));
        for (var length = 0; length <= text.Length; length++)
            Assert.Equal(text[..length], string.Concat(SyntaxTokens.Split(text[..length], isProtobuf, 2).Select(token => token.Text)));
    }

    [Theory]
    [InlineData("delete", "604800000", "-1", "7 d")]
    [InlineData("delete", "5400000", "1073741824", "1 h 30 min or 1 GiB per partition")]
    [InlineData("delete", "0", "-1", "0 ms")]
    [InlineData("delete", "-1", "-1", "Unlimited")]
    [InlineData("", "1000", "-1", "Unlimited")]
    [InlineData("compact", "1000", "-1", "Compacted")]
    [InlineData("compact,delete", "1000", "-1", "Compacted, 1 s")]
    public void RetentionText_shows_only_the_limits_that_apply(string policy, string time, string bytes, string expected)
    {
        ConfigRow[] configs = [new("cleanup.policy", policy, true, null), new("retention.ms", time, true, null), new("retention.bytes", bytes, true, null)];
        Assert.Equal(expected, RetentionText.Describe(configs, isKorean: false));
    }

    [Theory]
    [InlineData("{errorType:'TYPE_MISMATCH', description:'The field 'a' changed.', additionalInfo:'path /0'}", "The field 'a' changed (path /0).")]
    [InlineData("{errorType:'MISSING', description:'The field 'a' is missing', additionalInfo:'a'}", "The field 'a' is missing.")]
    [InlineData("{errorType:\"TYPE_CHANGED\", description:\"A type at path '#/a' changed'}", "A type at path '#/a' changed.")]
    [InlineData("{oldSchemaVersion: 2}", "Compared with version 2.")]
    [InlineData("{validateFields: 'false', compatibility: 'FULL'}", "The compatibility level is FULL.")]
    [InlineData("{oldSchema: '{\"type\":\"int\"}'}", null)]
    [InlineData("reader type: int", "reader type: int")]
    public void CompatibilityText_converts_a_message_to_a_sentence(string message, string? expected) =>
        Assert.Equal(expected, CompatibilityText.Describe([message], isKorean: false).SingleOrDefault());
}
