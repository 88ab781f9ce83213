using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests;

/// <summary>Checks the links between the Markdown pages, and the pages that messages, scripts and configuration files name.</summary>
public sealed partial class DocumentationLinkTests
{
    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    [Fact]
    public void Every_link_leads_to_an_existing_file_and_heading()
    {
        var links = (from page in Pages() from link in LinksOf(page) select (Page: page, Target: link)).ToList();
        Assert.NotEmpty(links);
        Assert.Empty(from link in links where !Exists(link.Target) select $"{Relative(link.Page)}: {Relative(link.Target)}");
    }

    [Fact]
    public void Every_page_and_heading_that_a_message_or_script_names_exists()
    {
        var mentions = (from file in ShippedFiles().Concat(Pages()) from target in MentionsIn(file) select (Source: file, Target: target)).ToList();
        Assert.Contains(mentions, mention => mention.Source.EndsWith(".cs", StringComparison.Ordinal));
        Assert.Empty(from mention in mentions where !Exists(mention.Target) select $"{Relative(mention.Source)}: {Relative(mention.Target)}");
    }

    [Theory]
    [InlineData("", "README.md")]
    [InlineData("internals", "README.md")]
    [InlineData("reference", "reference/README.md")]
    [InlineData("reference/limits", "limits.md")]
    public void The_index_lists_every_page(string directory, string index)
    {
        var path = Path.GetFullPath(index, Docs);
        var listed = LinksOf(path).Select(link => link.Split('#')[0]).Append(path);
        Assert.Empty(Directory.GetFiles(Path.Combine(Docs, directory), "*.md").Except(listed));
    }

    [Fact]
    public void The_limits_page_has_at_most_50_rows()
    {
        var lines = File.ReadAllLines(Path.Combine(Docs, "limits.md"));
        var tables = lines.Count(line => line.StartsWith("|---", StringComparison.Ordinal));

        // Each table starts with a header and a separator. Further faults belong in docs/reference/limits.
        Assert.InRange(lines.Count(line => line.StartsWith('|')) - (2 * tables), 1, 50);
    }

    [Fact]
    public void Every_guarantee_names_an_existing_test()
    {
        var rows = File.ReadLines(Path.Combine(Docs, "guarantees.md")).Where(line => line.StartsWith("| ", StringComparison.Ordinal));
        var tests = rows.Select(row => row.Split('|')[^2].Trim(' ', '`')).Where(cell => cell != "test").Select(cell => cell.Split('/')).ToList();
        var projects = Directory.GetDirectories(Path.Combine(Repository.Root, "tests")).SelectMany(Directory.GetDirectories).ToList();
        Assert.NotEmpty(tests);
        Assert.All(tests, test =>
        {
            var project = projects.Single(path => Path.GetFileName(path) == $"Barnabas.{test[0]}.Tests");
            Assert.NotEmpty(Directory.GetFiles(project, $"{test[1]}.cs", SearchOption.AllDirectories));
        });
    }

    private static IEnumerable<string> Pages()
    {
        string[] directories = ["", "bench", "tools", "deploy/nuget"];
        return directories
            .Select(directory => Path.Combine(Repository.Root, directory))
            .Concat(Samples())
            .SelectMany(directory => Directory.GetFiles(directory, "*.md"))
            .Concat(Directory.GetFiles(Docs, "*.md", SearchOption.AllDirectories));
    }

    // The subdirectories of bin and of the samples can contain build output and virtual environments.
    private static IEnumerable<string> ShippedFiles()
    {
        string[] trees = ["config", "deploy", "bin/windows"];
        var scripts = trees.SelectMany(tree => Directory.GetFiles(Path.Combine(Repository.Root, tree), "*", SearchOption.AllDirectories));
        var others = Samples().Append(Path.Combine(Repository.Root, "bin")).SelectMany(directory => Directory.GetFiles(directory));
        return Repository.ProductFiles().Concat(Repository.ProductFiles("*.razor")).Concat(scripts).Concat(others);
    }

    private static string[] Samples() => Directory.GetDirectories(Path.Combine(Repository.Root, "samples"));

    // A target is an absolute path, optionally followed by '#' and an anchor.
    private static IEnumerable<string> LinksOf(string page) =>
        from Match link in Link().Matches(InlineCode().Replace(Prose(page), ""))
        let target = link.Groups["target"].Value
        where !target.Contains(':')
        select target.StartsWith('#') ? page + target : Path.GetFullPath(target, Path.GetDirectoryName(page)!);

    private static IEnumerable<string> MentionsIn(string file) =>
        from Match mention in Mention().Matches(File.ReadAllText(file))
        let heading = mention.Groups["heading"]
        select Path.Combine(Repository.Root, mention.Groups["target"].Value) + (heading.Success ? "#" + AnchorOf(heading.Value) : "");

    private static bool Exists(string target)
    {
        var parts = target.Split('#');
        return parts.Length == 1 ? Path.Exists(target) : File.Exists(parts[0]) && AnchorsOf(parts[0]).Contains(parts[1]);
    }

    // As on GitHub, a repeated heading gets the suffix -1, -2 and so on.
    private static IEnumerable<string> AnchorsOf(string page) =>
        Heading()
            .Matches(Prose(page))
            .GroupBy(heading => AnchorOf(heading.Groups["text"].Value))
            .SelectMany(same => same.Select((_, number) => number == 0 ? same.Key : $"{same.Key}-{number}"));

    private static string AnchorOf(string heading) => Punctuation().Replace(heading.ToLowerInvariant(), "").Replace(' ', '-');

    private static string Prose(string page) => CodeBlock().Replace(File.ReadAllText(page).ReplaceLineEndings("\n"), "");

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path);

    [GeneratedRegex(@"^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"`[^`\n]*`")]
    private static partial Regex InlineCode();

    [GeneratedRegex(@"\]\((?<target>[^()\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?:'(?<heading>[^'\n]+)' in )?\b(?<target>docs/[a-z/-]+\.md(?:#[a-z0-9-]+)?)")]
    private static partial Regex Mention();

    [GeneratedRegex(@"^#+ (?<text>.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
