namespace Barnabas.Connect.Threading;

internal static class Backoff
{
    /// <summary>Returns the delay before an attempt. Attempts are numbered from 1, and the delay doubles with each attempt, up to the maximum.</summary>
    public static TimeSpan Exponential(TimeSpan initial, TimeSpan max, int attempt) =>
        TimeSpan.FromMilliseconds(Math.Min(max.TotalMilliseconds, initial.TotalMilliseconds * Math.Pow(2, Math.Min(attempt - 1, 62))));
}
