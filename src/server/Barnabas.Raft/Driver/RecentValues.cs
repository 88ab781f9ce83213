namespace Barnabas.Raft.Driver;

/// <summary>Summarizes the values of the last 30 to 60 seconds, like Kafka's sampled statistics with their default windows. Thread-safe.</summary>
internal sealed class RecentValues(TimeProvider time)
{
    private const double WindowSeconds = 30;

    private readonly Lock _lock = new();
    private readonly long _startedAt = time.GetTimestamp();
    private long _windowIndex;
    private Window _current;
    private Window _previous;

    internal void Record(double value)
    {
        lock (_lock)
        {
            Rotate();
            _current = new Window(_current.Count + 1, _current.Sum + value, Math.Max(_current.Max, value));
        }
    }

    /// <returns>Zeros if there is no recent value.</returns>
    internal (double PerSecond, double Average, double Max) Read()
    {
        lock (_lock)
        {
            var seconds = Rotate();
            var sum = _current.Sum + _previous.Sum;
            return (sum / seconds, sum / Math.Max(1, _current.Count + _previous.Count), Math.Max(_current.Max, _previous.Max));
        }
    }

    /// <returns>The seconds that the two windows cover, at least one whole window.</returns>
    private double Rotate()
    {
        var elapsed = time.GetElapsedTime(_startedAt).TotalSeconds;
        var index = (long)(elapsed / WindowSeconds);
        if (index != _windowIndex)
        {
            _previous = index == _windowIndex + 1 ? _current : default;
            _current = default;
            _windowIndex = index;
        }
        return index == 0 ? WindowSeconds : WindowSeconds + (elapsed % WindowSeconds);
    }

    private readonly record struct Window(long Count, double Sum, double Max);
}
