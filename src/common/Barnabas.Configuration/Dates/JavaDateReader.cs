using System.Globalization;

namespace Barnabas.Configuration.Dates;

/// <summary>Parses a date string according to pattern tokens. Immutable.</summary>
internal sealed class JavaDateReader
{
    private readonly IReadOnlyList<DateToken> _tokens;
    private readonly TimeZoneInfo _zone;
    private readonly DateTimeOffset _centuryStart;

    public JavaDateReader(IReadOnlyList<DateToken> tokens, TimeZoneInfo zone, DateTimeOffset now)
    {
        _tokens = tokens;
        _zone = zone;
        _centuryStart = now.AddYears(-80);
    }

    public bool TryRead(string text, bool isProleptic, bool isStrict, out DateTime utc)
    {
        utc = default;
        var fields = new DateFields(isProleptic);
        var at = 0;
        for (var i = 0; i < _tokens.Count; i++)
        {
            var token = _tokens[i];
            if (token.Letter == '\0')
            {
                if (!text.AsSpan(at).StartsWith(token.Literal, StringComparison.Ordinal))
                    return false;
                at += token.Literal.Length;
                continue;
            }

            var isFollowedByNumber = i + 1 < _tokens.Count && _tokens[i + 1].IsNumber;
            if (!TryReadField(text, ref at, token, isFollowedByNumber, fields))
                return false;
        }

        if (at == 0 || (isStrict && fields.CarriesOver))
            return false;
        if (fields.ToUtc(_zone) is not { } read)
            return false;
        // Resolve a two-digit year at the boundary of the 100-year window.
        if (fields.IsYearAmbiguous && read < _centuryStart.UtcDateTime)
            read = read.AddYears(100);
        utc = read;
        return true;
    }

    private bool TryReadField(string text, ref int at, DateToken token, bool isFollowedByNumber, DateFields fields)
    {
        var start = at;
        while (at < text.Length && text[at] is ' ' or '\t')
            at++;
        if (at >= text.Length)
            return false;
        if (!token.IsNumber)
            return TryReadName(text, ref at, start, token, fields);
        // If another number follows without a separator, read as many digits as the pattern has letters.
        var end = isFollowedByNumber ? start + token.Count : text.Length;
        if (end > text.Length)
            return false;
        var first = at;
        if (!TryReadNumber(text.AsSpan(0, end), ref at, out var value))
            return false;
        if (token.Letter is 'y' or 'Y' && token.Count <= 2 && at - first == 2 && char.IsDigit(text[first]) && char.IsDigit(text[first + 1]))
            value = Century(value, fields);
        fields.Set(token.Letter, value);
        fields.HasInvalidNumber |= !IsInRange(token, value, at - first);
        return true;
    }

    // Java reads the fraction .5 as 5 milliseconds, and .123456 as 123 seconds.
    private static bool IsInRange(DateToken token, int value, int digits) =>
        digits < 10
        && token.Letter switch
        {
            'M' or 'L' => value is >= 1 and <= 12,
            'd' => value >= 1,
            'D' => value is >= 1 and <= 366,
            'w' => value is >= 1 and <= 53,
            'H' or 'k' => value is >= 0 and <= 24,
            'h' or 'K' => value is >= 0 and <= 12,
            'm' => value is >= 0 and <= 59,
            's' => value is >= 0 and <= 60,
            'S' => value == 0 || (value is > 0 and <= 999 && (token.Count < 3 || digits == 3 || digits == token.Count)),
            _ => true,
        };

    private int Century(int year, DateFields fields)
    {
        var border = _centuryStart.Year % 100;
        fields.IsYearAmbiguous = year == border;
        return year + _centuryStart.Year - border + (year < border ? 100 : 0);
    }

