using System.Text.RegularExpressions;

namespace Barnabas.Connect.Tests.Kit;

/// <summary>The test examples in docs/connect-plugins.md are copies of files that run in this project.</summary>
public sealed class PluginPageTests
{
    [Fact]
    public void The_examples_match_their_files()
    {
        var root = DocumentationTests.Root();
        var page = System.IO.File.ReadAllText(Path.Combine(root, "docs", "connect-plugins.md"));
        var examples = Regex.Matches(page, @"<!-- example: (?<file>\S+) -->\n```csharp\n(?<code>.*?)```", RegexOptions.Singleline);
        Assert.Equal(2, examples.Count);
        foreach (Match example in examples)
            Assert.Equal(System.IO.File.ReadAllText(Path.Combine(root, example.Groups["file"].Value)), example.Groups["code"].Value);
    }
}
