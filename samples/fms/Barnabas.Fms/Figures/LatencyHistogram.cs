namespace Barnabas.Fms.Figures;

/// <summary>A latency histogram with 1 ms buckets. Values are capped at one minute. Not thread-safe.</summary>
internal sealed class LatencyHistogram
{
    private const int MaxMs = 60_000;

    private readonly long[] _counts = new long[MaxMs + 1];

    public long Count { get; private set; }

    public long Largest { get; private set; }

    public void Add(long milliseconds)
    {
        _counts[Math.Clamp(milliseconds, 0, MaxMs)]++;
        Count++;
        Largest = Math.Max(Largest, milliseconds);
    }

    /// <summary>Returns the latency at a quantile in milliseconds, or 0 if the histogram is empty.</summary>
    public long Percentile(double share)
    {
        var left = (long)Math.Ceiling(Count * share);
        for (var ms = 0; ms <= MaxMs && left > 0; ms++)
            if ((left -= _counts[ms]) <= 0)
                return ms;
        return 0;
    }
}
