using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Replication;

/// <summary>Requests waiting for the high watermark to reach an offset. Thread-safe; continuations run asynchronously.</summary>
internal sealed class CommitWaiters
{
    private readonly PriorityQueue<TaskCompletionSource<bool>, long> _waiters = new();
    private int _count;

    /// <summary>Adds a waiter. The caller must then check whether the offset is already committed.</summary>
    /// <returns>True when all records below the offset are committed; false if this broker is no longer the leader.</returns>
    public Task<bool> Add(long offset)
    {
        var waiter = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiters)
        {
            _waiters.Enqueue(waiter, offset);
            Volatile.Write(ref _count, _waiters.Count);
        }
        return waiter.Task.Joined();
    }

    public void CompleteUpTo(long highWatermark)
    {
        if (Volatile.Read(ref _count) == 0)
            return;
        lock (_waiters)
        {
            while (_waiters.TryPeek(out var waiter, out var offset) && offset <= highWatermark)
            {
                _waiters.Dequeue();
                waiter.TrySetResult(true);
            }
            Volatile.Write(ref _count, _waiters.Count);
        }
    }

    public void FailAll()
    {
        lock (_waiters)
        {
            while (_waiters.TryDequeue(out var waiter, out _))
                waiter.TrySetResult(false);
            Volatile.Write(ref _count, 0);
        }
    }
}
