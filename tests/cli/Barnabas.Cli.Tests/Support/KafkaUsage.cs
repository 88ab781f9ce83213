using System.Text.RegularExpressions;

namespace Barnabas.Cli.Tests.Support;

/// <summary>Compares output with that of a Kafka tool that uses argparse4j, regardless of the layout.</summary>
internal static partial class KafkaUsage
{
    /// <summary>Checks that an error has Kafka's words, and that a help page has all of Kafka's options.</summary>
    public static void AssertMatches(string kafka, string actual)
    {
        if (!kafka.StartsWith("usage: ", StringComparison.Ordinal))
        {
            Assert.Equal(kafka.TrimEnd('\n'), actual.TrimEnd('\n'));
            return;
        }
        Assert.StartsWith("usage: ", actual, StringComparison.Ordinal);
        Assert.Equal(ErrorOf(kafka), ErrorOf(actual));
        if (ErrorOf(kafka).Length == 0)
            Assert.All(Option().Matches(kafka), option => Assert.Contains(option.Value, actual, StringComparison.Ordinal));
    }

    private static string ErrorOf(string text) => string.Concat(Error().Match(text).Value.Where(letter => !char.IsWhiteSpace(letter)));

    [GeneratedRegex(@"^\S+:\s+error:(.+\n?)+", RegexOptions.Multiline)]
    private static partial Regex Error();

    [GeneratedRegex(@"--[a-z][\w.-]*\w")]
    private static partial Regex Option();
}
