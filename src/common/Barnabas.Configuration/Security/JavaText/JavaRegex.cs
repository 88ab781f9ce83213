using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Configuration.Security.JavaText;

/// <summary>A regular expression with the syntax and semantics of java.util.regex. Immutable.</summary>
internal sealed class JavaRegex
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    private readonly Regex _anywhere;
    private readonly Regex _whole;
    private readonly Dictionary<string, int> _groupNumbers;

    /// <exception cref="FormatException">The pattern is invalid in Java or cannot be translated.</exception>
    public JavaRegex(string pattern)
    {
        var translator = new JavaPatternTranslator(pattern);
        var translated = translator.Translate();
        (GroupCount, _groupNumbers) = (translator.GroupCount, translator.GroupNumbers);
        try
        {
            _anywhere = new Regex(translated, RegexOptions.CultureInvariant, MatchTimeout);
            _whole = new Regex($@"\A(?:{translated})\z", RegexOptions.CultureInvariant, MatchTimeout);
        }
        catch (RegexParseException e)
        {
            throw new FormatException($"invalid pattern ({e.Error})", e);
        }
    }

    public int GroupCount { get; }

    /// <summary>Matcher.matches.</summary>
    /// <exception cref="RegexMatchTimeoutException">Matching took too long.</exception>
    public bool Matches(string input) => _whole.IsMatch(input);

    /// <summary>Returns Matcher.replaceAll or replaceFirst for a replacement in Java's syntax: $1, ${name} and backslash escapes.</summary>
    /// <exception cref="FormatException">The replacement is malformed or refers to a missing group.</exception>
    public Func<string, string> Replacer(string replacement, bool replacesAll)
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
        var substitution = translated.ToString();
        return input => _anywhere.Replace(input, substitution, replacesAll ? -1 : 1);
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
