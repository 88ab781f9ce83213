using System.Text.RegularExpressions;

namespace Barnabas.Testing.Tests;

/// <summary>The examples of docs/testing.md are files that are compiled and run here.</summary>
public sealed partial class PageTests
{
    [Fact]
    public void The_examples_in_the_testing_guide_match_the_compiled_files()
    {
        var root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root, "Barnabas.slnx")))
            root = Path.GetDirectoryName(root)!;
        var path = Path.Combine(root, "docs", "testing.md");
        var text = File.ReadAllText(path);
        Assert.Equal(2, Example().Count(text));
        var written = Example().Replace(text, match => $"{match.Groups["begin"].Value}{File.ReadAllText(Path.Combine(root, match.Groups["file"].Value))}```");
        if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
            File.WriteAllText(path, written);
        else
            Assert.True(written == text, "docs/testing.md's examples are out of date: run this test with BARNABAS_UPDATE=1");
    }

    [GeneratedRegex(@"(?<begin><!-- example: (?<file>\S+) -->\n```csharp\n).*?```", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Example();
}
