namespace Barnabas.Storage.Compaction;

/// <summary>Limits all cleaner threads together to <c>log.cleaner.io.max.bytes.per.second</c>. It never blocks: callers pause. Thread-safe.</summary>
internal sealed class IoThrottle(LogServices services)
{
    // Shorter pauses accumulate. Longer ones are split, so that a new limit or an abort takes effect soon.
    private const double MinPauseMs = 10;
    private const double MaxPauseMs = 300;

    private readonly Lock _lock = new();
    private long _updatedMs = services.NowMs;
    private double _excessBytes;
    private double _maxBytesPerSecond = double.MaxValue;

    public void SetLimit(double maxBytesPerSecond)
    {
        lock (_lock)
        {
            Drain();
            _maxBytesPerSecond = Math.Max(1, maxBytesPerSecond);
        }
    }

    /// <summary>Records bytes that were read or written.</summary>
    public void Record(long bytes)
    {
        lock (_lock)
        {
            Drain();
            _excessBytes += bytes;
        }
    }

    /// <summary>How long to pause before the next call; zero if I/O may continue.</summary>
    public TimeSpan NextPause()
    {
        lock (_lock)
        {
            Drain();
            var pauseMs = _excessBytes / _maxBytesPerSecond * 1000;
            return pauseMs < MinPauseMs ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Ceiling(Math.Min(pauseMs, MaxPauseMs)));
        }
    }

    private void Drain()
    {
        var nowMs = services.NowMs;
        _excessBytes = Math.Max(0, _excessBytes - (Math.Max(0, nowMs - _updatedMs) / 1000.0 * _maxBytesPerSecond));
        _updatedMs = nowMs;
    }
}
