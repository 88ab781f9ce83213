using System.Text.RegularExpressions;
using Barnabas.Cli.Tests.Support;
using static Barnabas.Cli.Tests.Reference.ReferencePage;

namespace Barnabas.Cli.Tests.Reference;

public sealed partial class CommandReferenceTests
{
    public static TheoryData<string> Categories() => new(VerbHelp.Groups.Select(group => group.Title));

    [Fact]
    public void Command_index_matches_the_catalog()
    {
        var links = VerbHelp
            .Groups.SelectMany(group => group.Verbs.Select(name => (name, $"[`{name}`]({PageOf(group.Title)}.md#{name})")))
            .ToDictionary(StringComparer.Ordinal);
        var page = new ReferencePage("cli");
        page.AddTable(
            ["command", "script", "description"],
            VerbCatalog
                .Entries.OrderBy(entry => entry.Name, StringComparer.Ordinal)
                .Select(entry =>
                    new[]
                    {
                        links.GetValueOrDefault(entry.Name, Code(entry.Name)),
                        entry.Script is null ? "" : Code(entry.Script + ".sh"),
                        Escape(entry.Summary),
                    }
                )
        );
        page.Verify();
    }

    [Theory]
    [MemberData(nameof(Categories))]
    public async Task Category_page_matches_the_help_output(string category)
    {
        var page = new ReferencePage(PageOf(category));
        foreach (var name in VerbHelp.Groups.Single(group => group.Title == category).Verbs)
        {
            var help = await ReadHelpAsync(name);
            page.AddBlock($"## {name}\n```text\n{help}\n```");
            var subcommands = VerbCatalog.Entries.Single(entry => entry.Name == name).Commands
                ?? Subcommand().Matches(help).Select(match => match.Groups[1].Value).ToList();
            foreach (var subcommand in subcommands)
            {
                var details = await ReadHelpAsync(name, subcommand);
                if (details != help)
                    page.AddBlock($"### {name} {subcommand}\n```text\n{details}\n```");
            }
        }
        page.Verify();
    }

    private static string PageOf(string category) => "cli/" + category.ToLowerInvariant();

    private static async Task<string> ReadHelpAsync(params string[] command)
    {
        var run = await VerbRun.RunAsync([.. command, "--help"]);
        var help = string.Join('\n', (run.Out + run.Error).Trim().Split('\n').Select(line => line.TrimEnd()));
        Assert.Matches("(?i)usage|option", help);
        return help;
    }

    // Help indents subcommands by four spaces.
    [GeneratedRegex("^(?: {4}| {2}(?=[a-z-]+: Run ))([a-z][a-zA-Z-]+)(?:  |$|: Run )", RegexOptions.Multiline)]
    private static partial Regex Subcommand();
}
