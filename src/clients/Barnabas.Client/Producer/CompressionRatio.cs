namespace Barnabas.Client.Producer;

/// <summary>
/// Estimates a topic's compression ratio as Kafka does: adapts quickly to worse ratios and slowly to better ones. Read by any thread; written only by the
/// sender loop.
/// </summary>
internal sealed class CompressionRatio
{
    private const double WorseStep = 0.05;
    private const double BetterStep = 0.005;
    private const double SafetyFactor = 1.05;
    private double _ratio = 1;

    /// <summary>The estimated ratio, including a safety margin.</summary>
    public double Estimate => Volatile.Read(ref _ratio) * SafetyFactor;

    public void Observe(double observed)
    {
        var current = _ratio;
        Volatile.Write(ref _ratio, observed > current ? Math.Max(current + WorseStep, observed) : Math.Max(current - BetterStep, observed));
    }

    /// <summary>Resets the estimate to "no compression" after a batch turned out too large.</summary>
    public void Reset(double observed) => Volatile.Write(ref _ratio, Math.Max(1, observed));
}
