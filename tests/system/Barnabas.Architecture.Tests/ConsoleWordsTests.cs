using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests;

public sealed partial class ConsoleWordsTests
{
    [Fact]
    public void Every_web_console_string_has_a_Korean_translation()
    {
        var source = Path.Combine(Repository.Root, "src", "console");
        var korean = KoreanWord()
            .Matches(string.Concat(Directory.GetFiles(Path.Combine(source, "Barnabas.WebConsole", "Contracts"), "Korean*.cs").Select(File.ReadAllText)))
            .Select(match => match.Groups[1].Value)
            .ToHashSet();
        var files = Directory
            .EnumerateFiles(Path.Combine(source, "Barnabas.WebConsole.Pages"), "*.razor", SearchOption.AllDirectories)
            .Append(Path.Combine(source, "Barnabas.WebConsole", "Pages", "PrerenderedPage.cs"));
        var used = files.SelectMany(file => Used().Matches(File.ReadAllText(file))).Select(match => match.Groups[1].Value).Distinct().ToList();
        Assert.True(used.Count > 150, $"only {used.Count} words were found");
        Assert.Empty(used.Except(korean));
    }

    [GeneratedRegex("""\bOf\(\s*"((?:[^"\\]|\\.)+)"\s*\)""")]
    private static partial Regex Used();

    [GeneratedRegex("""^\s+\["((?:[^"\\]|\\.)+)"\] =\s""", RegexOptions.Multiline)]
    private static partial Regex KoreanWord();
}
