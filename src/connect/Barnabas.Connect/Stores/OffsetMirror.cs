using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Stores;

/// <summary>
/// Copies offsets to a secondary store without delaying the caller. One write is in flight at a time; newer offsets replace those that wait. Thread-safe.
/// </summary>
/// <param name="target">The secondary store. It must apply writes in the order of the calls.</param>
/// <param name="failed">Receives the reason why offsets were not copied.</param>
internal sealed class OffsetMirror(IOffsetStore target, Action<string> failed)
{
    private const int MaxPending = 100_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<ByteKey, byte[]?> _pending = [];
    private readonly CancellationTokenSource _closed = new();
    private Task _writing = Task.CompletedTask;
    private bool _isWriting;
    private bool _isFull;
    private bool _isClosed;

    public void Add(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values)
    {
        lock (_gate)
        {
            foreach (var (key, value) in values)
            {
                if (_pending.Count < MaxPending || _pending.ContainsKey(new ByteKey(key)))
                    _pending[new ByteKey(key)] = value;
                else if (!Interlocked.Exchange(ref _isFull, true))
                    failed($"more than {MaxPending} offsets are waiting");
            }

            if (_isWriting)
                return;
            _isWriting = true;
            _writing = WriteAsync();
        }
    }

    /// <summary>Writes tombstones for the keys to the secondary store. No copy that was added earlier for those keys is written after the tombstones.</summary>
    public Task RemoveAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            foreach (var key in keys)
                _pending.Remove(new ByteKey(key));
            return target.SetAsync([.. keys.Select(key => new KeyValuePair<byte[], byte[]?>(key, null))], cancellationToken);
        }
    }

    /// <summary>Waits for the outstanding copies up to a timeout, and discards the rest: a late copy could restore an offset that was reset.</summary>
    public async Task CloseAsync(TimeSpan timeout, TimeProvider time)
    {
        Task writing;
        lock (_gate)
            writing = _writing;
        await writing.CompletesWithinAsync(timeout, time);
        bool isUnfinished;
        lock (_gate)
            (isUnfinished, _isClosed) = (_isWriting && !_isClosed, true);
        await _closed.CancelLaterAsync();
        if (!isUnfinished)
            return;
        failed("the task stopped before the write had finished");
        await target.DiscardPendingAsync();
    }

    private async Task WriteAsync()
    {
        OneThread.LeaveCallersContext();
        while (true)
        {
            try
            {
                if (StartWrite() is not { } write)
                    return;
                await write;
            }
            catch (Exception error)
            {
                if (!_closed.IsCancellationRequested)
                    failed(error.Message);
            }
        }
    }

    private Task? StartWrite()
    {
        lock (_gate)
        {
            List<KeyValuePair<byte[], byte[]?>> values = [.. _pending.Select(entry => KeyValuePair.Create(entry.Key.Bytes, entry.Value))];
            _pending.Clear();
            _isFull = false;
            _isWriting = values.Count > 0 && !_isClosed;
            return _isWriting ? target.SetAsync(values, _closed.Token) : null;
        }
    }
}
