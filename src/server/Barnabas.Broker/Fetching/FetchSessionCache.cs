using Barnabas.Broker.Node;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The fetch sessions of a broker, at most max.incremental.fetch.session.cache.slots. On large machines the slots are divided among shards, and a session's id
/// determines its shard. A new session takes a free slot in any shard before it evicts another session. Thread-safe.
/// </summary>
internal sealed class FetchSessionCache
{
    private const int ProcessorsPerShard = 4;

    // With fewer slots, a shard would be a poor sample for choosing the session to evict.
    private const int MinSlotsPerShard = 64;

    private readonly FetchSessionShard[] _shards;
    private readonly Lock _bytesLock = new();

    // For consumers and for followers.
    private readonly long[] _bytes = new long[2];
    private uint _nextShard;

    public FetchSessionCache(int maxSessions, TimeProvider time, Random random, int processors)
    {
        var count = Math.Max(1, Math.Min(processors / ProcessorsPerShard, maxSessions / MinSlotsPerShard));
        _shards = new FetchSessionShard[count];
        for (var i = 0; i < count; i++)
            _shards[i] = new(i, count, (maxSessions / count) + (i < maxSessions % count ? 1 : 0), time, new Random(random.Next()));
    }

    /// <summary>The memory limit for the sessions of consumers, and separately for those of followers. Beyond it, clients fetch without a session.</summary>
    public long MaxBytes { get; init; } = MemoryBudgets.OfProcess.Sessions;

    public int Count => _shards.Sum(shard => shard.Count);

    public FetchSession? Find(int id) => ShardOf((uint)id).Find(id);

    public void Remove(int id) => Close(ShardOf((uint)id).Remove(id));

    /// <summary>Counts a session's current size. Removes the session and returns false if it has grown beyond the limit.</summary>
    public bool TryRecount(FetchSession session)
    {
        if (session.Bytes == session.CountedBytes)
            return true;
        lock (_bytesLock)
        {
            ref var total = ref TotalOf(session.IsFollower);
            if (session.CountedBytes is { } counted && session.Bytes is var bytes && total + bytes - counted <= MaxBytes)
            {
                (total, session.CountedBytes) = (total + bytes - counted, bytes);
                return true;
            }
        }
        Remove(session.Id);
        return false;
    }

    /// <summary>Creates a session for the partitions. Returns null if there are no partitions or the cache is full.</summary>
    public FetchSession? TryCreate(bool usesTopicIds, IReadOnlyCollection<FetchTarget> targets, bool isFollower)
    {
        if (targets.Count == 0 || !TryFree(targets.Sum(FetchSession.BytesOf), isFollower))
            return null;
        var first = Interlocked.Increment(ref _nextShard);
        for (var i = 1; i < _shards.Length && ShardOf(first).IsFull; i++)
            first++;
        // A consumer without a session retries with its next fetch, probably in another shard. A follower must not depend on that.
        for (var i = 0u; i < (isFollower ? _shards.Length : 1); i++)
        {
            if (ShardOf(first + i).TryCreate(usesTopicIds, targets.Count, isFollower, out var evicted) is not { } session)
                continue;
            Close(evicted);
            session.Put(targets);
            return TryRecount(session) ? session : null;
        }
        return null;
    }

    private bool TryFree(long bytes, bool isFollower)
    {
        foreach (var shard in _shards)
        {
            while (!Fits() && shard.RemoveUnused() is { } unused)
                Close(unused);
        }
        return Fits();

        bool Fits() => Volatile.Read(ref TotalOf(isFollower)) + bytes <= MaxBytes;
    }

    private void Close(FetchSession? session)
    {
        if (session is null)
            return;
        lock (_bytesLock)
        {
            TotalOf(session.IsFollower) -= session.CountedBytes ?? 0;
            session.CountedBytes = null;
        }
        session.Close();
    }

    private ref long TotalOf(bool isFollower) => ref _bytes[isFollower ? 1 : 0];

    private FetchSessionShard ShardOf(uint number) => _shards[number % (uint)_shards.Length];
}
