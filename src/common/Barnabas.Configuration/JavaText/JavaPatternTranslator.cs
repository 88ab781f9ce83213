using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Configuration.JavaText;

/// <summary>
/// Translates a java.util.regex pattern into a .NET pattern with the same meaning. Every construct is parsed and rewritten, and anything else is
/// rejected, so nothing can take on .NET's meaning by accident. Named groups become plain groups, which keeps Java's numbering. Single use.
/// </summary>
internal sealed partial class JavaPatternTranslator(string pattern, bool ignoresUnicodeCase)
{
    private const string EndOfInput = @"(?:\z|(?=\r\n\z)|(?<!\r)(?=\n\z)|(?=[\r\u0085\u2028\u2029]\z))";
    private const string AfterWord = "(?<=[0-9A-Z_a-z])";
    private const string WordBoundary = $"(?:{AfterWord}(?![0-9A-Z_a-z])|(?!{AfterWord})(?=[0-9A-Z_a-z]))";

    // Always matches. Without it, .NET merges the loops of (?>a+)? into one atomic loop, which cannot fall back to the empty match.
    private const string OptimizationBarrier = @"(?!\z[\s\S])";

    private readonly string _pattern = Quotation().Replace(pattern, match => match.Groups["text"].Success ? Quote(match.Groups["text"].Value) : match.Value);
    private readonly bool _ignoresUnicodeCase = ignoresUnicodeCase;
    private int _at;
    private int _depth;
    private bool _ignoresCase = ignoresUnicodeCase;
    private bool _dotMatchesAll;

    public int GroupCount { get; private set; }

    public Dictionary<string, int> GroupNumbers { get; } = new(StringComparer.Ordinal);

    /// <exception cref="FormatException">The pattern is invalid in Java, or uses a construct that is not translated.</exception>
    public string Translate()
    {
        var translated = ReadAlternatives();
        return _at == _pattern.Length ? translated : throw new FormatException("unmatched closing ')'");
    }

    private static string Quote(string text) => string.Concat(text.EnumerateRunes().Select(rune => $@"\x{{{rune.Value:X}}}"));

    private string ReadAlternatives()
    {
        var translated = new StringBuilder();
        while (_at < _pattern.Length && _pattern[_at] != ')')
        {
            if (Take("|"))
                translated.Append('|');
            else if (TakeMatch(FlagGroup()) is { } flags)
                SetFlags(flags.Groups["flags"].Value);
            else if (TakeMatch(GreedyDot()) is { } dot)
                translated.Append(TranslateGreedyDot(dot.Value[1]));
            else
                translated.Append(ReadQuantifier(ReadAtom()));
        }
        return translated.ToString();
    }

    // Connect matches patterns for each record. A loop over UTF-16 units is much faster than one over code points, but must not end within a surrogate pair.
    private string TranslateGreedyDot(char quantifier) => (_dotMatchesAll ? @"[\s\S]" : @"[^\n\r\u0085\u2028\u2029]") + quantifier + @"(?![\uDC00-\uDFFF])";

    private string ReadQuantifier(string atom)
    {
        if (TakeMatch(Quantifier()) is not { } quantifier)
            return atom;
        return Take("+") ? $"(?>{atom}{quantifier.Value}{OptimizationBarrier})" : atom + quantifier.Value + (Take("?") ? "?" : "");
    }

    private string ReadAtom()
    {
        if (Take("("))
            return ReadGroup();
        if (Take("^") || Take(@"\A"))
            return @"(?:\A)";
        if (Take("$") || Take(@"\Z"))
            return EndOfInput;
        if (Take(@"\z"))
            return @"(?:\z)";
        if (Take(@"\b"))
            return WordBoundary;
        if (Take(@"\B"))
            return $"(?:(?!{WordBoundary}))";
        if (Take("."))
            return (_dotMatchesAll ? CodePointSet.Empty : JavaCharacterClasses.LineTerminators).Complement().ToPattern();
        if (Take("["))
            return ReadClass().ToPattern();
        if (TakeMatch(BackReference()) is { } reference)
            return TranslateBackReference(reference);
        if (_pattern[_at] is '*' or '+' or '?' or '{')
            throw new FormatException($"dangling meta character '{_pattern[_at]}'");
        return (ReadPredefinedClass() ?? Literal(ReadCodePoint())).ToPattern();
    }

