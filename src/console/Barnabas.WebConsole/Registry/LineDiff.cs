using Barnabas.WebConsole.Contracts;
using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;

namespace Barnabas.WebConsole.Registry;

/// <summary>Compares two texts line by line.</summary>
internal static class LineDiff
{
    // The time can grow with the square of the length, so longer texts are reported as replaced.
    private const int MaxLines = 20_000;

    public static List<DiffLine> Compare(string before, string after)
    {
        (before, after) = (before.ReplaceLineEndings("\n").TrimEnd('\n'), after.ReplaceLineEndings("\n").TrimEnd('\n'));
        if (before.AsSpan().Count('\n') + after.AsSpan().Count('\n') > MaxLines)
            return [.. before.Split('\n').Select(line => new DiffLine('-', line)), .. after.Split('\n').Select(line => new DiffLine('+', line))];
        return InlineDiffBuilder.Diff(before, after, ignoreWhiteSpace: false).Lines.ConvertAll(line => new DiffLine(SignOf(line.Type), line.Text));
    }

    private static char SignOf(ChangeType type) =>
        type switch
        {
            ChangeType.Deleted => '-',
            ChangeType.Inserted => '+',
            _ => ' ',
        };
}
