namespace Barnabas.Connect.Tasks;

/// <summary>Fits configured durations, which may be as large as <see cref="long.MaxValue"/> milliseconds, into the range of a timer.</summary>
internal static class TimerLimits
{
    public static TimeSpan Clamp(TimeSpan duration) => TimeSpan.FromMilliseconds(Math.Clamp(duration.TotalMilliseconds, 1, int.MaxValue));
}
