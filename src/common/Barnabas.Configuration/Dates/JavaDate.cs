namespace Barnabas.Configuration.Dates;

/// <summary>
/// A day in Java's calendar: Gregorian since 15 October 1582, Julian before. Weeks begin on Sunday, and the first week of a year is the week that contains 1
/// January.
/// </summary>
/// <param name="Days">Days since 1 January 1970.</param>
/// <param name="Year">The year; 0 is 1 BC.</param>
/// <param name="Month">The month, from 1.</param>
/// <param name="Day">The day of the month, from 1.</param>
/// <param name="IsProleptic">Whether the calendar is Gregorian before 1582 too, as in SQL.</param>
internal readonly record struct JavaDate(long Days, int Year, int Month, int Day, bool IsProleptic)
{
    private const long FirstGregorian = -141_427;

    // From 1 March of the year 0 to 1970, in either calendar.
    private const long GregorianEpoch = 719_468;
    private const long JulianEpoch = 719_470;
    private const int DaysPerFourYears = 1_461;
    private const int DaysPerFourCenturies = 146_097;

    public int YearOfEra => Year > 0 ? Year : 1 - Year;

    /// <summary>The day of the week, starting at 0 for Sunday.</summary>
    public int DayOfWeek => WeekdayOf(Days);

    public int DayOfYear => (int)(Days - ToDays(Year, 1, 1, IsProleptic)) + 1;

    public int WeekYear => IsInNextYearsFirstWeek ? Year + 1 : Year;

    public int WeekOfYear => IsInNextYearsFirstWeek ? 1 : Week(Days, ToDays(Year, 1, 1, IsProleptic));

    public int WeekOfMonth => Week(Days, ToDays(Year, Month, 1, IsProleptic));

    private bool IsInNextYearsFirstWeek => Days - DayOfWeek + 6 >= ToDays(Year + 1, 1, 1, IsProleptic);

    public static JavaDate OfDays(long days, bool isProleptic)
    {
        // Years that begin in March have their leap day at the end.
        var isJulian = days < FirstGregorian && !isProleptic;
        var since = days + (isJulian ? JulianEpoch : GregorianEpoch);
        long year = 0;
        if (!isJulian)
        {
            var cycle = FloorDiv(since, DaysPerFourCenturies);
            since -= cycle * DaysPerFourCenturies;
            var century = Math.Min(since / 36_524, 3);
            since -= century * 36_524;
            year = (cycle * 400) + (century * 100);
        }

        var four = FloorDiv(since, DaysPerFourYears);
        since -= four * DaysPerFourYears;
        var one = Math.Min(since / 365, 3);
        var dayOfYear = (int)(since - (one * 365));
        year += (four * 4) + one;
        var month = ((5 * dayOfYear) + 2) / 153;
        var day = dayOfYear - (((153 * month) + 2) / 5) + 1;
        return month < 10 ? new JavaDate(days, (int)year, month + 3, day, isProleptic) : new JavaDate(days, (int)year + 1, month - 9, day, isProleptic);
    }

    /// <summary>Converts a date to days since the epoch. Out-of-range months and days carry over.</summary>
    public static long ToDays(long year, long month, long day, bool isProleptic)
    {
        var gregorian = CountDays(year, month, day, isJulian: false);
        return gregorian >= FirstGregorian || isProleptic ? gregorian : CountDays(year, month, day, isJulian: true);
    }

    public static int WeekdayOf(long days) => (int)(((days % 7) + 11) % 7);

    private static int Week(long days, long first) => (int)((days - first + WeekdayOf(first)) / 7) + 1;

    private static long CountDays(long year, long month, long day, bool isJulian)
    {
        var months = (year * 12) + month - 3;
        var marchYear = FloorDiv(months, 12);
        var marchMonth = months - (marchYear * 12);
        var leapDays = FloorDiv(marchYear, 4);
        if (!isJulian)
            leapDays += FloorDiv(marchYear, 400) - FloorDiv(marchYear, 100);
        return (marchYear * 365) + leapDays + (((153 * marchMonth) + 2) / 5) + day - 1 - (isJulian ? JulianEpoch : GregorianEpoch);
    }

    private static long FloorDiv(long value, long by) => value >= 0 ? value / by : -((-value + by - 1) / by);
}
