using System.Globalization;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Converts PostgreSQL times, which count from the year 2000 and cover 4713 BC to 294276 AD, plus infinity. Values outside the <see cref="DateTime"/> years 1
/// to 9999 are available only as text.
/// </summary>
internal static class PostgreSqlTimes
{
    private const long TicksPerMicrosecond = TimeSpan.TicksPerMicrosecond;
    private const long MicrosecondsPerDay = TimeSpan.TicksPerDay / TicksPerMicrosecond;

    // The calendar repeats itself after 400 years.
    private const int DaysPerCycle = 146_097;
    private const int YearsPerCycle = 400;

    private static readonly DateTime Epoch = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly long First = -Epoch.Ticks / TicksPerMicrosecond;
    private static readonly long Last = (DateTime.MaxValue.Ticks - Epoch.Ticks) / TicksPerMicrosecond;

    /// <summary>Converts a timestamp. Returns null outside the years 1 to 9999.</summary>
    public static DateTime? Clock(long microseconds) =>
        microseconds >= First && microseconds <= Last ? new DateTime(Epoch.Ticks + (microseconds * TicksPerMicrosecond), DateTimeKind.Utc) : null;

    /// <summary>Converts a date to its midnight. Returns null outside the years 1 to 9999.</summary>
    public static DateTime? Day(int days) => Clock(days * MicrosecondsPerDay);

    /// <summary>A time as PostgreSQL writes it.</summary>
    /// <param name="microseconds">Microseconds since the year 2000.</param>
    /// <param name="zone">The zone suffix; empty for a timestamp without time zone.</param>
    public static string Text(long microseconds, string zone)
    {
        if (microseconds == long.MaxValue)
            return "infinity";
        if (microseconds == long.MinValue)
            return "-infinity";
        var days = Math.DivRem(microseconds, MicrosecondsPerDay, out var rest);
        if (rest < 0)
            (days, rest) = (days - 1, rest + MicrosecondsPerDay);
        var time = new TimeSpan(rest * TicksPerMicrosecond).ToString(@"hh\:mm\:ss\.ffffff", CultureInfo.InvariantCulture).TrimEnd('0').TrimEnd('.');
        return Date(days, $" {time}{zone}");
    }

    /// <summary>A date as PostgreSQL writes it.</summary>
    public static string Text(int days) =>
        days switch
        {
            int.MaxValue => "infinity",
            int.MinValue => "-infinity",
            _ => Date(days, ""),
        };

    private static string Date(long days, string time)
    {
        var cycles = Math.DivRem(days, DaysPerCycle, out var rest);
        if (rest < 0)
            (cycles, rest) = (cycles - 1, rest + DaysPerCycle);
        var day = Epoch.AddDays(rest);
        var year = day.Year + (cycles * YearsPerCycle);
        var shown = year > 0 ? year : 1 - year;
        return string.Create(CultureInfo.InvariantCulture, $"{shown:D4}-{day:MM-dd}{time}{(year > 0 ? "" : " BC")}");
    }
}
