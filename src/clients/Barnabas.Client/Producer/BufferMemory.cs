using Barnabas.Client.Memory;

namespace Barnabas.Client.Producer;

/// <summary>Tracks <c>buffer.memory</c>. Waiters are served in FIFO order, so a small reservation cannot overtake a larger one. Thread-safe.</summary>
/// <param name="totalBytes">The limit.</param>
/// <param name="share">Lowers the limit to half of its size, but always leaves space for one batch.</param>
internal sealed class BufferMemory(long totalBytes, MemoryShare? share = null)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private long _availableBytes = totalBytes;
    private Exception? _closed;

    public long TotalBytes { get; } = totalBytes;

    public long AvailableBytes
    {
        get
        {
            lock (_gate)
                return _availableBytes;
        }
    }

    /// <summary>Whether a send is waiting for memory. If so, all batches are sent immediately.</summary>
    public bool HasWaiters
    {
        get
        {
            lock (_gate)
                return _waiters.Count > 0;
        }
    }

    public bool TryReserve(int bytes)
    {
        lock (_gate)
        {
            if (_waiters.Count > 0 || !Fits(bytes) || _closed is not null)
                return false;
            _availableBytes -= bytes;
            return true;
        }
    }

    public async Task ReserveAsync(int bytes, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> node;
        lock (_gate)
        {
            if (_closed is not null)
                throw _closed;
            if (_waiters.Count == 0 && Fits(bytes))
            {
                _availableBytes -= bytes;
                return;
            }
            node = _waiters.AddLast(new Waiter(bytes));
        }
        await using var registration = cancellationToken.UnsafeRegister(static (state, token) => ((Waiter)state!).Completion.TrySetCanceled(token), node.Value);
        try
        {
            await node.Value.Completion.Task;
        }
        finally
        {
            lock (_gate)
            {
                if (node.List is not null)
                {
                    _waiters.Remove(node);
                    Serve();
                }
            }
        }
    }

    /// <summary>Counts memory that is already in use, even if it exceeds the limit.</summary>
    public void Overdraw(int bytes)
    {
        lock (_gate)
            _availableBytes -= bytes;
    }

    public void Release(int bytes)
    {
        lock (_gate)
        {
            _availableBytes += bytes;
            Serve();
        }
    }

    /// <summary>Fails all current and future waiters.</summary>
    public void Close(Exception reason)
    {
        lock (_gate)
        {
            _closed = reason;
            foreach (var waiter in _waiters)
                waiter.Completion.TrySetException(reason);
        }
    }

    private bool Fits(int bytes) =>
        bytes <= _availableBytes && (share is null || _availableBytes == TotalBytes || TotalBytes - _availableBytes + bytes <= share.Bytes / 2);

    private void Serve()
    {
        while (_waiters.First is { } first && Fits(first.Value.Bytes))
        {
            _waiters.RemoveFirst();
            if (first.Value.Completion.TrySetResult())
                _availableBytes -= first.Value.Bytes;
        }
    }

    private sealed class Waiter(int bytes)
    {
        public int Bytes { get; } = bytes;

        public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
