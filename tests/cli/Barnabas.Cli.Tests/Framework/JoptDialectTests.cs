using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Tests.Framework;

public sealed class JoptDialectTests
{
    private readonly ArgumentParser _parser = new("Test.");
    private readonly Argument _topic;
    private readonly Argument _list;
    private readonly Argument _state;

    public JoptDialectTests()
    {
        _topic = _parser.Value("--topic", "A topic.");
        _list = _parser.Flag("--list", "List.");
        _state = _parser.OptionalValue("--state", "A state.");
    }

    [Fact]
    public void A_value_can_be_a_separate_argument_or_follow_an_equals_sign()
    {
        Assert.Equal("a", _parser.Parse(["--topic", "a"]).ValueOf(_topic));
        Assert.Equal("a=b", _parser.Parse(["--topic=a=b"]).ValueOf(_topic));
        Assert.Equal("a", _parser.Parse(["-topic", "a"]).ValueOf(_topic));
    }

    [Fact]
    public void A_required_value_may_look_like_an_option() => Assert.Equal("--list", _parser.Parse(["--topic", "--list"]).ValueOf(_topic));

    [Fact]
    public void An_optional_value_may_be_left_out()
    {
        var options = _parser.Parse(["--state", "--list"]);
        Assert.True(options.Has(_state) && options.Has(_list));
        Assert.False(options.HasArgument(_state));
        Assert.Equal("empty", _parser.Parse(["--state", "empty"]).ValueOf(_state));
    }

    [Fact]
    public void Repeated_options_accumulate_and_ValueOf_rejects_multiple_values()
    {
        var options = _parser.Parse(["--topic", "a", "--topic", "b"]);
        Assert.Equal(["a", "b"], options.ValuesOf(_topic));
        Assert.Equal(
            "Found multiple arguments for option topic, but you asked for only one",
            Assert.Throws<OptionException>(() => options.ValueOf(_topic)).Message
        );
    }

    [Theory]
    [InlineData("--no-such", "no-such is not a recognized option")]
    [InlineData("--top", "top is not a recognized option")]
    [InlineData("--topic", "Option topic requires an argument")]
    public void Parse_rejects_invalid_options_with_joptsimple_messages(string argument, string text) =>
        Assert.Equal(text, Assert.Throws<OptionException>(() => _parser.Parse([argument])).Message);

    [Fact]
    public void Two_dashes_end_the_options() =>
        Assert.Equal("Found non argument parameters: --list", Assert.Throws<OptionException>(() => _parser.Parse(["--", "--list"])).Message);

    [Theory]
    [InlineData("Found non argument parameters: orders, payments", "--list", "orders", "payments")]
    [InlineData("Found non argument parameters: \u2013topic, a (\u2013topic begins with an en-dash; options begin with --)", "--list", "\u2013topic", "a")]
    [InlineData("Found non argument parameters: \u2014topic (\u2014topic begins with an em-dash; options begin with --)", "\u2014topic")]
    [InlineData(
        "Found non argument parameters: b\u201d (b\u201d contains a typographic quote, which shells do not treat as a quote)",
        "--topic",
        "\u201ca",
        "b\u201d"
    )]
    [InlineData("topic\u00a0a is not a recognized option (topic\u00a0a contains a no-break space)", "--topic\u00a0a")]
    public void Parse_rejects_stray_arguments_and_reports_lookalike_characters(string text, params string[] arguments) =>
        Assert.Equal(text, Assert.Throws<OptionException>(() => _parser.Parse(arguments)).Message);

    [Fact]
    public void Conflicting_and_missing_options_are_rejected_with_Kafka_messages()
    {
        var options = _parser.Parse(["--list", "--topic", "a"]);
        Assert.Equal("Option \"[topic]\" can't be used with option \"[list]\"", Assert.Throws<OptionException>(() => options.Forbid(_topic, _list)).Message);
        Assert.Equal("Missing required argument \"[state]\"", Assert.Throws<OptionException>(() => options.Require(_state)).Message);
    }
}