    private string ReadGroup()
    {
        var outerFlags = (_ignoresCase, _dotMatchesAll);
        var opening = "(";
        var kind = TakeMatch(GroupKind());
        if (kind is not null && !kind.Groups["name"].Success)
        {
            SetFlags(kind.Groups["flags"].Value);
            opening = kind.Groups["flags"].Success ? "(?:" : "(" + kind.Value;
        }
        else
        {
            GroupCount++;
            if (kind?.Groups["name"].Value is { } name && !GroupNumbers.TryAdd(name, GroupCount))
                throw new FormatException($"the group <{name}> is already defined");
        }
        var content = Nested(ReadAlternatives);
        (_ignoresCase, _dotMatchesAll) = outerFlags;
        if (opening == "(?>")
            content = $"(?:{content}){OptimizationBarrier}";
        return Take(")") ? $"{opening}{content})" : throw new FormatException("unclosed group");
    }

    private void SetFlags(string flags)
    {
        var isOn = true;
        foreach (var flag in flags)
        {
            switch (flag)
            {
                case '-' when isOn:
                    isOn = false;
                    break;
                case 'i':
                    _ignoresCase = isOn;
                    break;
                case 's':
                    _dotMatchesAll = isOn;
                    break;
                default:
                    throw Unsupported($"the flag (?{flag})");
            }
        }
    }

    private string TranslateBackReference(Match reference)
    {
        var number = reference.Groups["name"].Success ? GroupNumbers.GetValueOrDefault(reference.Groups["name"].Value) : reference.Value[1] - '0';
        while (
            !reference.Groups["name"].Success && _at < _pattern.Length && char.IsAsciiDigit(_pattern[_at]) && (number * 10) + _pattern[_at] - '0' <= GroupCount
        )
            number = (number * 10) + _pattern[_at++] - '0';
        if (number == 0 || number > GroupCount)
            throw new FormatException($"{reference.Value} refers to no earlier group");
        return _ignoresCase ? throw Unsupported("a back reference with (?i)") : string.Create(CultureInfo.InvariantCulture, $@"\k<{number}>");
    }

    private CodePointSet ReadClass()
    {
        var isNegated = Take("^");
        var set = ReadClassOperand(isFirst: true);
        while (Take("&&"))
            set = set.Intersect(ReadClassOperand(isFirst: false));
        return !Take("]") ? throw new FormatException("unclosed character class")
            : isNegated ? set.Complement()
            : set;
    }

    private CodePointSet ReadClassOperand(bool isFirst)
    {
        if (Sees("&&") || (!isFirst && (Sees("]") || Sees("&") || Sees("^"))))
            throw Unsupported("this use of && in a character class");
        var set = ReadClassMember();
        while (_at < _pattern.Length && !Sees("]") && !Sees("&&"))
            set = set.Union(ReadClassMember());
        return set;
    }

    private CodePointSet ReadClassMember()
    {
        if (Take("["))
            return Nested(ReadClass);
        if (ReadPredefinedClass() is { } predefined)
            return predefined;
        var first = ReadCodePoint();
        if (Sees("-]") || Sees("-[") || !Take("-"))
            return Literal(first);
        var last = ReadCodePoint();
        return first <= last ? Cased(CodePointSet.Range(first, last)) : throw new FormatException("illegal character range");
    }

