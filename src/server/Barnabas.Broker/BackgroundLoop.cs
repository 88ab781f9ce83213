using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker;

/// <summary>Supervises a long-running loop of the node, so that an unexpected exception cannot end it unnoticed.</summary>
internal static partial class BackgroundLoop
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Runs <paramref name="loop"/> until it returns or <paramref name="stop"/> is cancelled. If it throws, the exception is logged and the loop is restarted
    /// with exponential backoff, so it must leave its state valid for a new run. The returned task never fails.
    /// </summary>
    public static async Task RunAsync(string name, Func<Task> loop, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        var backoff = InitialBackoff;
        while (true)
        {
            var started = time.GetTimestamp();
            try
            {
                await loop();
                return;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception) when (stop.IsCancellationRequested)
            {
                FailedDuringShutdown(logger, name, exception);
                return;
            }
            catch (Exception exception)
            {
                if (time.GetElapsedTime(started) > MaxBackoff)
                    backoff = InitialBackoff;
                Failed(logger, name, (long)backoff.TotalMilliseconds, exception);
            }
            await Task.Delay(backoff, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (stop.IsCancellationRequested)
                return;
            backoff = ExponentialBackoff.Next(backoff, MaxBackoff);
        }
    }

    [LoggerMessage(2140, LogLevel.Error, "Background task {Name} failed. Restarting it in {BackoffMs} ms.")]
    private static partial void Failed(ILogger logger, string name, long backoffMs, Exception exception);

    [LoggerMessage(2141, LogLevel.Warning, "Background task {Name} failed during shutdown.")]
    private static partial void FailedDuringShutdown(ILogger logger, string name, Exception exception);
}
