namespace Barnabas.Streams.State;

/// <summary>A read-only window or session store.</summary>
public interface IReadOnlyWindowStore<TKey, TValue>
{
    /// <summary>Returns the windows of a key that start in an inclusive time range, in time order.</summary>
    IReadOnlyList<KeyValuePair<Window, TValue>> Fetch(TKey key, DateTimeOffset from, DateTimeOffset to);

    /// <summary>Returns the windows of all keys that start in an inclusive time range.</summary>
    IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> FetchAll(DateTimeOffset from, DateTimeOffset to);
}
