using System.Text.RegularExpressions;

namespace Barnabas.Streams;

/// <summary>A regex that must match an entire topic name. Immutable.</summary>
internal sealed class TopicPattern
{
    private readonly Regex _whole;

    public TopicPattern(Regex pattern)
    {
        Text = pattern.ToString();
        // Inline the options so that the pattern can be embedded in a larger one. The newline ends any trailing comment.
        var isSpread = pattern.Options.HasFlag(RegexOptions.IgnorePatternWhitespace);
        Part = $"(?{(pattern.Options.HasFlag(RegexOptions.IgnoreCase) ? "i" : "")}{(isSpread ? "x" : "")}:{Text}{(isSpread ? "\n" : "")})";
        _whole = Whole([Part]);
    }

    /// <summary>The pattern as it was given.</summary>
    public string Text { get; }

    /// <summary>The pattern in a form that can be embedded in a larger regex.</summary>
    public string Part { get; }

    public bool Matches(string topic) => _whole.IsMatch(topic);

    /// <summary>Creates a regex that matches an entire name against any of the given patterns.</summary>
    public static Regex Whole(IEnumerable<string> parts) => new($"^(?:{string.Join('|', parts)})\\z", RegexOptions.CultureInvariant);
}
