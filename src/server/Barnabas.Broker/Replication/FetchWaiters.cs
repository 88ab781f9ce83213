using Barnabas.Broker.Purgatory;

namespace Barnabas.Broker.Replication;

/// <summary>The delayed fetches that watch a partition. Thread-safe.</summary>
internal sealed class FetchWaiters
{
    private readonly HashSet<DelayedFetch> _fetches = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Add(DelayedFetch fetch)
    {
        lock (_fetches)
        {
            _fetches.Add(fetch);
            Volatile.Write(ref _count, _fetches.Count);
        }
    }

    public void Remove(DelayedFetch fetch)
    {
        lock (_fetches)
        {
            _fetches.Remove(fetch);
            Volatile.Write(ref _count, _fetches.Count);
        }
    }

    /// <summary>Notifies the waiting fetches that more bytes are available.</summary>
    public void Wake(int bytes)
    {
        // A fetch that registers concurrently re-checks the end offset afterwards, so no wakeup is lost.
        Interlocked.MemoryBarrier();
        if (Count == 0)
            return;
        lock (_fetches)
        {
            foreach (var fetch in _fetches)
                fetch.OnAppended(bytes);
        }
    }
}
