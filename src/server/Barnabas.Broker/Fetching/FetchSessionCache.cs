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
    private uint _nextShard;

    public FetchSessionCache(int maxSessions, TimeProvider time, Random random, int processors)
    {
        var count = Math.Max(1, Math.Min(processors / ProcessorsPerShard, maxSessions / MinSlotsPerShard));
        _shards = new FetchSessionShard[count];
        for (var i = 0; i < count; i++)
            _shards[i] = new(i, count, (maxSessions / count) + (i < maxSessions % count ? 1 : 0), time, new Random(random.Next()));
    }

    public int Count => _shards.Sum(shard => shard.Count);

    public FetchSession? Find(int id) => ShardOf((uint)id).Find(id);

    public void Remove(int id) => ShardOf((uint)id).Remove(id)?.Close();

    /// <summary>Creates a session for the partitions. Returns null if there are no partitions or the cache is full.</summary>
    public FetchSession? TryCreate(bool usesTopicIds, IReadOnlyCollection<FetchTarget> targets, bool isFollower)
    {
        if (targets.Count == 0)
            return null;
        var first = Interlocked.Increment(ref _nextShard);
        for (var i = 1; i < _shards.Length && ShardOf(first).IsFull; i++)
            first++;
        // A consumer without a session retries with its next fetch, probably in another shard. A follower must not depend on that.
        for (var i = 0u; i < (isFollower ? _shards.Length : 1); i++)
        {
            if (ShardOf(first + i).TryCreate(usesTopicIds, targets.Count, isFollower, out var evicted) is not { } session)
                continue;
            evicted?.Close();
            session.Put(targets);
            return session;
        }
        return null;
    }

    private FetchSessionShard ShardOf(uint number) => _shards[number % (uint)_shards.Length];
}
