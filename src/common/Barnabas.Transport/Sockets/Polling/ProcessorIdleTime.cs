using System.Globalization;

namespace Barnabas.Transport.Sockets.Polling;

/// <summary>The time since boot for which Linux had nothing to run, summed over all CPUs.</summary>
internal static class ProcessorIdleTime
{
    // USER_HZ is 100 on every architecture that .NET supports.
    private const int MillisecondsPerTick = 10;

    /// <returns>Null if the system does not report it.</returns>
    public static TimeSpan? Read()
    {
        try
        {
            return Parse(File.ReadLines("/proc/stat").FirstOrDefault(""));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Adds the idle and iowait columns of the first line of /proc/stat. Sandboxes such as gVisor report only zeros.</summary>
    internal static TimeSpan? Parse(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["cpu", _, _, _, var idle, var waiting, ..]
        && long.TryParse(idle, CultureInfo.InvariantCulture, out var idleTicks)
        && long.TryParse(waiting, CultureInfo.InvariantCulture, out var waitingTicks)
        && idleTicks > 0
            ? TimeSpan.FromMilliseconds((idleTicks + waitingTicks) * MillisecondsPerTick)
            : null;
}
