namespace Barnabas.Transport.Quotas;

/// <summary>Tracks connection creation rates per broker, listener and IP address. Thread-safe.</summary>
public sealed class ConnectionRates(int samples, TimeSpan window, TimeProvider time)
{
    private const int MaxAddresses = 10_000;

    private readonly Lock _lock = new();
    private readonly long _windowMs = (long)window.TotalMilliseconds;
    private readonly Dictionary<string, SampledRate> _listeners = new(StringComparer.Ordinal);
    private readonly Dictionary<ConnectionSource, SampledRate> _addresses = [];
    private readonly SampledRate _node = new(samples, (long)window.TotalMilliseconds);
    private volatile ConnectionRateLimits _limits = ConnectionRateLimits.None;

    /// <summary>The limits, which may change at run time.</summary>
    public ConnectionRateLimits Limits
    {
        get => _limits;
        set => _limits = value;
    }

    /// <summary>Counts a connection on a listener. A protected listener is subject only to its own limit.</summary>
    /// <returns>The delay before the listener serves the connection, at most one window.</returns>
    internal TimeSpan Accepted(string listener, bool isProtected)
    {
        var limits = _limits;
        var listenerLimit = limits.Of(listener);
        if (double.IsPositiveInfinity(limits.Node) && double.IsPositiveInfinity(listenerLimit))
            return TimeSpan.Zero;
        lock (_lock)
        {
            var now = Now();
            if (!_listeners.TryGetValue(listener, out var rate))
                _listeners[listener] = rate = new SampledRate(samples, _windowMs);
            return TimeSpan.FromMilliseconds(Math.Max(isProtected ? 0 : Record(_node, limits.Node, now), Record(rate, listenerLimit, now)));
        }
    }

    /// <summary>Counts a connection from an address, unless the address exceeds its quota.</summary>
    /// <returns>The delay before the connection is closed, or zero if it is accepted.</returns>
    internal TimeSpan Accepted(ConnectionSource source)
    {
        var limit = _limits.Of(source.Address);
        if (double.IsPositiveInfinity(limit))
            return TimeSpan.Zero;
        lock (_lock)
        {
            var now = Now();
            if (!_addresses.TryGetValue(source, out var rate))
            {
                if (_addresses.Count >= MaxAddresses)
                    Forget(now);
                // The table is full, so treat this as the address's first connection and accept it.
                if (_addresses.Count >= MaxAddresses)
                    return TimeSpan.Zero;
                _addresses[source] = rate = new SampledRate(samples, _windowMs);
            }
            var throttle = Record(rate, limit, now);
            if (throttle > 0)
                rate.Record(-1, now);
            return TimeSpan.FromMilliseconds(throttle);
        }
    }

    private long Now() => time.GetTimestamp() / (time.TimestampFrequency / 1000);

    private long Record(SampledRate rate, double limit, long now)
    {
        rate.Record(1, now);
        return double.IsPositiveInfinity(limit) ? 0 : Math.Min(_windowMs, rate.ThrottleMs(limit, now));
    }

    private void Forget(long now)
    {
        foreach (var (address, rate) in _addresses)
        {
            if (now - rate.LastRecordedMs > samples * _windowMs)
                _addresses.Remove(address);
        }
    }
}
