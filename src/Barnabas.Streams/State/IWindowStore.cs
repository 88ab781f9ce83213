namespace Barnabas.Streams.State;

/// <summary>
/// A store of values by key and the start of their window, kept by one task and restored from its changelog. Times are in milliseconds since 1970. Each can be
/// had with the times of its values too, as one of <see cref="ValueAndTimestamp{TValue}"/>.
/// </summary>
public interface IWindowStore<TKey, TValue> : IReadOnlyWindowStore<TKey, TValue>
{
    /// <summary>Sets the value of a key in the window that begins at a time; null takes it away.</summary>
    void Put(TKey key, TValue value, long start);

    /// <summary>Takes the value of a key away from a window.</summary>
    void Delete(TKey key, long start);

    /// <summary>The value of a key in the window that begins at a time.</summary>
    /// <returns>False where there is none.</returns>
    bool TryFetch(TKey key, long start, out TValue value);

    /// <summary>The windows of a key that begin from one time to another, both included, the oldest first.</summary>
    IReadOnlyList<KeyValuePair<Window, TValue>> Fetch(TKey key, long from, long to);

    /// <summary>The same windows, the newest first.</summary>
    IReadOnlyList<KeyValuePair<Window, TValue>> BackwardFetch(TKey key, long from, long to) => [.. Fetch(key, from, to).Reverse()];

    /// <summary>The windows of all keys that begin from one time to another, both included, the oldest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FetchAll(long from, long to);

    /// <summary>The same windows, the newest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFetchAll(long from, long to) => [.. FetchAll(from, to).Reverse()];

    /// <summary>All windows of all keys, the oldest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> All() => FetchAll(0, long.MaxValue);

    IReadOnlyList<KeyValuePair<Window, TValue>> IReadOnlyWindowStore<TKey, TValue>.Fetch(TKey key, DateTimeOffset from, DateTimeOffset to) =>
        Fetch(key, from.ToUnixTimeMilliseconds(), to.ToUnixTimeMilliseconds());

    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> IReadOnlyWindowStore<TKey, TValue>.FetchAll(DateTimeOffset from, DateTimeOffset to) =>
        FetchAll(from.ToUnixTimeMilliseconds(), to.ToUnixTimeMilliseconds());
}
