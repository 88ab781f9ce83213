namespace Barnabas.Fms.Drill;

/// <summary>
/// Counts readings by device and timestamp. Devices report at a fixed interval, so the expected readings are known independently of those received. Uses no
/// clock. Not thread-safe.
/// </summary>
internal sealed class DeliveryCount(long intervalMs, long untilMs)
{
    private readonly Dictionary<int, Dictionary<long, int>> _devices = [];

    /// <summary>The number of distinct readings received.</summary>
    public long Unique { get; private set; }

    /// <summary>The number of duplicates received.</summary>
    public long Duplicates { get; private set; }

    /// <summary>Counts a reading, unless it is later than the end time.</summary>
    public void Add(int device, long timeMs)
    {
        if (timeMs > untilMs)
            return;
        if (!_devices.TryGetValue(device, out var times))
            _devices[device] = times = [];
        if (times.TryAdd(timeMs, 1))
        {
            Unique++;
            return;
        }

        times[timeMs]++;
        Duplicates++;
    }

    /// <summary>Returns the timestamps of a device's lost readings, from after the given time up to the end time.</summary>
    public IReadOnlyList<long> Missing(int device, long afterMs)
    {
        var missing = new List<long>();
        for (var time = ((afterMs / intervalMs) + 1) * intervalMs; time <= untilMs; time += intervalMs)
            if (!Has(device, time))
                missing.Add(time);
        return missing;
    }

    private bool Has(int device, long timeMs) => _devices.TryGetValue(device, out var times) && times.ContainsKey(timeMs);
}
