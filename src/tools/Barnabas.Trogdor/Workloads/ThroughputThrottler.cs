namespace Barnabas.Trogdor.Workloads;

/// <summary>Limits the send rate to an approximate target, using delays of at least 2 ms.</summary>
/// <param name="targetPerSecond">The target in records per second, or negative for no limit.</param>
/// <param name="time">The clock.</param>
internal sealed class ThroughputThrottler(double targetPerSecond, TimeProvider time)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(2);

    private readonly long _start = time.GetTimestamp();

    /// <summary>Waits if the sender is ahead of the target rate.</summary>
    public ValueTask ThrottleAsync(long sent, CancellationToken cancellationToken)
    {
        if (targetPerSecond < 0)
            return default;
        if (targetPerSecond == 0)
            return new ValueTask(Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken));
        var ahead = TimeSpan.FromSeconds(sent / targetPerSecond) - time.GetElapsedTime(_start);
        return ahead < MinDelay ? default : new ValueTask(Task.Delay(ahead, time, cancellationToken));
    }
}
