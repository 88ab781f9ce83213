using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Tiering;

/// <summary>Repeats one task of a tiered replica: at the task interval, when it is woken, and with a backoff after a failure. Thread-safe.</summary>
/// <param name="action">Completes "Failed to", and precedes the partition.</param>
/// <param name="partition">The partition.</param>
/// <param name="context">The broker's dependencies.</param>
internal sealed class ReplicaLoop(string action, TopicPartition partition, TieringContext context)
{
    private readonly Signal _wake = new(context.Time);
    private volatile int _failures;

    /// <summary>Whether the latest runs have failed. A single failure is usually a leader change or the deletion of the topic.</summary>
    public bool IsFailing => _failures > 1;

    public bool HasLastRunFailed => _failures > 0;

    public void Wake() => _wake.Set();

    /// <param name="step">Returns whether there may be more to do at once.</param>
    /// <param name="stopping">Ends the loop.</param>
    public Task RunAsync(Func<CancellationToken, Task<bool>> step, CancellationToken stopping) =>
        BackgroundLoop.RunAsync($"tiered storage of {partition}", () => RepeatAsync(step, stopping), context.Time, context.Logger, stopping);

    private async Task RepeatAsync(Func<CancellationToken, Task<bool>> step, CancellationToken stopping)
    {
        // The loop may be started under the replica manager's lock.
        await Task.Yield();
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var hasMore = await step(stopping);
                _failures = 0;
                if (!hasMore)
                    await _wake.PauseAsync(context.TaskInterval, stopping);
            }
            catch (Exception error) when (!stopping.IsCancellationRequested || TieringContext.IsExpected(error))
            {
                _failures++;
                if (!TieringContext.IsExpected(error))
                    throw;
                if (IsFailing)
                    context.ReportFailure(action, partition, error);
                await Task.Delay(Backoff(), context.Time, stopping);
            }
        }
    }

    private TimeSpan Backoff()
    {
        var config = context.Config.Current;
        var max = config.GetInterval("remote.log.manager.task.retry.backoff.max.ms");
        var backoff = ExponentialBackoff.After(
            _failures,
            config.GetInterval("remote.log.manager.task.retry.backoff.ms"),
            max < context.TaskInterval ? max : context.TaskInterval
        );
        lock (context.Random)
            return backoff * (1 - (config.GetDouble("remote.log.manager.task.retry.jitter") * context.Random.NextDouble()));
    }
}
