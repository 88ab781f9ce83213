using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Estimates the cost of a regular expression. A match timeout covers neither compilation nor loops that do not backtrack.</summary>
internal static partial class PatternCost
{
    private const int MaxLinearLength = 1000;
    private const int MaxLinearAlphabet = 100;

    /// <summary>Whether the linear-time engine can be built cheaply. Its cost grows steeply with the number of distinct characters and classes.</summary>
    public static bool FitsLinearEngine(string pattern) =>
        pattern.Length <= MaxLinearLength && pattern.Distinct().Count() + pattern.Count(c => c is '[' or '\\') <= MaxLinearAlphabet;

    /// <summary>An upper bound on the number of elements after mandatory repetitions are unrolled.</summary>
    public static double ExpandedSize(string pattern)
    {
        var tokens = Token().Matches(pattern).Select(match => match.Value).ToList();
        // Comments and unusual classes can hide parentheses from this scan, so all repetitions are then assumed to be nested.
        if (UnusualSyntax().IsMatch(pattern) || tokens.Any(token => token[0] == '[' && token.Contains("-[", StringComparison.Ordinal)))
            return Repetition().Matches(pattern).Aggregate((double)pattern.Length, (product, match) => product * CountOf(match.Value));
        var (groupStarts, size, last) = (new Stack<double>(), 0.0, 0.0);
        foreach (var token in tokens)
        {
            if (token == "(")
                groupStarts.Push(size);
            size += token is ['{', _, ..] ? last * (CountOf(token) - 1) : 1;
            if (size > int.MaxValue)
                break;
            last = token == ")" && groupStarts.TryPop(out var start) ? size - start : 1;
        }
        return size;
    }

    private static double CountOf(string repetition) => Math.Clamp(double.Parse(repetition.AsSpan(1), CultureInfo.InvariantCulture), 1, int.MaxValue);

    [GeneratedRegex(@"\\.|\[(?:\\.|[^\]\\])*\]?|\{[0-9]+|.", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex(@"\{[0-9]+")]
    private static partial Regex Repetition();

    [GeneratedRegex(@"\(\?(?:#|[a-zA-Z+-]*[xX])|\[\^?\]|\\c")]
    private static partial Regex UnusualSyntax();
}
