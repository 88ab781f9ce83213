using System.Text.RegularExpressions;
using System.Xml;

namespace Barnabas.Configuration;

/// <summary>Parses ISO 8601 durations as Kafka does: days, hours, minutes and seconds, in any letter case, and each with an optional sign.</summary>
internal static partial class IsoDuration
{
    private const string ResetPrefix = "by_duration:";

    /// <summary>Returns null if the text is invalid.</summary>
    public static TimeSpan? Parse(string text)
    {
        var iso = text.ToUpperInvariant().Replace(',', '.').Replace("+", "", StringComparison.Ordinal);
        // XML also has years and months, so it would read P1M as 30 days.
        if (iso.Split('T')[0].AsSpan().ContainsAny('Y', 'M'))
            return null;
        try
        {
            // XML has no negative parts, so they are measured separately.
            var positive = XmlConvert.ToTimeSpan(NegativePart().Replace(iso, "0"));
            return positive - (XmlConvert.ToTimeSpan(NegativePart().Replace(iso, "$1")) - positive);
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns the duration of a <c>by_duration:</c> strategy. Returns null for any other text, and for a negative duration.</summary>
    public static TimeSpan? OfResetStrategy(string strategy) =>
        strategy.StartsWith(ResetPrefix, StringComparison.OrdinalIgnoreCase) && Parse(strategy[ResetPrefix.Length..]) is { Ticks: >= 0 } duration
            ? duration
            : null;

    /// <summary>Subtracts a duration from a time. The result is in Unix milliseconds, and never negative.</summary>
    public static long Before(DateTimeOffset time, TimeSpan duration) => Math.Max(0, time.ToUnixTimeMilliseconds() - (long)duration.TotalMilliseconds);

    [GeneratedRegex("(?<=[PDTHM])-([0-9.]+)")]
    private static partial Regex NegativePart();
}
