using System.Globalization;
using Barnabas.Connect.Config;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Http.Requests;

/// <summary>Computes the retry backoff.</summary>
internal sealed class RetryDelays(ConfigValues values)
{
    // Within the maximum delay of a timer.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(40);

    private readonly TimeSpan _first = values.GetMilliseconds(RequestKeys.Backoff);
    private readonly TimeSpan _longest = values.GetMilliseconds(RequestKeys.BackoffMax);

    /// <summary>Returns a capped exponential backoff. The cap does not apply to the server's Retry-After.</summary>
    public TimeSpan After(int attempt, TimeSpan? retryAfter)
    {
        var delay = ExponentialBackoff.After(attempt, _first, _longest);
        return retryAfter > delay
            ? retryAfter < Longest
                ? retryAfter.Value
                : Longest
            : delay;
    }

    /// <summary>Returns the Retry-After delay, or null. A date is relative to the server's Date header, if present.</summary>
    public static TimeSpan? ParseRetryAfter(HttpResponseMessage response, DateTimeOffset now)
    {
        if (response.Headers.RetryAfter is { } after)
            return after.Delta ?? after.Date - (response.Headers.Date ?? now);
        // Some servers send fractional or out-of-range seconds.
        return
            response.Headers.NonValidated.TryGetValues("Retry-After", out var texts)
            && double.TryParse(texts.ToString(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            ? TimeSpan.FromSeconds(Math.Min(Math.Ceiling(seconds), Longest.TotalSeconds))
            : null;
    }
}
