using System.Globalization;
using System.Text;

namespace Barnabas.Configuration.Dates;

/// <summary>Formats and parses dates like Java's <c>SimpleDateFormat</c> in English, as used by Kafka's tools and transforms. Immutable.</summary>
public sealed class JavaDateFormat
{
    private readonly IReadOnlyList<DateToken> _tokens;
    private readonly TimeZoneInfo _zone;
    private readonly JavaDateReader _reader;

    /// <summary>Creates a format from a pattern.</summary>
    /// <param name="pattern">The pattern. Letters denote date and time fields; other characters and quoted text are literals.</param>
    /// <param name="zone">The time zone for formatting, and the default for parsing.</param>
    /// <param name="time">The clock used to resolve two-digit years, which are at most 80 years in the past.</param>
    /// <exception cref="FormatException">A pattern letter is unknown, or a quote is unterminated.</exception>
    public JavaDateFormat(string pattern, TimeZoneInfo zone, TimeProvider time)
    {
        _tokens = DateToken.Parse(pattern);
        _zone = zone;
        _reader = new JavaDateReader(_tokens, zone, time.GetUtcNow());
    }

    /// <summary>Whether dates before October 1582 are Gregorian, as in SQL, instead of Julian, as in Java.</summary>
    internal bool IsProleptic { get; init; }

    /// <summary>Whether text with an out-of-range field is rejected.</summary>
    internal bool IsStrict { get; init; }

    /// <summary>Formats an instant.</summary>
    public string Format(DateTimeOffset instant)
    {
        var offset = _zone.GetUtcOffset(instant);
        var local = instant.UtcTicks + offset.Ticks - DateTime.UnixEpoch.Ticks;
        var (days, ticks) = Math.DivRem(local, TimeSpan.TicksPerDay);
        if (ticks < 0)
            (days, ticks) = (days - 1, ticks + TimeSpan.TicksPerDay);
        var date = JavaDate.OfDays(days, IsProleptic);
        var text = new StringBuilder();
        foreach (var token in _tokens)
        {
            if (token.Letter == '\0')
                text.Append(token.Literal);
            else if (token.Letter is 'z' or 'Z' or 'X')
                text.Append(Zone(token, instant, offset));
            else
                Append(text, token, date, TimeSpan.FromTicks(ticks));
        }

        return text.ToString();
    }

    /// <summary>Parses a date leniently, as Java does: out-of-range fields carry over, and trailing text is ignored.</summary>
    /// <returns>False if the text does not match the pattern or is outside the years 1 to 9999.</returns>
    public bool TryRead(string text, out DateTime utc) => _reader.TryRead(text, IsProleptic, IsStrict, out utc);

    private static void Append(StringBuilder text, DateToken token, JavaDate date, TimeSpan time)
    {
        var number = token.Letter switch
        {
            'y' => date.YearOfEra,
            'Y' => date.WeekYear,
            'M' or 'L' => date.Month,
            'd' => date.Day,
            'D' => date.DayOfYear,
            'w' => date.WeekOfYear,
            'W' => date.WeekOfMonth,
            'F' => (date.Day + 6) / 7,
            'u' => date.DayOfWeek == 0 ? 7 : date.DayOfWeek,
            'H' => time.Hours,
            'k' => time.Hours == 0 ? 24 : time.Hours,
            'K' => time.Hours % 12,
            'h' => time.Hours % 12 == 0 ? 12 : time.Hours % 12,
            'm' => time.Minutes,
            's' => time.Seconds,
            _ => time.Milliseconds,
        };
        var name = token.Letter switch
        {
            'G' => date.Year > 0 ? "AD" : "BC",
            'a' => time.Hours < 12 ? "AM" : "PM",
            'E' => JavaDateNames.Weekdays[date.DayOfWeek][..(token.Count < 4 ? 3 : ^0)],
            'M' or 'L' when token.Count >= 3 => JavaDateNames.Months[date.Month - 1][..(token.Count == 3 ? 3 : ^0)],
            _ => null,
        };
        // A two-letter year pattern prints two digits.
        if (name is not null)
            text.Append(name);
        else if (token is { Letter: 'y' or 'Y', Count: 2 })
            text.Append((number % 100).ToString("00", CultureInfo.InvariantCulture));
        else
            text.Append(number.ToString(CultureInfo.InvariantCulture).PadLeft(token.Count, '0'));
    }

    private string Zone(DateToken token, DateTimeOffset instant, TimeSpan offset)
    {
        if (token.Letter == 'z')
        {
            if (_zone.BaseUtcOffset == TimeSpan.Zero && !_zone.SupportsDaylightSavingTime)
                return token.Count < 4 ? "UTC" : "Coordinated Universal Time";
            return _zone.IsDaylightSavingTime(instant) ? _zone.DaylightName : _zone.StandardName;
        }

        if (token.Letter == 'X' && offset == TimeSpan.Zero)
            return "Z";
        var (hours, minutes) = Math.DivRem((int)Math.Abs(offset.TotalMinutes), 60);
        var text = new StringBuilder().Append(offset < TimeSpan.Zero ? '-' : '+').Append(hours.ToString("00", CultureInfo.InvariantCulture));
        if (token is { Letter: 'X', Count: 1 })
            return text.ToString();
        if (token is { Letter: 'X', Count: 3 })
            text.Append(':');
        return text.Append(minutes.ToString("00", CultureInfo.InvariantCulture)).ToString();
    }
}
