using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Configuration;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Parses the time values of the reset options into Unix epoch milliseconds.</summary>
internal static partial class ResetTimes
{
    /// <summary>Parses <c>YYYY-MM-DDThh:mm:ss.sss</c> with an optional zone offset. Defaults to UTC.</summary>
    /// <exception cref="VerbException">The timestamp is invalid.</exception>
    public static long ParseDateTime(string text)
    {
        if (!Date().IsMatch(text) || !DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            throw new VerbException(
                $"Error parsing timestamp string {text}: write it as 2026-05-04T12:30:00.000, in UTC or followed by a zone offset such as +02:00"
            );
        return time.ToUnixTimeMilliseconds();
    }

    /// <summary>Subtracts an ISO 8601 duration (<c>P1DT2H</c>) from a time.</summary>
    /// <exception cref="VerbException">The duration is invalid.</exception>
    public static long Before(DateTimeOffset now, string duration) =>
        IsoDuration.Before(
            now,
            IsoDuration.Parse(duration)
                ?? throw new VerbException($"Text cannot be parsed to a Duration: {duration}; a day is P1D, two and a half hours are PT2H30M")
        );

    // Require the year first; in other formats the day and month are ambiguous.
    [GeneratedRegex("^[0-9]{4}-[0-9]{2}-[0-9]{2}T")]
    private static partial Regex Date();
}
