namespace Barnabas.Broker.Requests;

/// <summary>
/// Estimates the memory for compiling a client's regular expression. The non-backtracking engine intersects all character sets of a pattern with each other,
/// so 300 different characters take about 60 MB.
/// </summary>
internal static class RegexMemory
{
    private const int BytesPerPairOfSets = 1024;

    // Ordinary patterns stay below this, and do not wait for memory.
    private const int MaxUncountedSets = 48;

    // Covers \uFFFF, and the start of \p{Name}.
    private const int EscapeLength = 6;

    public static long Estimate(string? pattern)
    {
        if (string.IsNullOrEmpty(pattern))
            return 0;
        HashSet<string> escapes = [],
            classes = [];
        for (var i = 0; i < pattern.Length - 1; i++)
        {
            if (pattern[i] == '[')
                classes.Add(pattern[i..EndOfClass(pattern, i)]);
            else if (pattern[i] == '\\' && pattern[++i] is 'u' or 'x' or 'p' or 'P' or 'c' or (>= '0' and <= '7'))
                escapes.Add(pattern.Substring(i, Math.Min(EscapeLength - 1, pattern.Length - i)));
        }
        var sets = (long)pattern.Distinct().Count() + escapes.Count + (2 * classes.Count);
        return sets <= MaxUncountedSets ? 0 : sets * sets * BytesPerPairOfSets;
    }

    // Stops at a nested bracket, so that the classes do not overlap. The bracket then counts as another class.
    private static int EndOfClass(string pattern, int start)
    {
        var end = start + 1;
        // A closing bracket in the first positions, or after a backslash, is a member of the class.
        while (end < pattern.Length && pattern[end] != '[' && (pattern[end] != ']' || pattern[end - 1] is '\\' or '[' or '^'))
            end++;
        return end;
    }
}
