namespace Barnabas.Connect.Threading;

internal static class Backoff
{
    /// <summary>The delay before an attempt, counted from 1: it doubles with each attempt, up to the maximum.</summary>
    public static TimeSpan Exponential(TimeSpan initial, TimeSpan max, int attempt) =>
        TimeSpan.FromMilliseconds(Math.Min(max.TotalMilliseconds, initial.TotalMilliseconds * Math.Pow(2, Math.Min(attempt - 1, 62))));
}
