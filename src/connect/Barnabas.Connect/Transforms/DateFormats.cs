using Barnabas.Configuration;
using Barnabas.Configuration.Dates;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Transforms;

/// <summary>Java date patterns for transforms. Times are in UTC, and an invalid pattern is reported under its configuration key.</summary>
internal static class DateFormats
{
    /// <exception cref="ConfigException">The pattern is not valid.</exception>
    public static JavaDateFormat Of(string key, string pattern, bool isProleptic = false)
    {
        try
        {
            return new JavaDateFormat(pattern, TimeZoneInfo.Utc, TimeProvider.System) { IsProleptic = isProleptic, IsStrict = true };
        }
        catch (FormatException error)
        {
            throw new ConfigException(key, pattern, $"Expected a valid Java SimpleDateFormat pattern: {error.Message}");
        }
    }

    /// <exception cref="DataException">The text does not match the pattern.</exception>
    public static DateTime Read(this JavaDateFormat format, string text, string pattern) =>
        format.TryRead(text, out var utc)
            ? utc
            : throw new DataException(
                $"Could not parse timestamp: value ({text}) does not match pattern ({pattern})"
                    + (pattern.Contains('S', StringComparison.Ordinal) ? ". S counts milliseconds. To read ISO 8601 with other fractions, omit format." : "")
            );
}
