using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Compiles and runs a schema's untrusted regular expressions. Thread-safe.</summary>
internal sealed class JsonPatterns
{
    private const int MaxLength = 10_000;
    private const int MaxExpandedSize = 100_000;
    private const int MaxCached = 1000;
    private const int MaxCachedLinear = 32;
    private const int MaxBacktrackingStates = 4_000_000;
    private static readonly TimeSpan s_backtrackingTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxTotalTime = TimeSpan.FromSeconds(2);

    // Escapes that differ between .NET and ECMA-262 or Java, each with the equivalent contents of a character class.
    private static readonly (string Escape, string Characters)[] s_classes =
    [
        (@"\d", "0-9"),
        (@"\D", @"\x00-/:-\uFFFF"),
        (@"\w", "_0-9A-Za-z"),
        (@"\W", @"\x00-/:-@\x5B-\x5E`{-\uFFFF"),
        (@"\p{Letter}", @"\p{L}"),
        (@"\p{digit}", @"\p{Nd}"),
        (@"\p{Digit}", "0-9"),
        (@"\p{Alpha}", "A-Za-z"),
        (@"\p{Alnum}", "0-9A-Za-z"),
        (@"\_", "_"),
    ];

    private readonly ConcurrentDictionary<string, (Regex Regex, double Size)> _backtracking = new();
    private readonly ConcurrentDictionary<string, Regex?> _linear = new();

    /// <summary>Matches a text, and adds the time taken to the total of the caller's operation.</summary>
    /// <exception cref="InvalidDataException">The pattern is invalid, or the total time exceeds the limit.</exception>
    public bool IsMatch(string pattern, string text, ref TimeSpan spent) => RunTimed(pattern, text, ref spent);

    /// <summary>Compiles a pattern without running it.</summary>
    /// <inheritdoc cref="IsMatch"/>
    public void CheckSyntax(string pattern, ref TimeSpan spent) => RunTimed(pattern, null, ref spent);

    private bool RunTimed(string pattern, string? text, ref TimeSpan spent)
    {
        if (pattern.Length > MaxLength)
            throw new InvalidDataException($"a pattern is longer than {MaxLength} characters");
        if (spent > s_maxTotalTime)
            throw TooSlow(pattern);
        // Regex measures its timeouts in real time, so the total is measured in real time too.
        var start = TimeProvider.System.GetTimestamp();
        try
        {
            return Run(pattern, text);
        }
        catch (RegexParseException e)
        {
            throw new InvalidDataException($"the pattern {SchemaRegistryException.Quote(pattern)} is invalid or not supported ({e.Error})", e);
        }
        catch (RegexMatchTimeoutException)
        {
            throw TooSlow(pattern);
        }
        finally
        {
            spent += TimeProvider.System.GetElapsedTime(start);
        }
    }

    // The linear-time engine is expensive to build, so it is used only if backtracking could use too much memory or has timed out.
    private bool Run(string pattern, string? text)
    {
        var (backtracking, size) = GetOrAdd(_backtracking, MaxCached, pattern, CompileBacktracking);
        if (text is null)
            return false;
        if (_linear.GetValueOrDefault(pattern) is { } known)
            return known.IsMatch(text);
        if (size * (text.Length + 1) > MaxBacktrackingStates)
            return (GetOrAdd(_linear, MaxCachedLinear, pattern, CompileLinear) ?? throw TooSlow(pattern)).IsMatch(text);
        try
        {
            return backtracking.IsMatch(text);
        }
        catch (RegexMatchTimeoutException)
        {
            // If there is no linear form, retry once, because a pause of the process also causes a timeout.
            return (GetOrAdd(_linear, MaxCachedLinear, pattern, CompileLinear) ?? backtracking).IsMatch(text);
        }
    }

    private static T GetOrAdd<T>(ConcurrentDictionary<string, T> cache, int limit, string pattern, Func<string, T> compile)
    {
        if (!cache.ContainsKey(pattern) && cache.Count >= limit)
            cache.Clear();
        return cache.GetOrAdd(pattern, compile);
    }

    private static (Regex, double) CompileBacktracking(string pattern)
    {
        var translated = Translate(pattern);
        return PatternCost.ExpandedSize(translated) is <= MaxExpandedSize and var size
            ? (new(translated, RegexOptions.CultureInvariant, s_backtrackingTimeout), size)
            : throw new InvalidDataException($"the pattern {SchemaRegistryException.Quote(pattern)} has too many repetitions");
    }

    // Returns null for lookarounds, backreferences and very large patterns.
    private static Regex? CompileLinear(string pattern)
    {
        try
        {
            return PatternCost.FitsLinearEngine(pattern)
                ? new(Translate(pattern), RegexOptions.CultureInvariant | RegexOptions.NonBacktracking, s_maxTotalTime)
                : null;
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    private static string Translate(string pattern)
    {
        var (result, isInClass) = (new StringBuilder(), false);
        for (var at = 0; at < pattern.Length; at++)
        {
            var next = pattern[at];
            if (next == '\\' && Array.Find(s_classes, entry => pattern.AsSpan(at).StartsWith(entry.Escape)) is ({ } escape, var characters))
            {
                result.Append(isInClass ? characters : $"[{characters}]");
                at += escape.Length - 1;
            }
            else if (next == '\\' && at + 1 < pattern.Length)
                result.Append(next).Append(pattern[++at]);
            else
            {
                isInClass = next == '[' || (isInClass && next != ']');
                result.Append(next);
            }
        }
        return result.ToString();
    }

    private static InvalidDataException TooSlow(string pattern) => new($"the pattern {SchemaRegistryException.Quote(pattern)} takes too long to match");
}
