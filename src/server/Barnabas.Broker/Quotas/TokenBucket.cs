namespace Barnabas.Broker.Quotas;

/// <summary>A token bucket that holds up to <c>burstSeconds</c> of its refill rate and can be overdrawn. Thread-safe.</summary>
internal sealed class TokenBucket(double burstSeconds)
{
    private readonly Lock _lock = new();
    private double _tokens = double.PositiveInfinity;
    private double _rate;
    private long _last;

    /// <summary>Takes tokens. In strict mode, takes none if the bucket is already overdrawn.</summary>
    /// <returns>The time until the bucket is no longer overdrawn; zero if enough tokens were available.</returns>
    public TimeSpan Take(double tokens, double perSecond, bool isStrict, TimeProvider time)
    {
        lock (_lock)
        {
            Refill(perSecond, time);
            if (isStrict && _tokens < 0)
                return Wait(perSecond);
            _tokens -= tokens;
            return isStrict || _tokens >= 0 ? TimeSpan.Zero : Wait(perSecond);
        }
    }

    /// <summary>Whether the bucket is full, and therefore equivalent to a new one.</summary>
    public bool IsFull(TimeProvider time)
    {
        lock (_lock)
        {
            Refill(_rate, time);
            return _tokens >= _rate * burstSeconds;
        }
    }

    private TimeSpan Wait(double perSecond) => TimeSpan.FromMilliseconds(Math.Round(Math.Min(int.MaxValue, -_tokens / perSecond * 1000)));

    private void Refill(double perSecond, TimeProvider time)
    {
        var now = time.GetTimestamp();
        _tokens = Math.Min(perSecond * burstSeconds, _tokens + (perSecond * time.GetElapsedTime(_last, now).TotalSeconds));
        _rate = perSecond;
        _last = now;
    }
}
