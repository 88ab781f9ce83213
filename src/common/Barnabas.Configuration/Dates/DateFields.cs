namespace Barnabas.Configuration.Dates;

/// <summary>
/// The fields parsed from one date string, and the order in which they were set. As in Java's Calendar, if several combinations of fields specify the day, the
/// last complete combination is used. Out-of-range values carry into the next field.
/// </summary>
internal sealed class DateFields(bool isProleptic)
{
    private const string Names = "GyYMwWDdFEaHKmsS";

    private readonly int[] _values = new int[Names.Length];
    private readonly int[] _order = new int[Names.Length];
    private int _count;

    /// <summary>The parsed zone offset, or null to use the reader's time zone.</summary>
    public TimeSpan? Offset { get; set; }

    /// <summary>Whether the two-digit year could fall at either end of the 100-year window.</summary>
    public bool IsYearAmbiguous { get; set; }

    /// <summary>Whether a number is outside the range of its pattern letter.</summary>
    public bool HasInvalidNumber { get; set; }

    /// <summary>Whether a field is out of range, such as the day of 30 February.</summary>
    public bool CarriesOver =>
        HasInvalidNumber
        || (Has('d') && Has('M') && JavaDate.ToDays(Year, Get('M'), Get('d'), isProleptic) >= JavaDate.ToDays(Year, Get('M') + 1, 1, isProleptic));

    private long Year => (Has('y') ? Get('y') : 1970L) is var year && Has('G') && Get('G') == 0 ? 1 - year : year;

    /// <param name="letter">The letter of the pattern.</param>
    /// <param name="value">The field value. Weekdays start at 0 for Sunday, except with the letter u.</param>
    public void Set(char letter, int value)
    {
        (letter, value) = letter switch
        {
            'L' => ('M', value),
            'u' => ('E', value % 7),
            'k' => ('H', value == 24 ? 0 : value),
            'h' => ('K', value == 12 ? 0 : value),
            _ => (letter, value),
        };
        _values[At(letter)] = value;
        _order[At(letter)] = ++_count;
    }

    /// <summary>Converts the fields to a UTC time. Returns null if the result is outside the years 1 to 9999.</summary>
    public DateTime? ToUtc(TimeZoneInfo zone)
    {
        var hours = Order('H') > Math.Max(Order('K'), Order('a')) || (Has('H') && !(Has('K') && Has('a'))) ? Get('H') : Get('K') + (Get('a') * 12);
        var time =
            (hours * (Int128)TimeSpan.TicksPerHour)
            + (Get('m') * (Int128)TimeSpan.TicksPerMinute)
            + (Get('s') * (Int128)TimeSpan.TicksPerSecond)
            + (Get('S') * (Int128)TimeSpan.TicksPerMillisecond);
        if (InRange(DateTime.UnixEpoch.Ticks + (Days() * (Int128)TimeSpan.TicksPerDay) + time) is not { } local)
            return null;
        // As in Java, a time in the daylight saving gap moves forward by an hour.
        var offset = Offset ?? (zone.IsInvalidTime(local) ? zone.BaseUtcOffset : zone.GetUtcOffset(local));
        return InRange((Int128)local.Ticks - offset.Ticks) is { } utc ? DateTime.SpecifyKind(utc, DateTimeKind.Utc) : null;
    }

    private static DateTime? InRange(Int128 ticks) => ticks < DateTime.MinValue.Ticks || ticks > DateTime.MaxValue.Ticks ? null : new DateTime((long)ticks);

    private long Days()
    {
        if (Has('Y') && Order('Y') > Order('y'))
            return WeekDate(Get('Y'), Has('w') ? Get('w') : 1, Get('E'));
        var year = Year;
        var month = Has('M') ? Get('M') : 1;
        var weekday = Order('E');
        var ways = new (char By, int Order)[]
        {
            ('d', Order('d')),
            ('W', Both(Order('W'), weekday)),
            ('F', Both(Order('F'), weekday)),
            ('D', Order('D')),
            ('w', Both(Order('w'), weekday)),
        };
        var best = ways.MaxBy(way => way.Order);
        // No field combination is complete, so use a week or weekday on its own.
        if (best.Order == 0)
            best = new (char By, int Order)[] { ('W', Order('W')), ('F', Math.Max(Order('F'), weekday)), ('w', Order('w')) }.MaxBy(way => way.Order);
        var first = JavaDate.ToDays(year, month, 1, isProleptic);
        return best switch
        {
            (_, 0) => first,
            ('D', _) => JavaDate.ToDays(year, 1, 1, isProleptic) + Get('D') - 1,
            ('w', _) => WeekDate(year, Get('w'), Get('E')),
            ('W', _) => first - JavaDate.WeekdayOf(first) + ((Get('W') - 1) * 7L) + Get('E'),
            ('F', _) => first + ((Get('E') - JavaDate.WeekdayOf(first) + 7) % 7) + (((Has('F') ? Get('F') : 1) - 1) * 7L),
            _ => JavaDate.ToDays(year, month, Get('d'), isProleptic),
        };
    }

    // Weeks start on Sunday, and week 1 contains 1 January.
    private long WeekDate(long year, int week, int weekday)
    {
        var first = JavaDate.ToDays(year, 1, 1, isProleptic);
        return first - JavaDate.WeekdayOf(first) + ((week - 1) * 7L) + weekday;
    }

    private static int Both(int a, int b) => a == 0 || b == 0 ? 0 : Math.Max(a, b);

    private static int At(char letter) => Names.IndexOf(letter, StringComparison.Ordinal);

    private bool Has(char letter) => _order[At(letter)] > 0;

    private int Order(char letter) => _order[At(letter)];

    private int Get(char letter) => _values[At(letter)];
}
