using System.Text.Json.Nodes;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Counts latencies in milliseconds. Percentiles have four significant digits, which bounds the memory. Thread-safe.</summary>
internal sealed class LatencyDistribution
{
    private const int ExactBelow = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, long> _counts = [];
    private long _count;
    private double _sum;

    public long Count => Volatile.Read(ref _count);

    public void Add(long latencyMs)
    {
        var unit = 1L;
        while (latencyMs / unit >= ExactBelow)
            unit *= 10;
        var bucket = latencyMs / unit * unit;
        lock (_gate)
        {
            _counts[bucket] = _counts.GetValueOrDefault(bucket) + 1;
            _sum += latencyMs;
            _count++;
        }
    }

    /// <summary>Adds the average and the percentiles to a status, and returns it.</summary>
    public JsonObject AddTo(JsonObject status)
    {
        lock (_gate)
        {
            var buckets = _counts.OrderBy(bucket => bucket.Key).ToList();
            status["averageLatencyMs"] = _count == 0 ? 0f : (float)(_sum / _count);
            foreach (var percent in (int[])[50, 95, 99])
            {
                var seen = 0L;
                status[$"p{percent}LatencyMs"] = buckets.Find(bucket => (seen += bucket.Value) * 100 >= _count * percent).Key;
            }
        }

        return status;
    }
}
