namespace Barnabas.WebConsole.Cluster;

/// <summary>
/// Spaces polls so that they take about a tenth of the time. The cost of a poll is that of the fastest recent one, because a stall is not load. Not
/// thread-safe.
/// </summary>
internal sealed class PollSchedule
{
    public static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2);

    // Bounds the time for which a view outlives a revoked ACL.
    public static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    private const int PauseFactor = 10;

    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    private TimeSpan[] _durations = new TimeSpan[3];

    public TimeSpan Pause { get; private set; } = MinPause;

    /// <summary>The age beyond which the next sample is overdue.</summary>
    public TimeSpan MaxAge => Pause + 2 * _durations.Min() + Tolerance;

    /// <param name="duration">The duration of a poll.</param>
    /// <param name="hasTimedOut">Whether it failed or waited for an unavailable broker.</param>
    public void Record(TimeSpan duration, bool hasTimedOut)
    {
        _durations = [.. _durations[1..], hasTimedOut ? TimeSpan.Zero : duration];
        Pause = TimeSpan.FromTicks(Math.Clamp(_durations.Min().Ticks * PauseFactor, MinPause.Ticks, MaxPause.Ticks));
    }
}
