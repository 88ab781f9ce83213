namespace Barnabas.Connect.Tasks;

/// <summary>
/// Decides when a sink is flushed and its offsets are committed. A configured interval is fixed. The default one is extended for a sink that has nothing to
/// commit, or whose flushes are slow or fail. No I/O; not thread-safe.
/// </summary>
internal sealed class FlushSchedule(TimeSpan interval, bool isAdaptive)
{
    // Flushes take at most a twentieth of a task's time.
    private const int CostFactor = 20;
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private TimeSpan _extended;

    /// <summary>The minimum time between the starts of two flushes.</summary>
    public TimeSpan Interval => _extended > interval ? _extended : interval;

    /// <summary>Whether a flush is due, given that <see cref="Interval"/> has passed.</summary>
    public bool IsDue(TimeSpan elapsed, bool hasWork) => hasWork || !isAdaptive || elapsed >= MaxInterval;

    /// <summary>Shortens a poll that would delay the next flush.</summary>
    public TimeSpan Limit(TimeSpan pollTime, TimeSpan elapsed) =>
        isAdaptive && elapsed < Interval && Interval - elapsed < pollTime ? Interval - elapsed : pollTime;

    public void OnFlushed(TimeSpan duration) => Adapt(duration * CostFactor);

    /// <summary>Backs off, because each failure delivers the unflushed records again.</summary>
    public void OnFailed() => Adapt(Interval * 2);

    private void Adapt(TimeSpan wanted)
    {
        if (isAdaptive)
            _extended = wanted < MaxInterval ? wanted : MaxInterval;
    }
}
