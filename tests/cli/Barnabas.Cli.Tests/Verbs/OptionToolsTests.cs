using System.Text.RegularExpressions;
using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>
/// Compares the joptsimple-based tools with Apache Kafka 4.3.1 for --help, no arguments, an unknown option and (for the one tool with positional arguments) an
/// extra argument. Checks the exit code and either the first error line or the options in help. <c>=</c> marks a required value and <c>?</c> an optional one.
/// </summary>
public sealed partial class OptionToolsTests
{
    private static readonly Dictionary<string, string[]> Golden = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "golden", "usage", "options.txt"))
        .Split("=== ", StringSplitOptions.RemoveEmptyEntries)
        .Select(part => part.Split('\n'))
        .ToDictionary(part => part[0], part => part[1..3], StringComparer.Ordinal);

    // Barnabas-specific options.
    private static readonly HashSet<string> BarnabasOptions =
    [
        "--json",
        "--command-config= of kafka-replica-verification",
        "--force of kafka-configs",
        "--key= of kafka-console-consumer",
        "--since= of kafka-console-consumer",
        "--until= of kafka-console-consumer",
        "--wait of kafka-reassign-partitions",
    ];

    public static TheoryData<string> Calls() => new(Golden.Keys);

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Options_errors_and_exit_codes_match_Kafka(string call)
    {
        var arguments = call.Split(' ');
        var run = await VerbRun.RunAsync(arguments);
        var output = HelpHeader().IsMatch(run.Error)
            ? "help "
                + string.Join(
                    ' ',
                    Options(run.Error)
                        .Where(option => !BarnabasOptions.Contains(option) && !BarnabasOptions.Contains($"{option} of {arguments[0]}"))
                        .Order(StringComparer.Ordinal)
                )
            : run.Error.Split('\n')[0];
        string[] actual = [$"{run.Status}", output];
        Assert.Equal(Golden[call], actual);
    }

    private static IEnumerable<string> Options(string help) =>
        help.Split('\n')
            .Select(line => OptionLine().Match(line))
            .Where(match => match.Success)
            .Select(match =>
                match.Groups[1].Value
                + (
                    match.Groups[2].Value switch
                    {
                        "" => "",
                        "[" => "?",
                        _ => "=",
                    }
                )
            );

    [GeneratedRegex("^options:$", RegexOptions.Multiline)]
    private static partial Regex HelpHeader();

    [GeneratedRegex(@"^  (--[\w.-]+)(?:, -[\w.-]+)*(?: ([A-Z\[]))?")]
    private static partial Regex OptionLine();
}
