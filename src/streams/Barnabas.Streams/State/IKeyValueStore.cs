using System.Runtime.CompilerServices;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>A read-only key-value store.</summary>
public interface IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>Gets the value of a key.</summary>
    /// <returns>False if the key is not found.</returns>
    bool TryGet(TKey key, out TValue value);

    /// <summary>
    /// Returns all entries in serialized key order. In an interactive query (<see cref="KafkaStreams.Store"/>), entries are ordered only within each task, and
    /// processing continues during the scan: each entry has its value at the time it is read, and new keys may be missed.
    /// </summary>
    IEnumerable<KeyValuePair<TKey, TValue>> All();

    /// <summary>Like <see cref="All"/>, but does not block the calling thread while a task is busy.</summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    async IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        foreach (var entry in All())
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return entry;
        }
    }

    /// <summary>Returns the entries in an inclusive key range, in serialized key order. A null bound is open.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> Range(TKey from, TKey to);

    /// <summary>Returns all entries in reverse order.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> ReverseAll() => All().Reverse();

    /// <summary>Returns the entries in an inclusive key range, in reverse order. A null bound is open.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> ReverseRange(TKey from, TKey to) => Range(from, to).Reverse();

    /// <summary>Returns the entries whose serialized keys start with a serialized prefix, in key order.</summary>
    /// <param name="prefix">The prefix.</param>
    /// <param name="prefixes">The prefix serde, or null to use the default for the type.</param>
    IEnumerable<KeyValuePair<TKey, TValue>> PrefixScan<TPrefix>(TPrefix prefix, Serde<TPrefix>? prefixes = null);

    /// <summary>The approximate number of entries.</summary>
    long ApproximateCount { get; }
}

/// <summary>
/// A key-value store that belongs to one task and is restored from its changelog. To access timestamps, request the store with
/// <see cref="ValueAndTimestamp{TValue}"/> as its value type.
/// </summary>
public interface IKeyValueStore<TKey, TValue> : IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>Sets the value of a key. Null deletes the key.</summary>
    void Put(TKey key, TValue value);

    /// <summary>Sets the value of a key if the key is absent.</summary>
    /// <returns>True if the key was absent.</returns>
    bool PutIfAbsent(TKey key, TValue value)
    {
        if (TryGet(key, out _))
            return false;
        Put(key, value);
        return true;
    }

    /// <summary>Deletes a key.</summary>
    /// <returns>True if the key existed.</returns>
    bool Delete(TKey key);
}

/// <summary>A value with the timestamp of its record.</summary>
/// <param name="Value">The value.</param>
/// <param name="Timestamp">The timestamp, in Unix epoch milliseconds.</param>
public readonly record struct ValueAndTimestamp<TValue>(TValue Value, long Timestamp);

internal static class Rows
{
    /// <summary>Returns the value of a row without its timestamp.</summary>
    public static Maybe<TValue> WithoutTime<TValue>(this Maybe<ValueAndTimestamp<TValue>> row) => new(row.Value.Value, row.HasValue);
}
