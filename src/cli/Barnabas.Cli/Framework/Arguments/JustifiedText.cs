using System.Text;

namespace Barnabas.Cli.Framework.Arguments;

/// <summary>Wraps text like argparse4j: breaks at spaces and after hyphens, and justifies full lines.</summary>
internal static class JustifiedText
{
    /// <summary>argparse4j's line width without terminal width detection, which Kafka's tools do not use.</summary>
    public const int PageWidth = 75;

    /// <summary>Wraps text, starting the first line at the given column and indenting the following lines.</summary>
    public static string Wrap(string text, int column = 0, string indent = "")
    {
        var all = new StringBuilder();
        var line = new StringBuilder();
        var width = column;
        foreach (var piece in Pieces(text))
        {
            width += piece.Length;
            if (width > PageWidth)
            {
                all.Append(Justify(line.ToString(), width - piece.Length)).Append('\n').Append(indent);
                line.Clear();
                width = indent.Length + piece.Length;
            }

            line.Append(piece);
        }

        return all.Append(line).ToString();
    }

    private static IEnumerable<string> Pieces(string text)
    {
        var start = 0;
        for (var at = 1; at < text.Length; at++)
        {
            var mayBreak = text[at - 1] switch
            {
                ' ' => text[at] is not (' ' or '\n'),
                '-' => char.IsLetter(text[at]),
                _ => false,
            };
            if (!mayBreak)
                continue;
            yield return text[start..at];
            start = at;
        }

        yield return text[start..];
    }

    private static string Justify(string line, int width)
    {
        var trimmed = line.Trim(' ');
        var missing = PageWidth - (width - (line.Length - trimmed.Length));
        var gaps = trimmed.Where((character, at) => character == ' ' && trimmed[at - 1] != ' ').Count();
        if (gaps == 0)
            return trimmed;
        // Distribute the remainder over the middle gaps.
        var (each, rest) = Math.DivRem(missing, gaps);
        var firstWide = (gaps - rest + 1) / 2;
        var result = new StringBuilder();
        var gap = 0;
        for (var at = 0; at < trimmed.Length; at++)
        {
            if (trimmed[at] == ' ' && trimmed[at - 1] != ' ')
            {
                result.Append(' ', each + (gap >= firstWide && gap < firstWide + rest ? 1 : 0));
                gap++;
            }

            result.Append(trimmed[at]);
        }

        return result.ToString();
    }
}
