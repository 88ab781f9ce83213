using System.Text;

namespace Barnabas.Cli.Framework.Arguments;

/// <summary>Formats the usage and help of a command.</summary>
internal static class ArgumentPage
{
    private const int Width = 80;
    private const int HelpColumn = 32;

    /// <summary>The usage of a parser. It names only the required options.</summary>
    public static string Usage(ArgumentParser parser)
    {
        List<string> words = ["usage:", parser.Program];
        if (parser.Parent is { } parent)
            words.AddRange([.. RequiredOptions(parent), parser.Name]);
        words.AddRange([.. RequiredOptions(parser), "[OPTION...]"]);
        words.AddRange(Positionals(parser).Select(argument => argument.Metavar ?? $"[{argument.Name}...]"));
        if (parser.Commands.Count > 0)
            words.Add($"{{{string.Join(',', parser.Commands.Select(command => command.Name))}}} ...");
        return string.Join("\n       ", Wrap(words, Width - "usage: ".Length)) + "\n";
    }

    /// <summary>The whole help of a parser.</summary>
    public static string Help(ArgumentParser parser)
    {
        var options = parser.Arguments.Except(Positionals(parser)).OrderBy(option => option.Kind is ArgumentKind.Help or ArgumentKind.Version);
        string[] parts =
        [
            parser.Program.Length > 0 ? Usage(parser) : "",
            string.Concat(parser.Description.Split('\n').SelectMany(paragraph => Wrap(paragraph.Split(' '), Width)).Select(line => line + "\n")),
            Section("commands", parser.Commands.Select(command => Row("    " + command.Name, command.Summary))),
            Section("arguments", Positionals(parser).Select(argument => Row("  " + argument.Name, argument.Help))),
            Section("options", options.Select(option => Row($"  {string.Join(", ", option.Names)}{Placeholder(option)}", HelpOf(option)))),
        ];
        return string.Join('\n', parts.Where(part => !string.IsNullOrWhiteSpace(part)));
    }

    /// <summary>Formats a title and a text that is wrapped in the column beside it.</summary>
    public static string Row(string title, string text, int column = HelpColumn)
    {
        var lineBreak = "\n" + new string(' ', column);
        return (title.Length + 2 <= column ? title.PadRight(column) : title + lineBreak) + string.Join(lineBreak, Wrap(text.Split(' '), Width - column)) + "\n";
    }

    private static string Section(string title, IEnumerable<string> rows) => string.Concat(rows) is { Length: > 0 } text ? $"{title}:\n{text}" : "";

    private static IEnumerable<Argument> Positionals(ArgumentParser parser) => parser.Arguments.Where(argument => argument.Kind == ArgumentKind.Positional);

    private static IEnumerable<string> RequiredOptions(ArgumentParser parser) =>
        [
            .. parser.Arguments.Where(option => option.IsRequired).Select(Syntax),
            .. parser.Groups.Where(group => group.IsRequired).Select(group => $"({string.Join(" | ", group.Arguments.Select(Syntax))})"),
        ];

    private static string Syntax(Argument option) => option.Names[0] + Placeholder(option);

    private static string Placeholder(Argument option)
    {
        var word = option.Metavar ?? option.Name.Replace('-', '_').ToUpperInvariant();
        return option.Kind switch
        {
            ArgumentKind.OptionalValue => $" [{word}]",
            ArgumentKind.Many => $" {word}...",
            _ => option.IsSwitch ? "" : " " + word,
        };
    }

    private static string HelpOf(Argument option) => option.Default is { Length: > 0 } value ? $"{option.Help} (default: {value})" : option.Help;

    private static IEnumerable<string> Wrap(IEnumerable<string> words, int width)
    {
        var line = new StringBuilder();
        foreach (var word in words)
        {
            if (line.Length > 0 && line.Length + 1 + word.Length > width)
            {
                yield return line.ToString().TrimEnd();
                line.Clear();
            }
            line.Append(line.Length > 0 ? " " : "").Append(word);
        }
        yield return line.ToString();
    }
}
