namespace Barnabas.Streams.State;

/// <summary>A store of values by key and session, kept by one task and restored from its changelog. Times are in milliseconds since 1970.</summary>
public interface ISessionStore<TKey, TValue> : IReadOnlyWindowStore<TKey, TValue>
{
    /// <summary>Sets the value of a session; null takes it away.</summary>
    void Put(Windowed<TKey> session, TValue value);

    /// <summary>Takes a session away.</summary>
    void Remove(Windowed<TKey> session);

    /// <summary>The value of the session that begins and ends at these times.</summary>
    /// <returns>False where there is none.</returns>
    bool TryFetchSession(TKey key, long start, long end, out TValue value);

    /// <summary>The sessions of a key that end at a time or later, and begin at another one or earlier; those that end first come first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FindSessions(TKey key, long earliestEnd, long latestStart);

    /// <summary>The same sessions, the last one first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFindSessions(TKey key, long earliestEnd, long latestStart) =>
        [.. FindSessions(key, earliestEnd, latestStart).Reverse()];

    /// <summary>The sessions of all keys that end from one time to another, both included.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FindSessions(long earliestEnd, long latestEnd);

    /// <summary>All sessions of a key.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> Fetch(TKey key) => FindSessions(key, 0, long.MaxValue);

    /// <summary>The same sessions, the last one first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFetch(TKey key) => BackwardFindSessions(key, 0, long.MaxValue);
}
