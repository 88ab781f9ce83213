#nullable enable
using System.Collections.Concurrent;

namespace Confluent.Kafka;

/// <summary>A pending call to an application handler.</summary>
internal interface ICallback
{
    void Run();
}

/// <summary>A FIFO queue of application callbacks, run by the thread that polls it. Thread-safe; posting is lock-free if there is no waiter.</summary>
internal sealed class CallbackQueue
{
    private readonly ConcurrentQueue<ICallback> _callbacks = new();
    private readonly Lock _gate = new();
    private volatile TaskCompletionSource _arrival = new();
    private volatile bool _isAwaited;

    public int Count => _callbacks.Count;

    public bool IsEmpty => _callbacks.IsEmpty;

    /// <summary>Completes when a callback is posted or <see cref="Wake"/> is called. It is reset when <see cref="TryRun"/> finds the queue empty.</summary>
    public Task Arrival
    {
        get
        {
            lock (_gate)
            {
                _isAwaited = true;
                // A concurrent Post either sees the flag or has enqueued before the check below.
                Interlocked.MemoryBarrier();
                if (!_callbacks.IsEmpty)
                    _arrival.TrySetResult();
                return _arrival.Task;
            }
        }
    }

    public void Post(ICallback callback)
    {
        _callbacks.Enqueue(callback);
        Interlocked.MemoryBarrier();
        if (_isAwaited)
            Wake();
    }

    public void Post(Action callback) => Post(new Call(callback));

    /// <summary>Wakes any waiter.</summary>
    public void Wake()
    {
        lock (_gate)
            _arrival.TrySetResult();
    }

    /// <summary>Runs the next callback. Returns false if the queue is empty.</summary>
    public bool TryRun()
    {
        var arrival = _arrival;
        var hasArrived = arrival.Task.IsCompleted;
        if (_callbacks.TryDequeue(out var next))
        {
            next.Run();
            return true;
        }
        if (hasArrived)
        {
            lock (_gate)
            {
                if (ReferenceEquals(arrival, _arrival))
                    (_arrival, _isAwaited) = (new TaskCompletionSource(), false);
            }
        }
        return false;
    }

    /// <summary>Runs all queued callbacks, waiting up to the timeout for the first.</summary>
    /// <returns>The number of callbacks that ran.</returns>
    public int Run(TimeSpan timeout)
    {
        var count = 0;
        while (TryRun())
            count++;
        if (count > 0 || timeout == TimeSpan.Zero || !Arrival.Wait(Deadline.Finite(timeout)))
            return count;
        while (TryRun())
            count++;
        return count;
    }

    private sealed class Call(Action action) : ICallback
    {
        public void Run() => action();
    }
}
