using System.Globalization;
using System.Text;

namespace Barnabas.Configuration.JavaText;

/// <summary>A set of Unicode code points. Java's character classes match code points, whereas .NET's match UTF-16 code units. Immutable.</summary>
internal sealed class CodePointSet
{
    private const int MaxCodePoint = 0x10FFFF;

    // Sorted and disjoint.
    private readonly List<(int First, int Last)> _ranges = [];

    private CodePointSet(IEnumerable<(int First, int Last)> ranges)
    {
        foreach (var range in ranges.Order())
        {
            if (_ranges.Count > 0 && range.First <= _ranges[^1].Last + 1)
                _ranges[^1] = (_ranges[^1].First, Math.Max(range.Last, _ranges[^1].Last));
            else
                _ranges.Add(range);
        }
    }

    public static CodePointSet Empty { get; } = new([]);

    public static CodePointSet Range(int first, int last) => new([(first, last)]);

    /// <summary>Creates a set from pairs of first and last characters, such as "AZaz".</summary>
    public static CodePointSet Ranges(string pairs) => new(pairs.Chunk(2).Select(pair => ((int)pair[0], (int)pair[1])));

    public static CodePointSet Where(Func<int, bool> contains) => new(Enumerable.Range(0, MaxCodePoint + 1).Where(contains).Select(point => (point, point)));

    public CodePointSet Union(CodePointSet other) => new([.. _ranges, .. other._ranges]);

    public CodePointSet Intersect(CodePointSet other) => Complement().Union(other.Complement()).Complement();

    public CodePointSet Complement()
    {
        List<(int First, int Last)> gaps = [];
        var next = 0;
        foreach (var (first, last) in _ranges)
        {
            gaps.Add((next, first - 1));
            next = last + 1;
        }
        gaps.Add((next, MaxCodePoint));
        return new(gaps.Where(gap => gap.First <= gap.Last));
    }

    /// <summary>Adds the other case of ASCII letters, which is all that Java's (?i) does.</summary>
    public CodePointSet WithBothAsciiCases() =>
        new([.. _ranges, .. Intersect(Ranges("AZaz"))._ranges.Select(range => (range.First ^ 0x20, range.Last ^ 0x20))]);

    /// <summary>Adds the other case of all letters in the Basic Multilingual Plane.</summary>
    public CodePointSet WithBothCases()
    {
        var others =
            from range in Intersect(Range(0, char.MaxValue))._ranges
            from point in Enumerable.Range(range.First, range.Last - range.First + 1)
            from other in (int[])[char.ToUpperInvariant((char)point), char.ToLowerInvariant((char)point)]
            select (other, other);
        return new([.. _ranges, .. others]);
    }

    /// <summary>A .NET pattern that matches one code point of the set and can take a quantifier.</summary>
    public string ToPattern()
    {
        List<string> alternatives = [];
        if (Intersect(Range(0, 0xD7FF).Union(Range(0xE000, 0xFFFF)))._ranges is [_, ..] basic)
            alternatives.Add($"[{string.Concat(basic.Select(range => Units(range.First, range.Last)))}]");
        foreach (var range in Intersect(Range(0x10000, MaxCodePoint))._ranges)
        {
            var (first, last) = (new Rune(range.First).ToString(), new Rune(range.Last).ToString());
            alternatives.Add(Pairs(first[0], first[0], first[1], first[0] == last[0] ? last[1] : 0xDFFF));
            if (first[0] + 1 < last[0])
                alternatives.Add(Pairs(first[0] + 1, last[0] - 1, 0xDC00, 0xDFFF));
            if (first[0] < last[0])
                alternatives.Add(Pairs(last[0], last[0], 0xDC00, last[1]));
        }
        return alternatives.Count == 0 ? "(?:(?!))" : $"(?:{string.Join('|', alternatives)})";
    }

    private static string Pairs(int firstHigh, int lastHigh, int firstLow, int lastLow) => $"[{Units(firstHigh, lastHigh)}][{Units(firstLow, lastLow)}]";

    private static string Units(int first, int last) => string.Create(CultureInfo.InvariantCulture, $@"\u{first:X4}-\u{last:X4}");
}
