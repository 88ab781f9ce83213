using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.Connect.Storage.Partitioning;

/// <summary>Formats a directory with a Joda-Time pattern. <c>YYYY</c> is the calendar year and <c>xxxx</c> the week year.</summary>
internal sealed partial class JodaPattern
{
    private readonly List<Func<DateTime, string>> _parts = [];

    /// <exception cref="FormatException">The pattern is invalid or uses an unsupported letter.</exception>
    public JodaPattern(string pattern, bool isEnglish)
    {
        foreach (var token in Tokens().Matches(pattern).Select(match => match.Value))
        {
            if (token == "'")
                throw new FormatException("A quote is not closed");
            var literal =
                token == "''" ? "'"
                : token[0] == '\'' ? token[1..^1].Replace("''", "'", StringComparison.Ordinal)
                : token;
            _parts.Add(char.IsAsciiLetter(token[0]) ? Letters(token[0], token.Length, isEnglish) : _ => literal);
        }
    }

    /// <summary>Formats a local time, without empty path segments.</summary>
    public string Format(DateTime time) => string.Join('/', string.Concat(_parts.Select(part => part(time))).Split('/', StringSplitOptions.RemoveEmptyEntries));

    private static Func<DateTime, string> Letters(char letter, int count, bool isEnglish)
    {
        return letter switch
        {
            'y' or 'Y' => Number(time => count == 2 ? time.Year % 100 : time.Year),
            'x' => Number(time => count == 2 ? ISOWeek.GetYear(time) % 100 : ISOWeek.GetYear(time)),
            'M' when count >= 3 => Name(count == 3 ? "MMM" : "MMMM"),
            'M' => Number(time => time.Month),
            'w' => Number(ISOWeek.GetWeekOfYear),
            'D' => Number(time => time.DayOfYear),
            'd' => Number(time => time.Day),
            'e' => Number(time => (((int)time.DayOfWeek + 6) % 7) + 1),
            'E' => Name(count <= 3 ? "ddd" : "dddd"),
            'a' => Name("tt"),
            'H' => Number(time => time.Hour),
            'h' => Number(time => ((time.Hour + 11) % 12) + 1),
            'm' => Number(time => time.Minute),
            's' => Number(time => time.Second),
            _ => throw new FormatException($"The pattern letter '{letter}' is not supported. Put literal text in single quotes"),
        };

        Func<DateTime, string> Number(Func<DateTime, int> read) => time => read(time).ToString(CultureInfo.InvariantCulture).PadLeft(count, '0');

        Func<DateTime, string> Name(string format) =>
            isEnglish
                ? time => time.ToString(format, CultureInfo.InvariantCulture)
                : throw new FormatException("Names of months and days are supported only with an English locale");
    }

    [GeneratedRegex(@"'(?:[^']|'')*'|([A-Za-z])\1*|.", RegexOptions.Singleline)]
    private static partial Regex Tokens();
}
