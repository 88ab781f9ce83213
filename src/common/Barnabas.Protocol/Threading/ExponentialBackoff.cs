namespace Barnabas.Protocol.Threading;

/// <summary>Calculates retry delays that double up to a maximum.</summary>
public static class ExponentialBackoff
{
    /// <summary>Returns the delay after a number of failures, starting at 1.</summary>
    public static TimeSpan After(int failures, TimeSpan initial, TimeSpan max) =>
        initial.Ticks * Math.Pow(2, Math.Clamp(failures - 1, 0, 62)) is var ticks && ticks < max.Ticks ? TimeSpan.FromTicks((long)ticks) : max;

    /// <summary>Returns the delay that follows another.</summary>
    public static TimeSpan Next(TimeSpan delay, TimeSpan max) => After(2, delay, max);
}
