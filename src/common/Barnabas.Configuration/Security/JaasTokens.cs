using System.Text;

namespace Barnabas.Configuration.Security;

/// <summary>The tokens of JAAS text: words, quoted strings and punctuation. Error messages omit values, which may be passwords.</summary>
internal sealed class JaasTokens
{
    private const string Marks = "{};=";
    private readonly string _name;
    private readonly List<(string Text, bool IsMark)> _tokens = [];
    private int _at;

    /// <exception cref="ConfigException">A comment or a quoted string is not terminated.</exception>
    public JaasTokens(string name, string text)
    {
        _name = name;
        for (var i = 0; i < text.Length; )
            i = Read(text, i);
    }

    public bool IsAtEnd => _at == _tokens.Count;

    /// <summary>Consumes the next token if it is this punctuation mark.</summary>
    public bool TryTake(string mark)
    {
        if (Peek() != (mark, true))
            return false;
        _at++;
        return true;
    }

    public void Expect(string mark)
    {
        if (!TryTake(mark))
            throw Malformed($"'{mark}' is missing");
    }

    /// <summary>Consumes a word or a quoted string.</summary>
    /// <param name="expected">Describes the token for the error message.</param>
    public string Next(string expected) => Peek().IsMark ? throw Malformed($"{expected} is missing") : _tokens[_at++].Text;

    public ConfigException Malformed(string why) => new($"JAAS config in {_name} is malformed: {why}");

    private (string Text, bool IsMark) Peek() => IsAtEnd ? throw Malformed("the configuration ends in the middle of an entry") : _tokens[_at];

    private int Read(string text, int i)
    {
        if (char.IsWhiteSpace(text[i]))
            return i + 1;
        if (text[i] == '#' || text.AsSpan(i).StartsWith("//"))
            return text.AsSpan(i).IndexOfAny('\n', '\r') is >= 0 and var length ? i + length : text.Length;
        if (text.AsSpan(i).StartsWith("/*"))
            return text.IndexOf("*/", i + 2, StringComparison.Ordinal) is >= 0 and var close ? close + 2 : throw Malformed("a comment is not closed");
        if (Marks.Contains(text[i], StringComparison.Ordinal))
        {
            _tokens.Add((text[i].ToString(), true));
            return i + 1;
        }
        return text[i] is '"' or '\'' ? ReadQuoted(text, i) : ReadWord(text, i);
    }

    // Java accepts fewer characters in a word. Unquoted paths, URLs and numbers are accepted here because their meaning is clear.
    private int ReadWord(string text, int i)
    {
        var begin = i++;
        while (i < text.Length && !char.IsWhiteSpace(text[i]) && !Marks.Contains(text[i], StringComparison.Ordinal) && !StartsComment(text, i))
            i++;
        _tokens.Add((text[begin..i], false));
        return i;
    }

    private static bool StartsComment(string text, int i) => text[i - 1] is not (':' or '/') && text.AsSpan(i) is ['/', '/' or '*', ..];

    private int ReadQuoted(string text, int i)
    {
        var quote = text[i++];
        var value = new StringBuilder();
        while (i < text.Length && text[i] != quote && text[i] is not ('\n' or '\r'))
        {
            var c = text[i++];
            value.Append(c == '\\' && i < text.Length ? ReadEscape(text, ref i) : c);
        }
        if (i == text.Length || text[i] != quote)
            throw Malformed("a quoted value has no closing quote on its line");
        _tokens.Add((value.ToString(), false));
        return i + 1;
    }

    // The escapes of java.io.StreamTokenizer: C's letters and octal numbers up to 377. Any other character represents itself.
    private static char ReadEscape(string text, ref int i)
    {
        var first = text[i++];
        if (first is < '0' or > '7')
            return first switch
            {
                'a' => '\a',
                'b' => '\b',
                'f' => '\f',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'v' => '\v',
                _ => first,
            };
        var code = first - '0';
        for (var more = first <= '3' ? 2 : 1; more > 0 && i < text.Length && text[i] is >= '0' and <= '7'; more--)
            code = code * 8 + (text[i++] - '0');
        return (char)code;
    }
}
