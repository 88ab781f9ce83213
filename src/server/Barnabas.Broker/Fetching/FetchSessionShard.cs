namespace Barnabas.Broker.Fetching;

/// <summary>
/// A part of the <see cref="FetchSessionCache"/>. If the shard is full, a new session evicts one that has been unused for two minutes. Otherwise it evicts a
/// smaller session that is older than two minutes, except that a follower can evict any consumer and a consumer cannot evict a follower (KIP-227). As in Kafka,
/// a session's age and size are those at its last use. Thread-safe.
/// </summary>
/// <param name="index">The remainder of this shard's session ids when divided by the number of shards.</param>
/// <param name="shards">The number of shards.</param>
/// <param name="maxSessions">The number of slots.</param>
/// <param name="time">The clock.</param>
/// <param name="random">The source of session ids, used only by this shard.</param>
internal sealed class FetchSessionShard(int index, int shards, int maxSessions, TimeProvider time, Random random)
{
    private static readonly TimeSpan EvictionAge = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, LinkedListNode<Slot>> _byId = [];
    private readonly LinkedList<Slot> _byLastUse = [];
    private readonly SortedSet<Rank> _byRank = [];
    private volatile int _count;

    public int Count => _count;

    public bool IsFull => _count >= maxSessions;

    public FetchSession? Find(int id)
    {
        lock (_lock)
        {
            if (!_byId.TryGetValue(id, out var node))
                return null;
            ref var slot = ref node.ValueRef;
            slot.LastUsedTimestamp = time.GetTimestamp();
            _byLastUse.Remove(node);
            _byLastUse.AddLast(node);
            var rank = slot.Rank with { IsNew = time.GetElapsedTime(slot.CreatedTimestamp, slot.LastUsedTimestamp) <= EvictionAge, Size = slot.Session.Count };
            if (rank != slot.Rank)
            {
                _byRank.Remove(slot.Rank);
                _byRank.Add(slot.Rank = rank);
            }
            return slot.Session;
        }
    }

    /// <returns>The removed session, which the caller must close; null if the id is unknown.</returns>
    public FetchSession? Remove(int id)
    {
        lock (_lock)
        {
            if (!_byId.Remove(id, out var node))
                return null;
            _byLastUse.Remove(node);
            _byRank.Remove(node.Value.Rank);
            _count = _byId.Count;
            return node.Value.Session;
        }
    }

    /// <summary>Removes the least recently used session if it is old enough to be evicted. The caller must close it.</summary>
    public FetchSession? RemoveUnused()
    {
        lock (_lock)
            return _byLastUse.First is { Value: var oldest } && time.GetElapsedTime(oldest.LastUsedTimestamp) > EvictionAge ? Remove(oldest.Session.Id) : null;
    }

    /// <summary>Creates an empty session for the given number of partitions. The caller must close the evicted session.</summary>
    /// <returns>Null if the shard is full and no session can be evicted.</returns>
    public FetchSession? TryCreate(bool usesTopicIds, int size, bool isFollower, out FetchSession? evicted)
    {
        evicted = null;
        lock (_lock)
        {
            if (IsFull)
            {
                if (FindVictim(size, isFollower) is not { } victim)
                    return null;
                evicted = Remove(victim);
            }
            var (session, now) = (new FetchSession(NewId(), usesTopicIds, isFollower), time.GetTimestamp());
            var rank = new Rank(isFollower, IsNew: true, size, session.Id);
            _byId.Add(session.Id, _byLastUse.AddLast(new Slot(session, now, now, rank)));
            _byRank.Add(rank);
            _count = _byId.Count;
            return session;
        }
    }

    private int? FindVictim(int size, bool isFollower)
    {
        if (_byLastUse.First is not { Value: var oldest })
            return null;
        if (time.GetElapsedTime(oldest.LastUsedTimestamp) > EvictionAge)
            return oldest.Session.Id;
        var lowest = _byRank.Min;
        return (lowest.IsFollower == isFollower ? !lowest.IsNew && lowest.Size < size : isFollower) ? lowest.Id : null;
    }

    private int NewId()
    {
        int id;
        do id = (random.Next(1, int.MaxValue / shards) * shards) + index;
        while (_byId.ContainsKey(id));
        return id;
    }

    private record struct Slot(FetchSession Session, long CreatedTimestamp, long LastUsedTimestamp, Rank Rank);

    /// <summary>The eviction order. If the session with the lowest rank cannot be evicted, no other can.</summary>
    private readonly record struct Rank(bool IsFollower, bool IsNew, int Size, int Id) : IComparable<Rank>
    {
        public int CompareTo(Rank other) => (IsFollower, IsNew, Size, Id).CompareTo((other.IsFollower, other.IsNew, other.Size, other.Id));
    }
}
