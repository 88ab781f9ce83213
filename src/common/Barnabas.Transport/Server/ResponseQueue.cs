using System.Threading.Tasks.Sources;

namespace Barnabas.Transport.Server;

/// <summary>
/// Holds the responses of one connection in request order. Each request has a slot in a ring buffer. Slots are filled in any order, and the write loop removes
/// them from the head. <see cref="Signal"/> runs the write loop on the caller's thread; the other methods only take the lock.
/// </summary>
internal sealed class ResponseQueue : IValueTaskSource<bool>
{
    // At either limit, further requests stay in the socket.
    private const int MaxInFlightRequests = 256;
    private const long MaxUnsentBytes = 256 * 1024;

    private readonly Lock _lock = new();
    private Slot[] _slots = new Slot[4];
    private long _head;
    private long _tail;
    private long _unsentBytes;
    private bool _closed;
    private bool _writerWaits;
    private int _processingCount;
    private TaskCompletionSource? _capacityAvailable;
    private TaskCompletionSource? _idle;
    private ManualResetValueTaskSourceCore<bool> _ready;

    /// <summary>The number of dispatched requests whose responses have not been sent.</summary>
    public int InFlight
    {
        get
        {
            lock (_lock)
                return (int)(_tail - _head);
        }
    }

    /// <summary>Whether any dispatched request has no response yet.</summary>
    public bool IsProcessing => Volatile.Read(ref _processingCount) > 0;

    /// <summary>Whether a response is waiting to be sent.</summary>
    public bool HasUnsent
    {
        get
        {
            lock (_lock)
                return _unsentBytes > 0;
        }
    }

    /// <summary>Whether another request can be dispatched. If not, call <see cref="WaitForCapacityAsync"/>.</summary>
    public bool HasCapacity
    {
        get
        {
            lock (_lock)
                return HasCapacityLocked();
        }
    }

    /// <summary>Completes when the queue has capacity or is closed.</summary>
    public Task WaitForCapacityAsync()
    {
        lock (_lock)
        {
            if (_closed || HasCapacityLocked())
                return Task.CompletedTask;
            _capacityAvailable ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _capacityAvailable.Task;
        }
    }

    /// <summary>Completes when no request is being processed and the ready responses are being sent, or when the queue is closed.</summary>
    public Task WaitUntilIdleAsync()
    {
        lock (_lock)
        {
            if (_closed || _processingCount == 0)
                return Task.CompletedTask;
            _idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _idle.Task;
        }
    }

    /// <summary>Reserves the next response slot, or returns -1 if the queue is closed.</summary>
    public long Enter()
    {
        lock (_lock)
        {
            // The queue closed after the caller checked, so the request is dropped.
            if (_closed)
                return -1;
            if (_tail - _head == _slots.Length)
                GrowLocked();
            _slots[_tail & (_slots.Length - 1)] = default;
            _processingCount++;
            return _tail++;
        }
    }

    /// <summary>Fills a slot. Null means that the request has no response.</summary>
    public void Complete(long place, IOutgoingFrame? frame)
    {
        lock (_lock)
        {
            if (!_closed)
            {
                _slots[place & (_slots.Length - 1)] = new Slot(true, frame);
                _processingCount--;
                _unsentBytes += frame?.LengthInBytes ?? 0;
                return;
            }
        }
        frame?.Dispose();
    }

    /// <summary>
    /// Wakes the write loop if the response at the head of the queue is ready. Then, if no request is being processed, wakes any caller that is waiting for the
    /// queue to become idle.
    /// </summary>
    public void Signal()
    {
        bool wakesWriter;
        TaskCompletionSource? idle = null;
        lock (_lock)
        {
            wakesWriter = _writerWaits && (_closed || HeadReadyLocked());
            if (wakesWriter)
                _writerWaits = false;
            if (_idle is not null && (_closed || _processingCount == 0))
                (idle, _idle) = (_idle, null);
        }
        if (wakesWriter)
            _ready.SetResult(!_closed);
        idle?.TrySetResult();
    }

    /// <summary>Waits until the response at the head of the queue is ready. Called only by the write loop.</summary>
    /// <returns>False once closed.</returns>
    public ValueTask<bool> WaitForReadyAsync()
    {
        lock (_lock)
        {
            if (_closed)
                return new ValueTask<bool>(false);
            if (HeadReadyLocked())
                return new ValueTask<bool>(true);
            _ready.Reset();
            _writerWaits = true;
            return new ValueTask<bool>(this, _ready.Version);
        }
    }

    /// <summary>
    /// Moves ready responses from the head of the queue into <paramref name="frames"/>, up to a total of <paramref name="maxBytes"/>. The first response is
    /// moved even if it exceeds that limit.
    /// </summary>
    public void Dequeue(List<IOutgoingFrame> frames, long maxBytes)
    {
        lock (_lock)
        {
            var bytes = 0L;
            while (HeadReadyLocked() && bytes < maxBytes)
            {
                ref var slot = ref _slots[_head & (_slots.Length - 1)];
                if (slot.Frame is { } frame)
                {
                    frames.Add(frame);
                    bytes += frame.LengthInBytes;
                }
                slot = default;
                _head++;
            }
            if (bytes == 0)
                SignalCapacityLocked();
        }
    }

    /// <summary>Records that bytes have been sent.</summary>
    public void Sent(long bytes)
    {
        lock (_lock)
        {
            _unsentBytes -= bytes;
            SignalCapacityLocked();
        }
    }

    /// <summary>Stops both loops and disposes the queued responses. Responses that complete later are disposed immediately.</summary>
    public void Close()
    {
        Slot[] dropped;
        lock (_lock)
        {
            if (_closed)
                return;
            _closed = true;
            (dropped, _slots) = (_slots, []);
            _head = _tail = 0;
            _processingCount = 0;
            _capacityAvailable?.TrySetResult();
        }
        foreach (var slot in dropped)
            slot.Frame?.Dispose();
        Signal();
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _ready.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _ready.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _ready.OnCompleted(continuation, state, token, flags);

    private bool HeadReadyLocked() => _head < _tail && _slots[_head & (_slots.Length - 1)].IsFilled;

    private bool HasCapacityLocked() => _tail - _head < MaxInFlightRequests && _unsentBytes < MaxUnsentBytes;

    private void SignalCapacityLocked()
    {
        if (_capacityAvailable is not null && HasCapacityLocked())
        {
            _capacityAvailable.TrySetResult();
            _capacityAvailable = null;
        }
    }

    private void GrowLocked()
    {
        var larger = new Slot[_slots.Length * 2];
        for (var i = _head; i < _tail; i++)
            larger[i & (larger.Length - 1)] = _slots[i & (_slots.Length - 1)];
        _slots = larger;
    }

    private readonly record struct Slot(bool IsFilled, IOutgoingFrame? Frame);
}
