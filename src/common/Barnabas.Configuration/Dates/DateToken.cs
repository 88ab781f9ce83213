using System.Text;

namespace Barnabas.Configuration.Dates;

/// <summary>A date pattern token: a repeated pattern letter or literal text.</summary>
/// <param name="Letter">The letter; <c>\0</c> for text.</param>
/// <param name="Count">The number of repetitions.</param>
/// <param name="Literal">The text; empty for a letter.</param>
internal readonly record struct DateToken(char Letter, int Count, string Literal)
{
    private const string Letters = "GyYMLwWDdFEuaHkKhmsSzZX";

    /// <summary>
    /// Whether this token is a numeric field. When a numeric field directly follows another field, as in <c>yyyyMM</c>, the parser limits the earlier field to
    /// one digit per pattern letter.
    /// </summary>
    public bool IsNumber =>
        Letter switch
        {
            'M' or 'L' => Count <= 2,
            '\0' or 'G' or 'E' or 'a' or 'z' or 'Z' or 'X' => false,
            _ => true,
        };

    /// <exception cref="FormatException">A pattern letter is unknown, or a quote is unterminated.</exception>
    public static List<DateToken> Parse(string pattern)
    {
        var tokens = new List<DateToken>();
        var literal = new StringBuilder();
        var isQuoted = false;
        for (var at = 0; at < pattern.Length; )
        {
            var letter = pattern[at];
            if (letter == '\'')
            {
                if (at + 1 < pattern.Length && pattern[at + 1] == '\'')
                {
                    literal.Append('\'');
                    at += 2;
                    continue;
                }

                isQuoted = !isQuoted;
                at++;
                continue;
            }

            if (isQuoted || !char.IsAsciiLetter(letter))
            {
                literal.Append(letter);
                at++;
                continue;
            }

            var end = at;
            while (end < pattern.Length && pattern[end] == letter)
                end++;
            if (!Letters.Contains(letter, StringComparison.Ordinal))
                throw new FormatException($"Illegal pattern character '{letter}'");
            if (letter == 'X' && end - at > 3)
                throw new FormatException($"invalid ISO 8601 format: length={end - at}");
            AddLiteral(tokens, literal);
            tokens.Add(new DateToken(letter, end - at, ""));
            at = end;
        }

        if (isQuoted)
            throw new FormatException("Unterminated quote");
        AddLiteral(tokens, literal);
        return tokens;
    }

    private static void AddLiteral(List<DateToken> tokens, StringBuilder literal)
    {
        if (literal.Length == 0)
            return;
        tokens.Add(new DateToken('\0', 0, literal.ToString()));
        literal.Clear();
    }
}
