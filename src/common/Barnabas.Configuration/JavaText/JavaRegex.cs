using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Configuration.JavaText;

/// <summary>A regular expression with the syntax and semantics of java.util.regex. Immutable.</summary>
public sealed class JavaRegex
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    private readonly string _translated;
    private readonly Dictionary<string, int> _groupNumbers;

    /// <summary>Compiles a pattern.</summary>
    /// <param name="pattern">The pattern.</param>
    /// <param name="ignoresCase">Whether letters match in both cases. Unlike <c>(?i)</c>, this includes the letters outside ASCII.</param>
    /// <exception cref="FormatException">The pattern is invalid in Java or cannot be translated.</exception>
    public JavaRegex(string pattern, bool ignoresCase = false)
    {
        var translator = new JavaPatternTranslator(pattern, ignoresCase);
        _translated = translator.Translate();
        (GroupCount, _groupNumbers) = (translator.GroupCount, translator.GroupNumbers);
        try
        {
            Whole = new Regex($@"\A(?:{_translated})\z", RegexOptions.CultureInvariant, MatchTimeout);
        }
        catch (RegexParseException e)
        {
            throw new FormatException($"invalid pattern ({e.Error})", e);
        }
    }

    /// <summary>The number of capturing groups.</summary>
    public int GroupCount { get; }

    /// <summary>Matches an entire input, like Matcher.matches. Its text is the translation, which is not fit for display.</summary>
    public Regex Whole { get; }

    /// <summary>Matches anywhere in an input, like Matcher.find.</summary>
    public Regex Anywhere => field ??= new Regex(_translated, RegexOptions.CultureInvariant, MatchTimeout);

    /// <summary>Compiles the pattern of a configuration key.</summary>
    /// <exception cref="ConfigException">The pattern is invalid in Java or cannot be translated.</exception>
    public static JavaRegex OfSetting(string key, string pattern, bool ignoresCase = false)
    {
        try
        {
            return new JavaRegex(pattern, ignoresCase);
        }
        catch (FormatException error)
        {
            throw new ConfigException(key, pattern, "Invalid regular expression: " + error.Message);
        }
    }

    /// <summary>Matcher.matches.</summary>
    /// <exception cref="RegexMatchTimeoutException">Matching took too long.</exception>
    public bool Matches(string input) => Whole.IsMatch(input);

    /// <summary>Returns Matcher.replaceAll or replaceFirst for a replacement in Java's syntax.</summary>
    /// <exception cref="FormatException">The replacement is malformed or refers to a missing group.</exception>
    public Func<string, string> Replacer(string replacement, bool replacesAll)
    {
        var substitution = TranslateReplacement(replacement);
        return input => Anywhere.Replace(input, substitution, replacesAll ? -1 : 1);
    }

    /// <summary>Translates a replacement from Java's syntax, which has $1, ${name} and backslash escapes, to .NET's.</summary>
    /// <exception cref="FormatException">The replacement is malformed or refers to a missing group.</exception>
    public string TranslateReplacement(string replacement)
    {
        var translated = new StringBuilder();
        for (var at = 0; at < replacement.Length; )
        {
            var next = replacement[at++];
            if (next is '$' or '\\' && at == replacement.Length)
                throw new FormatException($"the replacement ends with '{next}'");
            if (next == '$')
            {
                translated.Append("${").Append(ReadGroupNumber(replacement, ref at)).Append('}');
                continue;
            }
            var literal = next == '\\' ? replacement[at++] : next;
            translated.Append(literal, literal == '$' ? 2 : 1);
        }
        return translated.ToString();
    }

    private int ReadGroupNumber(string replacement, ref int at)
    {
        if (replacement[at] == '{' && replacement.IndexOf('}', at) is > 0 and var end)
        {
            var name = replacement[(at + 1)..end];
            at = end + 1;
            return _groupNumbers.TryGetValue(name, out var named) ? named : throw new FormatException($"no group with name {{{name}}}");
        }
        var number = char.IsAsciiDigit(replacement[at]) ? replacement[at++] - '0' : throw new FormatException("illegal group reference");
        while (at < replacement.Length && char.IsAsciiDigit(replacement[at]) && (number * 10) + replacement[at] - '0' <= GroupCount)
            number = (number * 10) + replacement[at++] - '0';
        return number <= GroupCount ? number : throw new FormatException($"no group {number}");
    }
}
