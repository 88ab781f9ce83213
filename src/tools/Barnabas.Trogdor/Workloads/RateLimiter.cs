namespace Barnabas.Trogdor.Workloads;

/// <summary>
/// Paces operations evenly. After a stall, it catches up on at most one second's operations, so that a fault is not followed by a burst. Not thread-safe.
/// </summary>
/// <param name="perSecond">The rate, or a value that is not positive for no limit.</param>
/// <param name="time">The clock.</param>
internal sealed class RateLimiter(double perSecond, TimeProvider time)
{
    private const int YieldInterval = 1024;

    private ThroughputThrottler? _throttler;
    private long _inWindow;
    private long _total;

    /// <summary>Waits until the next operation is due.</summary>
    public async ValueTask WaitAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        // A loop that never has to wait must not keep the REST server from running.
        if (++_total % YieldInterval == 0)
            await Task.Yield();
        if (perSecond <= 0)
            return;
        if (_throttler is not null)
            await _throttler.ThrottleAsync(++_inWindow, stop);
        if (_throttler is null || _inWindow >= perSecond)
            (_throttler, _inWindow) = (new ThroughputThrottler(perSecond, time), 0);
    }
}
