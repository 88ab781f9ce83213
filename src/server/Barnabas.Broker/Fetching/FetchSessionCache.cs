namespace Barnabas.Broker.Fetching;

/// <summary>
/// The fetch sessions of a broker, at most max.incremental.fetch.session.cache.slots. If the cache is full, a new session evicts one that has been
/// unused for two minutes. Otherwise it evicts a smaller session that is older than two minutes, except that a follower can evict any consumer
/// and a consumer cannot evict a follower (KIP-227). Thread-safe.
/// </summary>
internal sealed class FetchSessionCache(int maxSessions, TimeProvider time, Random random)
{
    private static readonly TimeSpan EvictionAge = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, FetchSession> _sessions = [];

    public int Count
    {
        get
        {
            lock (_lock)
                return _sessions.Count;
        }
    }

    public FetchSession? Find(int id)
    {
        lock (_lock)
        {
            if (!_sessions.TryGetValue(id, out var session))
                return null;
            session.LastUsedTimestamp = time.GetTimestamp();
            return session;
        }
    }

    public void Remove(int id)
    {
        lock (_lock)
            _sessions.Remove(id);
    }

    /// <summary>Creates a session for the partitions. Returns null if there are no partitions or the cache is full.</summary>
    public FetchSession? TryCreate(bool usesTopicIds, IReadOnlyCollection<FetchTarget> targets, bool isFollower)
    {
        if (targets.Count == 0)
            return null;
        lock (_lock)
        {
            if (_sessions.Count >= maxSessions && !TryEvict(targets.Count, isFollower))
                return null;
            var session = new FetchSession(NewId(), usesTopicIds, isFollower, time.GetTimestamp());
            session.Put(targets);
            _sessions.Add(session.Id, session);
            return session;
        }
    }

    private bool TryEvict(int newCount, bool isFollower)
    {
        var victim = _sessions.Values.MinBy(session => session.LastUsedTimestamp);
        if (victim is not null && time.GetElapsedTime(victim.LastUsedTimestamp) <= EvictionAge)
            victim = _sessions.Values.Where(IsEvictable).MinBy(session => (session.IsFollower, session.Count, session.LastUsedTimestamp));
        return victim is not null && _sessions.Remove(victim.Id);

        bool IsEvictable(FetchSession session) =>
            session.IsFollower == isFollower ? time.GetElapsedTime(session.CreatedTimestamp) > EvictionAge && session.Count < newCount : isFollower;
    }

    private int NewId()
    {
        int id;
        do id = random.Next(1, int.MaxValue);
        while (_sessions.ContainsKey(id));
        return id;
    }
}
