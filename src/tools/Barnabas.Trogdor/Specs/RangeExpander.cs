using System.Text.RegularExpressions;

namespace Barnabas.Trogdor.Specs;

/// <summary>Expands the numeric ranges in topic names: <c>foo[1-3]</c> is <c>foo1</c>, <c>foo2</c> and <c>foo3</c>.</summary>
internal static partial class RangeExpander
{
    private const int MaxPatternLength = 300;

    /// <exception cref="TrogdorException">A range is reversed, or the patterns expand to more than <paramref name="limit"/> names.</exception>
    public static List<string> Expand(FieldReader spec, IEnumerable<string> patterns, int limit)
    {
        var names = new List<string>();
        foreach (var pattern in patterns)
        {
            spec.Require(pattern.Length is > 0 and <= MaxPatternLength, $"a topic name must have 1 to {MaxPatternLength} characters");
            Add(pattern, pattern);
        }

        return [.. names.Distinct()];

        void Add(string name, string pattern)
        {
            if (Range().Match(name) is not { Success: true } range)
            {
                spec.Require(names.Count < limit, $"{pattern} exceeds the limit of {limit} names");
                names.Add(name);
                return;
            }

            var isValid = int.TryParse(range.Groups[1].ValueSpan, out var first) & int.TryParse(range.Groups[2].ValueSpan, out var last);
            spec.Require(isValid && first <= last, $"{range.Value} in {pattern} is not a valid range");
            for (long number = first; number <= last; number++)
                Add($"{name.AsSpan(0, range.Index)}{number}{name.AsSpan(range.Index + range.Length)}", pattern);
        }
    }

    [GeneratedRegex(@"\[([0-9]*)-([0-9]*)\]")]
    private static partial Regex Range();
}
