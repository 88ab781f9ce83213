using Barnabas.Broker.Purgatory;

namespace Barnabas.Broker.Replication;

/// <summary>The entry of a partition in a fetch session, which skips the partition until it changes.</summary>
internal interface IIdleFetch
{
    /// <summary>Whether a fetch of the session is waiting.</summary>
    bool IsWaiting { get; }

    /// <summary>Makes the fetch session read the partition again. Must not block, or call <see cref="FetchWaiters"/>.</summary>
    /// <param name="bytes">The number of bytes that became readable, or <see cref="DelayedFetch.Interrupt"/>.</param>
    /// <returns>Whether the entry also needs the next notification.</returns>
    bool Resume(int bytes);
}

/// <summary>
/// The delayed fetches that watch a partition, and the fetch sessions that skip it. A caller that adds either must then check that the partition has not
/// changed since it was read. Thread-safe. The lock is taken after the log's append lock and before a fetch session's lock.
/// </summary>
internal sealed class FetchWaiters
{
    private readonly HashSet<DelayedFetch> _fetches = [];
    private HashSet<IIdleFetch>? _idle;
    private volatile bool _isEmpty = true;

    public bool IsEmpty => _isEmpty;

    /// <summary>The number of fetches that are waiting for the partition.</summary>
    public int Count
    {
        get
        {
            if (_isEmpty)
                return 0;
            lock (_fetches)
                return _fetches.Count + (_idle?.Count(entry => entry.IsWaiting) ?? 0);
        }
    }

    public void Add(DelayedFetch fetch)
    {
        lock (_fetches)
        {
            _fetches.Add(fetch);
            _isEmpty = false;
        }
    }

    public void Add(IIdleFetch entry)
    {
        lock (_fetches)
        {
            (_idle ??= []).Add(entry);
            _isEmpty = false;
        }
    }

    public void Remove(DelayedFetch fetch)
    {
        lock (_fetches)
        {
            _fetches.Remove(fetch);
            UpdateIsEmpty();
        }
    }

    public void Remove(IIdleFetch entry)
    {
        lock (_fetches)
        {
            _idle?.Remove(entry);
            UpdateIsEmpty();
        }
    }

    /// <summary>Notifies the waiting fetches and the fetch sessions of a change that is already visible to readers.</summary>
    /// <param name="bytes">The number of bytes that became readable, or <see cref="DelayedFetch.Interrupt"/>. With 0, no wait ends.</param>
    public void Wake(int bytes)
    {
        // A fetch that registers concurrently re-checks the partition afterwards, so no wakeup is lost.
        Interlocked.MemoryBarrier();
        if (_isEmpty)
            return;
        lock (_fetches)
        {
            foreach (var fetch in _fetches)
                fetch.OnAppended(bytes);
            if (_idle is not { Count: > 0 })
                return;
            foreach (var entry in _idle)
            {
                if (!entry.Resume(bytes))
                    _idle.Remove(entry);
            }
            UpdateIsEmpty();
        }
    }

    private void UpdateIsEmpty() => _isEmpty = _fetches.Count == 0 && _idle is not { Count: > 0 };
}
