namespace Barnabas.Client;

/// <summary>Implements <see cref="IDisposable"/> on top of asynchronous disposal.</summary>
internal static class Blocking
{
    /// <summary>
    /// Blocks until the task completes. The task must already have left the caller's synchronization context, so that it continues on other threads.
    /// </summary>
    public static void Wait(ValueTask ending)
    {
        if (ending.IsCompletedSuccessfully)
            ending.GetAwaiter().GetResult();
        else
            ending.AsTask().GetAwaiter().GetResult();
    }
}
