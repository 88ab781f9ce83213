namespace Barnabas.Bench.Load;

/// <summary>Decides when a warm-up ends, from successive samples of the broker's CPU time per operation. Has no I/O and no clock.</summary>
/// <param name="limit">The duration after which the warm-up ends even if it has not converged.</param>
internal sealed class SteadyState(TimeSpan limit)
{
    private const int MinWindow = 3;
    private const double MaxFall = 0.03;

    // A burst of JIT compilation raises the cost before it lowers it.
    private const double MaxRise = 0.10;

    private readonly List<double> _samples = [];

    public IReadOnlyList<double> Samples => _samples;

    public TimeSpan Duration { get; private set; }

    public bool HasConverged { get; private set; }

    public bool IsOver => HasConverged || (_samples.Count > 0 && Duration >= limit);

    /// <summary>Adds a sample, and compares the latest window of samples with the window before it.</summary>
    public void Add(double cpuPerOperation, TimeSpan duration)
    {
        _samples.Add(cpuPerOperation);
        Duration += duration;

        // The windows grow with the warm-up, so that the slow end of a long decline is still detected.
        var window = Math.Max(MinWindow, _samples.Count / 4);
        if (_samples.Count < 2 * window)
            return;
        var before = _samples[^(2 * window)..^window].Order().ToList();
        var latest = _samples[^window..].Order().ToList();

        // One unusually low sample cannot hide a decline of the median, and a few high samples cannot hide a decline of the minimum.
        var median = latest[window / 2] / before[window / 2];
        var minimum = latest[0] / before[0];
        HasConverged = median is >= 1 - MaxFall and <= 1 + MaxRise && minimum >= 1 - MaxFall;
    }
}
