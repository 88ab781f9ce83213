namespace Barnabas.Connect.Cdc.Events;

/// <summary>Parses and formats dates and times as counts from the Unix epoch, for any year of the proleptic Gregorian calendar.</summary>
internal static class CivilTime
{
    public const long MicrosPerSecond = 1_000_000;
    public const long MicrosPerDay = 86_400 * MicrosPerSecond;

    private const int DaysPerEra = 146_097;
    private const int YearsPerEra = 400;
    private static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    public static long FloorDivide(long value, long divisor) => (value / divisor) - (value % divisor < 0 ? 1 : 0);

    /// <exception cref="ArgumentOutOfRangeException">The month or the day does not exist.</exception>
    public static int Days(int year, int month, int day)
    {
        // The calendar repeats with each era, which makes every year representable.
        var era = (int)FloorDivide(year - 1, YearsPerEra);
        return new DateOnly(year - (era * YearsPerEra), month, day).DayNumber + (era * DaysPerEra) - EpochDay;
    }

    /// <summary>Splits <c>2024-04-22</c> into its numbers.</summary>
    public static (int Year, int Month, int Day) ParseDate(ReadOnlySpan<char> text) => (Number(text[..^6]), Number(text[^5..^3]), Number(text[^2..]));

    /// <summary>Parses <c>[-]H:MM:SS[.ffffff]</c> to microseconds.</summary>
    public static long ParseTime(ReadOnlySpan<char> text)
    {
        if (text[0] == '-')
            return -ParseTime(text[1..]);
        var colon = text.IndexOf(':');
        var seconds = (((Number(text[..colon]) * 60L) + Number(text.Slice(colon + 1, 2))) * 60) + Number(text.Slice(colon + 4, 2));
        var fraction = text.Length > colon + 7 ? text[(colon + 7)..] : "0";
        long micros = Number(fraction);
        for (var digits = fraction.Length; digits < 6; digits++)
            micros *= 10;
        return (seconds * MicrosPerSecond) + micros;
    }

    public static string FormatDate(long days)
    {
        var era = FloorDivide(days + EpochDay, DaysPerEra);
        var (yearOfEra, month, day) = DateOnly.FromDayNumber((int)(days + EpochDay - (era * DaysPerEra)));
        var year = yearOfEra + (era * YearsPerEra);
        return string.Create(CultureInfo.InvariantCulture, $"{(year > 9999 ? "+" : "")}{year:D4}-{month:D2}-{day:D2}");
    }

    /// <summary>Formats a time of day in UTC with a number of fractional digits, or without trailing zeros if that is null.</summary>
    public static string FormatTime(long micros, int? digits)
    {
        var (seconds, rest) = Math.DivRem(micros, MicrosPerSecond);
        var all = rest.ToString("D6", CultureInfo.InvariantCulture).AsSpan();
        var fraction = digits is { } count ? all[..count] : all.TrimEnd('0');
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{seconds / 3600:D2}:{seconds / 60 % 60:D2}:{seconds % 60:D2}{(fraction.IsEmpty ? "" : ".")}{fraction}Z"
        );
    }

    /// <summary>Formats an instant as ISO 8601 in UTC, with the digits of <see cref="FormatTime"/>.</summary>
    public static string FormatInstant(long micros, int? digits)
    {
        var days = FloorDivide(micros, MicrosPerDay);
        return $"{FormatDate(days)}T{FormatTime(micros - (days * MicrosPerDay), digits)}";
    }

    // A timestamp has seven short numbers, for which int.Parse is slow.
    private static int Number(ReadOnlySpan<char> digits)
    {
        var number = digits.IsEmpty ? throw NotANumber(digits) : 0;
        foreach (var digit in digits)
            number = char.IsAsciiDigit(digit) ? checked((number * 10) + (digit - '0')) : throw NotANumber(digits);
        return number;
    }

    private static FormatException NotANumber(ReadOnlySpan<char> text) => new($"'{text}' is not a number.");
}