    private static bool TryReadNumber(ReadOnlySpan<char> text, ref int at, out int value)
    {
        value = 0;
        var isNegative = at < text.Length && text[at] == '-';
        var first = isNegative ? at + 1 : at;
        var end = first;
        for (; end < text.Length && char.IsDigit(text[end]); end++)
            value = unchecked((value * 10) + (int)char.GetNumericValue(text[end]));
        if (end == first)
            return false;
        if (isNegative)
            value = -value;
        at = end;
        return true;
    }

    private static bool TryReadName(string text, ref int at, int start, DateToken token, DateFields fields)
    {
        if (token.Letter is 'z' or 'Z' or 'X')
            return TryReadZone(text, ref at, token, fields);
        // Java skips whitespace only before numbers.
        at = start;
        var index = token.Letter switch
        {
            'G' => Match(text, ref at, JavaDateNames.Eras, 2),
            'a' => Match(text, ref at, JavaDateNames.HalfDays, 2),
            'E' => Match(text, ref at, JavaDateNames.Weekdays, 3),
            _ => Match(text, ref at, JavaDateNames.Months, 3),
        };
        if (index < 0)
            return false;
        fields.Set(token.Letter, token.Letter is 'M' or 'L' ? index + 1 : index);
        return true;
    }

    private static int Match(string text, ref int at, string[] names, int shortLength)
    {
        for (var i = 0; i < names.Length; i++)
        {
            foreach (var length in (int[])[names[i].Length, shortLength])
            {
                if (string.Compare(text, at, names[i], 0, length, StringComparison.OrdinalIgnoreCase) != 0)
                    continue;
                at += length;
                return i;
            }
        }

        return -1;
    }

    private static bool TryReadZone(string text, ref int at, DateToken token, DateFields fields)
    {
        var isIso = token.Letter == 'X';
        if (isIso && text[at] == 'Z')
        {
            at++;
            fields.Offset = TimeSpan.Zero;
            return true;
        }

        var isAfterGmt = !isIso && string.Compare(text, at, "GMT", 0, 3, StringComparison.OrdinalIgnoreCase) == 0;
        var sign = isAfterGmt ? at + 3 : at;
        if (sign < text.Length && text[sign] is '+' or '-')
        {
            at = sign + 1;
            // GMT+1:30 has a colon and +0130 does not. For X, the letter count determines the format.
            if (
                !TryReadOffset(
                    text,
                    ref at,
                    hasMinutes: token is not { Letter: 'X', Count: 1 },
                    hasColon: isAfterGmt || token is { Letter: 'X', Count: 3 },
                    mayBeShort: isAfterGmt,
                    out var offset
                )
            )
                return false;
            fields.Offset = text[sign] == '-' ? -offset : offset;
            return true;
        }

        if (isIso)
            return false;
        foreach (var (name, minutes) in JavaDateNames.Zones)
        {
            if (string.Compare(text, at, name, 0, name.Length, StringComparison.OrdinalIgnoreCase) != 0)
                continue;
            at += name.Length;
            fields.Offset = TimeSpan.FromMinutes(minutes);
            return true;
        }

        return false;
    }

    private static bool TryReadOffset(string text, ref int at, bool hasMinutes, bool hasColon, bool mayBeShort, out TimeSpan offset)
    {
        offset = default;
        var digits =
            at < text.Length && char.IsAsciiDigit(text[at])
                ? at + 1 < text.Length && char.IsAsciiDigit(text[at + 1])
                    ? 2
                    : 1
                : 0;
        if (digits == 0 || (digits == 1 && !mayBeShort))
            return false;
        var hours = int.Parse(text.AsSpan(at, digits), CultureInfo.InvariantCulture);
        at += digits;
        var minutes = 0;
        if (hasMinutes)
        {
            if (hasColon && (at >= text.Length || text[at++] != ':'))
                return false;
            if (at + 2 > text.Length || !int.TryParse(text.AsSpan(at, 2), NumberStyles.None, CultureInfo.InvariantCulture, out minutes))
                return false;
            at += 2;
        }

        if (hours > 23 || minutes > 59)
            return false;
        offset = new TimeSpan(hours, minutes, 0);
        return true;
    }
}
