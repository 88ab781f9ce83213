namespace Barnabas.Fms.Machinery;

/// <summary>Polls for conditions in other processes, which provide no change notification.</summary>
internal static class Waiting
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Polls until the condition is true.</summary>
    /// <exception cref="FmsException">The timeout expires.</exception>
    public static async Task UntilAsync(string what, TimeSpan timeout, TimeProvider time, Func<Task<bool>> condition, CancellationToken stop)
    {
        var begin = time.GetTimestamp();
        while (!await condition())
        {
            if (time.GetElapsedTime(begin) > timeout)
                throw new FmsException($"timed out after {timeout.TotalSeconds:0} s waiting until {what}");
            await Task.Delay(PollInterval, time, stop);
        }
    }
}
