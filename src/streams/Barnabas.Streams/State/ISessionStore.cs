namespace Barnabas.Streams.State;

/// <summary>A session store that belongs to one task and is restored from its changelog. Times are Unix epoch milliseconds.</summary>
public interface ISessionStore<TKey, TValue> : IReadOnlyWindowStore<TKey, TValue>
{
    /// <summary>Sets the value of a session. Null deletes the session.</summary>
    void Put(Windowed<TKey> session, TValue value);

    /// <summary>Deletes a session.</summary>
    void Remove(Windowed<TKey> session);

    /// <summary>Gets the value of the session with the given start and end times.</summary>
    /// <returns>False if the session is not found.</returns>
    bool TryFetchSession(TKey key, long start, long end, out TValue value);

    /// <summary>Returns the sessions of a key that end at or after <c>earliestEnd</c> and start at or before <c>latestStart</c>, ordered by end time.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FindSessions(TKey key, long earliestEnd, long latestStart);

    /// <summary>Returns the sessions of a key that overlap a time range, in descending order of end time.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFindSessions(TKey key, long earliestEnd, long latestStart) =>
        [.. FindSessions(key, earliestEnd, latestStart).Reverse()];

    /// <summary>Returns the sessions of all keys that end in an inclusive time range.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FindSessions(long earliestEnd, long latestEnd);

    /// <summary>All sessions of a key.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> Fetch(TKey key) => FindSessions(key, 0, long.MaxValue);

    /// <summary>Returns all sessions of a key, newest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFetch(TKey key) => BackwardFindSessions(key, 0, long.MaxValue);
}
