using System.Collections.Concurrent;
using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Runs a shard's events serially on the scheduler's threads. An event handles its own exceptions; if one escapes, the process ends.
/// </summary>
/// <param name="scheduler">Runs the events.</param>
/// <param name="onPause">Called after each run of events, to flush the open batch.</param>
/// <param name="onWakeFailed">Called if a run could not be scheduled. It must post another event later, and must not allocate now.</param>
internal sealed class ShardMailbox(TaskScheduler scheduler, Action onPause, Action onWakeFailed)
{
    /// <summary>The maximum number of events to run before flushing the open batch and yielding the thread.</summary>
    private const int MaxEventsPerRun = 256;

    private readonly ConcurrentQueue<Action> _events = new();
    private int _isRunning;
    private long _progress;

    /// <summary>A number that changes whenever an event completes, or null if there are no events. Thread-safe.</summary>
    public long? PendingEvent => Volatile.Read(ref _isRunning) != 0 || !_events.IsEmpty ? Volatile.Read(ref _progress) : null;

    /// <param name="shardEvent">The event.</param>
    /// <param name="isRequest">
    /// Whether the caller waits for the event, so that the scheduler may run the shard on the caller's thread. Other events get
    /// <see cref="TaskCreationOptions.PreferFairness"/>, because their callers must not be delayed by the shard's disk.
    /// </param>
    public void Post(Action shardEvent, bool isRequest = false)
    {
        _events.Enqueue(shardEvent);
        Wake(isRequest ? TaskCreationOptions.None : TaskCreationOptions.PreferFairness);
    }

    /// <summary>Runs an event on the calling thread, unless the shard is running or has earlier events.</summary>
    /// <returns>Whether the event has run.</returns>
    public bool TryRun(Action shardEvent)
    {
        if (!_events.IsEmpty || Interlocked.Exchange(ref _isRunning, 1) != 0)
            return false;
        RunEvents(shardEvent);
        return true;
    }

    // A scheduled run does not own the mailbox until it starts, because its thread may block first.
    private void Wake(TaskCreationOptions options)
    {
        if (Interlocked.CompareExchange(ref _isRunning, 1, 1) != 0)
            return;
        options |= TaskCreationOptions.DenyChildAttach | TaskCreationOptions.HideScheduler;
        try
        {
            FailurePoint.Reach("coordinator.mailbox.wake");
            Task.Factory.StartNew(static self => ((ShardMailbox)self!).Run(), this, CancellationToken.None, options, scheduler);
        }
        catch (Exception e) when (e is OutOfMemoryException or TaskSchedulerException)
        {
            onWakeFailed();
        }
    }

    private void Run()
    {
        if (!_events.IsEmpty && Interlocked.Exchange(ref _isRunning, 1) == 0)
            RunEvents(first: null);
    }

    private void RunEvents(Action? first)
    {
        try
        {
            first?.Invoke();
            for (var i = 0; i < MaxEventsPerRun && _events.TryDequeue(out var shardEvent); i++)
            {
                shardEvent();
                _progress++;
            }
            onPause();
            _progress++;
        }
        catch (Exception e)
        {
            // Even the event's error handling has failed. The shard can neither continue nor reload, and would block its groups while the node looks healthy.
            FatalError.Exit("A coordinator failed to recover from an error. If it ran out of memory, raise the memory limit (docs/operate.md#memory).", e);
        }
        finally
        {
            Interlocked.Exchange(ref _isRunning, 0);
        }
        if (!_events.IsEmpty)
            Wake(TaskCreationOptions.PreferFairness);
    }
}
