using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Registry;

/// <summary>Compares two texts by their longest common subsequence of lines.</summary>
internal static class LineDiff
{
    // A larger changed region is reported as replaced.
    private const long MaxCells = 4_000_000;

    public static List<DiffLine> Compare(string before, string after)
    {
        var (old, current) = (Split(before), Split(after));
        var prefix = old.AsSpan().CommonPrefixLength(current);
        var suffix = 0;
        while (prefix + suffix < Math.Min(old.Length, current.Length) && old[^(suffix + 1)] == current[^(suffix + 1)])
            suffix++;
        return [.. Mark(' ', old[..prefix]), .. Align(old[prefix..^suffix], current[prefix..^suffix]), .. Mark(' ', old[^suffix..])];
    }

    private static string[] Split(string text) => text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');

    private static IEnumerable<DiffLine> Mark(char sign, string[] lines) => lines.Select(line => new DiffLine(sign, line));

    private static List<DiffLine> Align(string[] old, string[] current)
    {
        var width = current.Length + 1;
        if ((old.Length + 1L) * width > MaxCells)
            return [.. Mark('-', old), .. Mark('+', current)];
        var common = new int[(old.Length + 1) * width];
        for (var row = old.Length - 1; row >= 0; row--)
        {
            for (var column = current.Length - 1; column >= 0; column--)
            {
                var cell = row * width + column;
                common[cell] = old[row] == current[column] ? common[cell + width + 1] + 1 : Math.Max(common[cell + width], common[cell + 1]);
            }
        }
        var lines = new List<DiffLine>();
        var (left, right) = (0, 0);
        while (left < old.Length && right < current.Length)
        {
            var cell = left * width + right;
            if (old[left] == current[right])
            {
                lines.Add(new(' ', old[left++]));
                right++;
            }
            else
            {
                lines.Add(common[cell + width] >= common[cell + 1] ? new('-', old[left++]) : new('+', current[right++]));
            }
        }
        return [.. lines, .. Mark('-', old[left..]), .. Mark('+', current[right..])];
    }
}
