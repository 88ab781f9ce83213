namespace Barnabas.Transport.Server;

/// <summary>
/// Limits the memory of large requests across connections (<c>queued.max.request.bytes</c>). A connection reserves memory in steps while a request arrives,
/// and is not read while it waits. One request at a time may exceed the limit, because partly received requests would otherwise wait for each other
/// forever. Thread-safe.
/// </summary>
internal sealed class RequestMemory(long maxBytes)
{
    /// <summary>Requests up to this size fit in a connection's receive buffer and do not count toward the limit.</summary>
    internal const int LargestExemptBytes = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly List<Waiter> _waiters = [];
    private long _reservedBytes;
    private object? _overLimit;

    public long MaxBytes => maxBytes;

    public long ReservedBytes => Interlocked.Read(ref _reservedBytes);

    public bool HasWaiters
    {
        get
        {
            lock (_lock)
                return _waiters.Count > 0;
        }
    }

    /// <summary>Reserves more memory for the request that <paramref name="reader"/> is receiving. Readers are served in order.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled, and nothing was reserved.</exception>
    public Task ReserveAsync(object reader, int bytes, CancellationToken cancellationToken)
    {
        Waiter waiter;
        lock (_lock)
        {
            if ((_waiters.Count == 0 || _overLimit == reader) && TryReserveLocked(reader, bytes))
                return Task.CompletedTask;
            _waiters.Add(waiter = new Waiter(reader, bytes));
        }
        return WaitAsync(waiter, cancellationToken);
    }

    /// <summary>Reports that a reader's request is complete or abandoned. Its memory stays reserved until <see cref="Release"/>.</summary>
    public void EndRequest(object reader)
    {
        lock (_lock)
        {
            if (_overLimit != reader)
                return;
            _overLimit = null;
            ServeWaitersLocked();
        }
    }

    public void Release(int bytes)
    {
        lock (_lock)
        {
            _reservedBytes -= bytes;
            ServeWaitersLocked();
        }
    }

    private async Task WaitAsync(Waiter waiter, CancellationToken cancellationToken)
    {
        try
        {
            await using var registration = cancellationToken.UnsafeRegister(_ => Cancel(waiter, cancellationToken), null);
            await waiter.Task;
        }
        catch (OutOfMemoryException)
        {
            Cancel(waiter, new CancellationToken(canceled: true));
            if (waiter.Task.IsCompletedSuccessfully)
            {
                Release(waiter.Bytes);
                EndRequest(waiter.Reader);
            }
            throw;
        }
    }

    private void Cancel(Waiter waiter, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (!_waiters.Remove(waiter))
                return;
            waiter.SetCanceled(cancellationToken);
            ServeWaitersLocked();
        }
    }

    private void ServeWaitersLocked()
    {
        var served = 0;
        while (served < _waiters.Count && TryReserveLocked(_waiters[served].Reader, _waiters[served].Bytes))
            _waiters[served++].SetResult();
        _waiters.RemoveRange(0, served);
    }

    private bool TryReserveLocked(object reader, int bytes)
    {
        if (_reservedBytes + bytes > maxBytes && _overLimit != reader)
        {
            if (_overLimit is not null || _reservedBytes > maxBytes)
                return false;
            _overLimit = reader;
        }
        _reservedBytes += bytes;
        return true;
    }

    private sealed class Waiter(object reader, int bytes) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public object Reader => reader;

        public int Bytes => bytes;
    }
}
