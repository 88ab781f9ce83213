using System.Diagnostics;

namespace Barnabas.Bench.Load;

/// <summary>Waits for a condition that a broker will make true.</summary>
internal static class Poll
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <exception cref="BenchException">The timeout expired.</exception>
    public static async Task UntilAsync(string description, Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        var begin = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(begin) > Timeout)
                throw new BenchException($"timed out after {Timeout.TotalSeconds} s while waiting for {description}");
            await Task.Delay(Interval, cancellationToken);
        }
    }
}
