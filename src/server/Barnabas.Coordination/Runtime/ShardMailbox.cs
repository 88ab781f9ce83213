using System.Collections.Concurrent;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Runs a shard's events serially on the scheduler's threads. An event must not throw. After each run of events, <c>onPause</c> is called to flush the open
/// batch.
/// </summary>
internal sealed class ShardMailbox(TaskScheduler scheduler, Action onPause)
{
    /// <summary>The maximum number of events to run before flushing the open batch and yielding the thread.</summary>
    private const int MaxEventsPerRun = 256;

    private readonly ConcurrentQueue<Action> _events = new();
    private int _isScheduled;

    public void Post(Action shardEvent)
    {
        _events.Enqueue(shardEvent);
        Wake();
    }

    private void Wake()
    {
        if (Interlocked.CompareExchange(ref _isScheduled, 1, 0) == 0)
        {
            Task.Factory.StartNew(static self => ((ShardMailbox)self!).Run(), this, CancellationToken.None, TaskCreationOptions.DenyChildAttach, scheduler);
        }
    }

    private void Run()
    {
        try
        {
            for (var i = 0; i < MaxEventsPerRun && _events.TryDequeue(out var shardEvent); i++)
                shardEvent();
            onPause();
        }
        catch (OutOfMemoryException e)
        {
            // Even the event's error handling has failed. The shard can neither continue nor reload, and would block its groups while the node looks healthy.
            Environment.FailFast("A coordinator ran out of memory. Raise the memory limit (docs/operate.md#memory).", e);
        }
        Volatile.Write(ref _isScheduled, 0);
        if (!_events.IsEmpty)
            Wake();
    }
}
