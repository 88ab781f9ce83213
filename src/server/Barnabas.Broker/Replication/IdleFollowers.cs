namespace Barnabas.Broker.Replication;

/// <summary>The entry of a partition in a follower's fetch session, which is skipped until the partition changes.</summary>
internal interface IIdleFetch
{
    /// <summary>Makes the session read the partition again. Called under no lock of the partition.</summary>
    /// <param name="mustRespond">Whether a waiting fetch has to respond even without records.</param>
    void Resume(bool mustRespond);
}

/// <summary>The followers whose fetch sessions skip a partition, at most one session per follower. Thread-safe.</summary>
internal sealed class IdleFollowers
{
    private (int ReplicaId, IIdleFetch Fetch)[] _idle = [];

    /// <summary>Registers a session until the next change. The caller then checks that the partition has not changed since it was read.</summary>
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

    /// <summary>Call after the change is visible.</summary>
    public void ResumeAll(bool mustRespond)
    {
        foreach (var (_, fetch) in Interlocked.Exchange(ref _idle, []))
            fetch.Resume(mustRespond);
    }
}