    private CodePointSet? ReadPredefinedClass()
    {
        if (TakeMatch(Property()) is { } property)
        {
            var set = JavaCharacterClasses.OfProperty(property.Groups["name"].Value, _ignoresCase) ?? throw Unsupported(property.Value);
            return property.Value[1] == 'P' ? set.Complement() : set;
        }
        if (!Sees(@"\") || _at + 1 == _pattern.Length || JavaCharacterClasses.OfEscape(_pattern[_at + 1]) is not { } escaped)
            return null;
        _at += 2;
        return escaped;
    }

    private int ReadCodePoint()
    {
        if (TakeMatch(NumericEscape()) is { } escape)
        {
            var value = escape.Groups["octal"].Success ? Convert.ToInt32(escape.Groups["octal"].Value, 8) : Convert.ToInt32(escape.Groups["hex"].Value, 16);
            return Rune.IsValid(value) ? value : throw Unsupported(escape.Value);
        }
        var isEscaped = Take(@"\");
        if (_at == _pattern.Length || !Rune.TryGetRuneAt(_pattern, _at, out var rune))
            throw new FormatException("unexpected end of the pattern");
        _at += rune.Utf16SequenceLength;
        if (!isEscaped || !rune.IsAscii || !char.IsAsciiLetterOrDigit((char)rune.Value))
            return rune.Value;
        return "tnrfae".IndexOf((char)rune.Value, StringComparison.Ordinal) is >= 0 and var index ? "\t\n\r\f\a\e"[index] : throw Unsupported($@"\{rune}");
    }

    private T Nested<T>(Func<T> read)
    {
        if (++_depth > 100)
            throw new FormatException("the pattern is nested too deeply");
        var result = read();
        _depth--;
        return result;
    }

    private CodePointSet Literal(int codePoint) => Cased(CodePointSet.Range(codePoint, codePoint));

    private CodePointSet Cased(CodePointSet set) =>
        !_ignoresCase ? set
        : _ignoresUnicodeCase ? set.WithBothCases()
        : set.WithBothAsciiCases();

    private bool Sees(string text) => _pattern.AsSpan(_at).StartsWith(text, StringComparison.Ordinal);

    private bool Take(string text)
    {
        var isNext = Sees(text);
        _at += isNext ? text.Length : 0;
        return isNext;
    }

    private Match? TakeMatch(Regex token)
    {
        var match = token.Match(_pattern, _at);
        _at += match.Length;
        return match.Success ? match : null;
    }

    private static FormatException Unsupported(string construct) => new($"{construct} is not supported");

    [GeneratedRegex(@"\\Q(?<text>.*?)(?:\\E|\z)|\\.", RegexOptions.Singleline)]
    private static partial Regex Quotation();

    [GeneratedRegex(@"\G\(\?(?<flags>[a-zA-Z-]*)\)")]
    private static partial Regex FlagGroup();

    [GeneratedRegex(@"\G\?(?:(?<flags>[a-zA-Z-]*):|<?[=!]|>|<(?<name>[a-zA-Z][a-zA-Z0-9]*)>)")]
    private static partial Regex GroupKind();

    [GeneratedRegex(@"\G(?:[*+?]|\{[0-9]+(?:,[0-9]*)?\})")]
    private static partial Regex Quantifier();

    [GeneratedRegex(@"\G\.[*+](?![?+])")]
    private static partial Regex GreedyDot();

    [GeneratedRegex(@"\G\\(?:[1-9]|k<(?<name>[a-zA-Z][a-zA-Z0-9]*)>)")]
    private static partial Regex BackReference();

    [GeneratedRegex(@"\G\\[pP](?:\{(?<name>[^}]*)\}|(?<name>[A-Z]))")]
    private static partial Regex Property();

    [GeneratedRegex(@"\G\\(?:0(?<octal>[0-3][0-7]{2}|[0-7]{1,2})|x(?<hex>[0-9a-fA-F]{2})|x\{(?<hex>[0-9a-fA-F]{1,6})\}|u(?<hex>[0-9a-fA-F]{4}))")]
    private static partial Regex NumericEscape();
}
