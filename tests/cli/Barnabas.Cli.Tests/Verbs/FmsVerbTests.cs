using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Clients.Fms;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class FmsVerbTests
{
    public static TheoryData<string> Commands() => new(FmsVerb.Names);

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Every_command_prints_its_usage(string command)
    {
        var run = await VerbRun.RunAsync("fms", command, "--help");
        Assert.StartsWith($"usage: barnabas fms {command} ", run.Out + run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Every_command_rejects_unknown_arguments_with_a_one_line_error(string command)
    {
        foreach (var invalidArgument in (string[])["--no-such-flag", "word"])
        {
            var run = await VerbRun.RunAsync("fms", command, invalidArgument);
            Assert.Equal((1, 1), (run.Status, run.Error.Count(letter => letter == '\n')));
            Assert.Contains(invalidArgument.TrimStart('-'), run.Error, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("barnabas fms: unknown command nope; see barnabas fms --help", "fms", "nope")]
    [InlineData("barnabas demo: unknown demo nope; the only demo is fms", "demo", "nope")]
    [InlineData("Invalid value for --window: it must be from 1 to 10000.", "fms", "analyser", "--window", "0")]
    [InlineData("Invalid value for --sensor-threshold: hot is not a number", "fms", "analyser", "--sensor-threshold", "hot")]
    [InlineData("Invalid value for --fault: fire; it must be failing=DEVICE, slow=MS, errors or down", "fms", "simulator", "--fault", "fire")]
    [InlineData("Invalid value for --sensors: /no/such/folder (No such directory)", "fms", "simulator", "--sensors", "/no/such/folder")]
    [InlineData("Missing required argument \"[keyword]\"", "fms", "filter", "--output", "x")]
    [InlineData("--input and --output are the same topic: records would loop indefinitely", "fms", "filter", "--keyword", "x", "--input", "a", "--output", "a")]
    [InlineData("Invalid value for --database: it must begin with jdbc:postgresql: or jdbc:sqlite:", "demo", "fms", "--database", "mysql")]
    [InlineData("--s3-region requires --s3", "demo", "fms", "--s3-region", "eu-west-1")]
    [InlineData("--hdfs-http-port requires --hdfs", "demo", "fms", "--hdfs-http-port", "9870")]
    [InlineData("Invalid value for --parquet: it must not be empty", "demo", "fms", "--parquet", "")]
    [InlineData("Invalid value for --parquet: expected a local directory; for a URL, use --hdfs or --s3", "demo", "fms", "--parquet", "s3://lake")]
    [InlineData("Invalid value for --s3: expected s3://BUCKET/PREFIX, without credentials or a port", "demo", "fms", "--s3", "s3://key:secret@lake")]
    public async Task Invalid_arguments_give_a_one_line_error(string expected, params string[] arguments)
    {
        var run = await VerbRun.RunAsync(arguments);
        Assert.Equal((1, expected + "\n"), (run.Status, run.Error));
    }

    [Theory]
    [InlineData("analyser", "fms", "an")]
    [InlineData("--window", "fms", "analyser", "--win")]
    [InlineData("fms", "demo", "")]
    [InlineData("--for", "demo", "fms", "--fo")]
    public async Task Shell_completion_offers_FMS_commands_and_options(string expected, params string[] words) =>
        Assert.Equal(expected, (await VerbRun.RunAsync(["completion", "words", .. words])).Out.Split('\n')[0]);
}
