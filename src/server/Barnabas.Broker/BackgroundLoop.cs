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
    /// with exponential backoff, so it must leave its state valid for a new run. If it cannot be restarted, the process ends.
    /// </summary>
    public static async Task RunAsync(string name, Func<Task> loop, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        try
        {
            for (var backoff = InitialBackoff; ; backoff = ExponentialBackoff.Next(backoff, MaxBackoff))
            {
                var started = time.GetTimestamp();
                Task? running = null;
                Exception failure;
                try
                {
                    await (running = loop());
                    return;
                }
                // If the await itself has failed, the loop is still running and must not be started again.
                catch (Exception exception) when (running is not { IsCompleted: false })
                {
                    failure = exception;
                }
                if (stop.IsCancellationRequested)
                {
                    if (failure is not OperationCanceledException)
                        FailedDuringShutdown(logger, name, failure);
                    return;
                }
                if (time.GetElapsedTime(started) > MaxBackoff)
                    backoff = InitialBackoff;
                var isLogged = TryLog(logger, name, backoff, failure);
                await Task.Delay(backoff, time, stop).Ended();
                if (!isLogged)
                    Failed(logger, name, 0, failure);
                if (stop.IsCancellationRequested)
                    return;
            }
        }
        catch (Exception exception)
        {
            FatalError.Exit("Failed to restart a background task.", exception);
        }
    }

    /// <returns>False if logging has failed, as it can while memory is exhausted.</returns>
    private static bool TryLog(ILogger logger, string name, TimeSpan backoff, Exception failure)
    {
        try
        {
            FailurePoint.Reach("replica.loop.log");
            Failed(logger, name, (long)backoff.TotalMilliseconds, failure);
            return true;
        }
        catch (Exception exception) when (exception is OutOfMemoryException or AggregateException)
        {
            return false;
        }
    }

    [LoggerMessage(2140, LogLevel.Error, "Background task {Name} failed. Restarting it in {BackoffMs} ms.")]
    private static partial void Failed(ILogger logger, string name, long backoffMs, Exception exception);

    [LoggerMessage(2141, LogLevel.Warning, "Background task {Name} failed during shutdown.")]
    private static partial void FailedDuringShutdown(ILogger logger, string name, Exception exception);
}
