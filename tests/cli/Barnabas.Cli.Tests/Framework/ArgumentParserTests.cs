using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Tests.Framework;

public sealed class ArgumentParserTests
{
    private readonly ArgumentParser _parser = new("tool", "A tool.");
    private readonly ArgumentParser _format;
    private readonly Argument _config;
    private readonly Argument _feature;
    private readonly Argument _standalone;

    public ArgumentParserTests()
    {
        _format = _parser.Command("format", "Formats.");
        _config = _format.Value("--config/-c", "A file.", required: true);
        _feature = _format.Repeated("--feature/-f", "A feature.");
        _standalone = _format.Flag("--standalone/-s", "Alone.");
        _format.OneOf(false, _standalone, _format.Flag("--none/-N", "None."));
        _parser.Command("info", "Informs.");
    }

    [Fact]
    public void Parse_reads_subcommand_options()
    {
        var call = _parser.Parse(["format", "-c", "x", "--feature", "a=1", "-fb=2", "-s"]);
        Assert.Same(_format, call.Command);
        Assert.Equal("x", call.ValueOf(_config));
        Assert.Equal(["a=1", "b=2"], call.ValuesOf(_feature));
        Assert.True(call.Has(_standalone));
    }

    [Fact]
    public void A_unique_prefix_selects_a_subcommand_or_an_option() => Assert.Equal("x", _parser.Parse(["form", "--conf", "x"]).ValueOf(_config));

    [Theory]
    [InlineData("formet", "Did you mean format?")]
    [InlineData("format --standlaone", "Did you mean --standalone?")]
    public void A_misspelling_gets_a_suggestion(string line, string hint) =>
        Assert.Equal(hint, Assert.Throws<ArgumentError>(() => _parser.Parse(line.Split(' '))).Hint);

    [Theory]
    [InlineData("", "tool: error: too few arguments")]
    [InlineData("frmt", "tool: error: invalid choice: 'frmt' (choose from 'format', 'info')")]
    [InlineData("--no-such-flag", "tool: error: unrecognized arguments: '--no-such-flag'")]
    [InlineData("format", "tool: error: argument --config/-c is required")]
    [InlineData("format -c x --standalone=false", "tool: error: argument --standalone/-s: ignored explicit argument 'false'")]
    [InlineData("format -c", "tool: error: argument --config/-c: expected one argument")]
    [InlineData("format -c x -s -N", "tool: error: argument --none/-N: not allowed with argument --standalone/-s")]
    public void Parse_rejects_invalid_arguments_with_argparse4j_messages(string line, string text) =>
        Assert.EndsWith(
            text + "\n",
            Assert.Throws<ArgumentError>(() => _parser.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries))).Message,
            StringComparison.Ordinal
        );
}
