using Barnabas.Transport.Quotas;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// Limits the combined byte rate of all replica transfers that share one throttle. The rate is measured over a sampled window, as in Apache Kafka. That window
/// alone would admit ten seconds of traffic at once, so a token bucket also limits bursts to one sample's worth of bytes. Thread-safe.
/// </summary>
/// <param name="window">The window of the rate.</param>
/// <param name="time">The clock.</param>
internal sealed class ByteRateLimiter(QuotaWindow window, TimeProvider time)
{
    /// <summary>The default of all byte rate settings.</summary>
    public const long Unlimited = long.MaxValue;

    private readonly Lock _lock = new();
    private readonly long _startTimestamp = time.GetTimestamp();
    private readonly SampledRate _rate = new(window.Samples, (long)window.Size.TotalMilliseconds);
    private readonly TokenBucket _burst = new(window.Size.TotalSeconds);

    private long NowMs => (long)time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    public bool IsExceeded(long bytesPerSecond)
    {
        if (bytesPerSecond == Unlimited)
            return false;
        if (bytesPerSecond <= 0 || _burst.Take(0, bytesPerSecond, isStrict: true, time) > TimeSpan.Zero)
            return true;
        lock (_lock)
            return _rate.Rate(NowMs) > bytesPerSecond;
    }

    /// <param name="bytes">The bytes copied; negative to refund bytes that were not sent.</param>
    /// <param name="bytesPerSecond">The current limit.</param>
    /// <param name="canBeThrottled">False for traffic that uses the quota but never waits for it. Its excess expires with the window.</param>
    public void Record(int bytes, long bytesPerSecond, bool canBeThrottled = true)
    {
        if (bytes == 0 || bytesPerSecond is Unlimited or <= 0)
            return;
        if (canBeThrottled)
            _burst.Take(bytes, bytesPerSecond, isStrict: false, time);
        lock (_lock)
            _rate.Record(bytes, NowMs);
    }
}
