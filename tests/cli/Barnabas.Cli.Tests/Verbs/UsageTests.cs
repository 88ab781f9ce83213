using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>
/// Compares the argparse4j-based tools with golden output from Apache Kafka 4.3.1 for --help (the usage paragraph), no arguments and an unknown argument.
/// </summary>
public sealed class UsageTests
{
    private static readonly Dictionary<string, string[]> Golden = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "golden", "usage", "usages.txt"))
        .Split("=== ", StringSplitOptions.RemoveEmptyEntries)
        .Select(part => part.Split('\n', 2))
        .ToDictionary(part => part[0], part => part[1].Split(["rc ", "\n--out\n", "--err\n"], StringSplitOptions.None)[1..], StringComparer.Ordinal);

    public static TheoryData<string> Calls() => new(Golden.Keys);

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Usage_errors_and_exit_codes_match_Kafka(string call)
    {
        var run = await VerbRun.RunAsync(call.Split(' '));
        Assert.Equal(Golden[call][0], $"{run.Status}");
        KafkaUsage.AssertMatches(Golden[call][1], run.Out);
        KafkaUsage.AssertMatches(Golden[call][2], run.KafkaError);
    }
}
