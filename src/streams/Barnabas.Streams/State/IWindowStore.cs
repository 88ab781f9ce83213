namespace Barnabas.Streams.State;

/// <summary>
/// A store of values by key and window start time. It belongs to one task and is restored from its changelog. Times are Unix epoch milliseconds. To access
/// record timestamps, request the store with <see cref="ValueAndTimestamp{TValue}"/> as its value type.
/// </summary>
public interface IWindowStore<TKey, TValue> : IReadOnlyWindowStore<TKey, TValue>
{
    /// <summary>Sets the value of a key in the window with the given start time. Null deletes it.</summary>
    void Put(TKey key, TValue value, long start);

    /// <summary>Deletes the value of a key in the window with the given start time.</summary>
    void Delete(TKey key, long start);

    /// <summary>Gets the value of a key in the window with the given start time.</summary>
    /// <returns>False if the window is not found.</returns>
    bool TryFetch(TKey key, long start, out TValue value);

    /// <summary>Returns the windows of a key that start in an inclusive time range, oldest first.</summary>
    IReadOnlyList<KeyValuePair<Window, TValue>> Fetch(TKey key, long from, long to);

    /// <summary>Returns the windows of a key that start in an inclusive time range, newest first.</summary>
    IReadOnlyList<KeyValuePair<Window, TValue>> BackwardFetch(TKey key, long from, long to) => [.. Fetch(key, from, to).Reverse()];

    /// <summary>Returns the windows of all keys that start in an inclusive time range, oldest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FetchAll(long from, long to);

    /// <summary>Returns the windows of all keys that start in an inclusive time range, newest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> BackwardFetchAll(long from, long to) => [.. FetchAll(from, to).Reverse()];

    /// <summary>All windows of all keys, the oldest first.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> All() => FetchAll(0, long.MaxValue);

    IReadOnlyList<KeyValuePair<Window, TValue>> IReadOnlyWindowStore<TKey, TValue>.Fetch(TKey key, DateTimeOffset from, DateTimeOffset to) =>
        Fetch(key, from.ToUnixTimeMilliseconds(), to.ToUnixTimeMilliseconds());

    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> IReadOnlyWindowStore<TKey, TValue>.FetchAll(DateTimeOffset from, DateTimeOffset to) =>
        FetchAll(from.ToUnixTimeMilliseconds(), to.ToUnixTimeMilliseconds());
}
