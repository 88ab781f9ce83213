namespace Barnabas.Broker.Replication;

/// <summary>The entry of a partition in a follower's fetch session, which is skipped until the partition changes.</summary>
internal interface IIdleFetch
{
    /// <summary>Makes the fetch session read the partition again. Called without holding any of the partition's locks.</summary>
    /// <param name="mustRespond">Whether a waiting fetch has to respond even without records.</param>
    void Resume(bool mustRespond);
}

/// <summary>The followers whose fetch sessions skip a partition, at most one session per follower. Thread-safe.</summary>
internal sealed class IdleFollowers
{
    private (int ReplicaId, IIdleFetch Fetch)[] _idle = [];

    /// <summary>
    /// Registers a fetch session to be resumed when the partition next changes. The caller must then check that the partition has not changed since it was
    /// read.
    /// </summary>
    public void Add(int replicaId, IIdleFetch fetch)
    {
        (int ReplicaId, IIdleFetch Fetch)[] before;
        do
        {
            before = Volatile.Read(ref _idle);
            if (before.Contains((replicaId, fetch)))
                return;
        } while (Interlocked.CompareExchange(ref _idle, [.. before.Where(entry => entry.ReplicaId != replicaId), (replicaId, fetch)], before) != before);
        foreach (var replaced in before.Where(entry => entry.ReplicaId == replicaId))
            replaced.Fetch.Resume(mustRespond: false);
    }

    /// <summary>Makes all registered fetch sessions read the partition again. Call this only after the partition's change is visible to readers.</summary>
    public void ResumeAll(bool mustRespond)
    {
        foreach (var (_, fetch) in Interlocked.Exchange(ref _idle, []))
            fetch.Resume(mustRespond);
    }
}
