using System.Text.Json.Nodes;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Tracks which records of a round trip are yet to be sent, acknowledged and received. Thread-safe.</summary>
internal sealed class RoundTripTracker(long total)
{
    // The producer waits at this backlog, which also keeps the 32-bit keys of outstanding records distinct.
    private const int MaxOutstanding = 1_000_000;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _outstanding = [];
    private readonly Queue<long> _failed = new();
    private long _sent;
    private long _acknowledged;
    private long _received;

    public bool IsAcknowledged => Interlocked.Read(ref _acknowledged) >= total;

    public bool IsReceived => Interlocked.Read(ref _received) >= total;

    /// <summary>Returns the index of the next record to send or resend, or null if there is none at present.</summary>
    public long? Next()
    {
        lock (_gate)
        {
            if (_failed.TryDequeue(out var index))
                return index;
            return _sent < total && _outstanding.Count < MaxOutstanding && _outstanding.Add(unchecked((int)_sent)) ? _sent++ : null;
        }
    }

    public void OnAcknowledged() => Interlocked.Increment(ref _acknowledged);

    public void OnFailed(long index)
    {
        lock (_gate)
            _failed.Enqueue(index);
    }

    public void OnReceived(int key)
    {
        lock (_gate)
            if (_outstanding.Remove(key))
                _received++;
    }

    public JsonObject Summarize()
    {
        lock (_gate)
            return new JsonObject { ["totalUniqueSent"] = _sent, ["totalReceived"] = _received };
    }
}
