using System.Collections.Concurrent;
using Barnabas.Metadata.Image;
using Barnabas.Transport.Quotas;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// Tracks client usage of one quota type and computes throttle times. Clients without a quota are not tracked. Thread-safe; only the metadata publisher calls
/// <see cref="Apply"/>.
/// </summary>
internal sealed class ClientQuotaManager(string key, QuotaWindow window, TimeProvider time, long maxThrottleMs = int.MaxValue)
{
    private const int MaxSensors = 20_000;

    private readonly ConcurrentDictionary<(string User, string ClientId), Sensor> _sensors = new();
    private readonly Sensor _overflow = new(window);
    private volatile QuotaTable _table = new(ClientQuotasImage.Empty, key);

    /// <summary>Whether any quota of this type is configured.</summary>
    public bool IsEnabled => !_table.IsEmpty;

    /// <summary>The number of clients currently tracked.</summary>
    public int SensorCount => _sensors.Count;

    public void Apply(ClientQuotasImage image) => _table = new QuotaTable(image, key);

    /// <summary>Records usage and returns the throttle time in milliseconds, or 0 if the client is within its quota.</summary>
    public int RecordAndGetThrottleMs(string user, string clientId, double value)
    {
        if (_table.IsEmpty)
            return 0;
        var match = _table.Find(user, clientId);
        if (match.IsUnlimited)
            return 0;
        var sensor = SensorOf(match);
        lock (sensor)
        {
            var now = Now();
            sensor.Rate.Record(value, now);
            return (int)Math.Min(maxThrottleMs, sensor.Rate.ThrottleMs(match.Limit, now));
        }
    }

    /// <summary>Records usage without checking the quota. A negative value refunds earlier usage.</summary>
    public void Record(string user, string clientId, double value)
    {
        if (_table.IsEmpty || _table.Find(user, clientId) is not { IsUnlimited: false } match)
            return;
        var sensor = SensorOf(match);
        lock (sensor)
            sensor.Rate.Record(value, Now());
    }

    /// <summary>
    /// Returns the usage that the client's quota allows over the whole quota window, or infinity if there is no quota. Recording a larger value at once always
    /// throttles the client.
    /// </summary>
    public double MaxInWindow(string user, string clientId)
    {
        if (_table.IsEmpty)
            return double.PositiveInfinity;
        var match = _table.Find(user, clientId);
        return match.Limit * Math.Max(1, window.Samples - 1) * window.Size.TotalSeconds;
    }

    private long Now() => time.GetTimestamp() / (time.TimestampFrequency / 1000);

    private Sensor SensorOf(QuotaMatch match)
    {
        var name = (match.User, match.ClientId);
        if (_sensors.TryGetValue(name, out var sensor))
            return sensor;
        if (_sensors.Count >= MaxSensors)
            RemoveIdleSensors();
        // Clients choose their own ids, so the number of sensors is bounded. Beyond the limit, new clients share one sensor.
        return _sensors.Count >= MaxSensors ? _overflow : _sensors.GetOrAdd(name, static (_, w) => new Sensor(w), window);
    }

    /// <summary>Removes the sensors that were idle for a full window. Their rate is 0, the same as a new sensor's.</summary>
    private void RemoveIdleSensors()
    {
        var span = (long)(window.Samples * window.Size.TotalMilliseconds);
        foreach (var (name, sensor) in _sensors)
        {
            bool isOld;
            lock (sensor)
                isOld = Now() - sensor.Rate.LastRecordedMs > span;
            if (isOld)
                _sensors.TryRemove(name, out _);
        }
    }

    private sealed class Sensor(QuotaWindow window)
    {
        public SampledRate Rate { get; } = new(window.Samples, (long)window.Size.TotalMilliseconds);
    }
}

/// <summary>The window over which a quota's rate is measured.</summary>
/// <param name="Samples">The number of samples.</param>
/// <param name="Size">The duration of each sample.</param>
internal readonly record struct QuotaWindow(int Samples, TimeSpan Size);
