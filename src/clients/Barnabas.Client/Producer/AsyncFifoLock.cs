using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Producer;

/// <summary>An asynchronous lock that is granted in call order. Thread-safe.</summary>
internal sealed class AsyncFifoLock
{
    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;
    private int _count;

    /// <summary>Whether there are no waiters.</summary>
    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Completes when all currently queued callers have finished.</summary>
    public Task WhenDrained()
    {
        lock (_gate)
            return _last;
    }

    /// <summary>Queues the caller, which holds the lock once <see cref="Place.Turn"/> completes.</summary>
    public Place Enter()
    {
        lock (_gate)
        {
            _count++;
            var place = new Place(this, _last);
            _last = place.Done.Joined();
            return place;
        }
    }

    /// <summary>A caller's position in the queue. Dispose it to release the lock or stop waiting.</summary>
    public sealed class Place(AsyncFifoLock line, Task turn) : IDisposable
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _hasLeft;

        /// <summary>Completes when all earlier callers have finished.</summary>
        public Task Turn { get; } = turn;

        public Task Done => _done.Task;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _hasLeft, true))
                return;
            lock (line._gate)
                line._count--;
            // A caller that cancels early must not let later callers overtake earlier ones.
            if (Turn.IsCompleted)
                _done.TrySetResult();
            else
                _ = PassOnAsync();
        }

        private async Task PassOnAsync()
        {
            await Turn;
            _done.TrySetResult();
        }
    }
}
