using System.Runtime.CompilerServices;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>What can be looked up in a store of keys and values.</summary>
public interface IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>The value of a key.</summary>
    /// <returns>False where there is none.</returns>
    bool TryGet(TKey key, out TValue value);

    /// <summary>
    /// All entries, in the order of their keys' bytes. Of a running application (<see cref="KafkaStreams.Store"/>) each task has an order of its own, and works
    /// on meanwhile: an entry is as it is when its turn comes, and a new one may be missing.
    /// </summary>
    IEnumerable<KeyValuePair<TKey, TValue>> All();

    /// <summary>The same as <see cref="All"/>, without holding up the caller's thread while a task is busy.</summary>
    /// <param name="cancellationToken">Ends the reading.</param>
    async IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        foreach (var entry in All())
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return entry;
        }
    }

    /// <summary>The entries from one key to another, both included, in the order of their bytes. Null is no bound.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> Range(TKey from, TKey to);

    /// <summary>All entries, the last one first.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> ReverseAll() => All().Reverse();

    /// <summary>The entries from one key to another, both included, the last one first. Null is no bound.</summary>
    IEnumerable<KeyValuePair<TKey, TValue>> ReverseRange(TKey from, TKey to) => Range(from, to).Reverse();

    /// <summary>The entries whose keys' bytes begin with those of a prefix, in their order.</summary>
    /// <param name="prefix">The prefix.</param>
    /// <param name="prefixes">The bytes of prefixes; null to take those of their type.</param>
    IEnumerable<KeyValuePair<TKey, TValue>> PrefixScan<TPrefix>(TPrefix prefix, Serde<TPrefix>? prefixes = null);

    /// <summary>About how many entries there are.</summary>
    long ApproximateCount { get; }
}

/// <summary>
/// A store of keys and values, kept by one task and restored from its changelog. Each can be had with the times of its values too, as one of
/// <see cref="ValueAndTimestamp{TValue}"/>.
/// </summary>
public interface IKeyValueStore<TKey, TValue> : IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>Sets the value of a key; null takes it away.</summary>
    void Put(TKey key, TValue value);

    /// <summary>Sets the value of a key that has none.</summary>
    /// <returns>Whether it had none.</returns>
    bool PutIfAbsent(TKey key, TValue value)
    {
        if (TryGet(key, out _)) return false;
        Put(key, value);
        return true;
    }

    /// <summary>Takes a key away.</summary>
    /// <returns>Whether it was there.</returns>
    bool Delete(TKey key);
}

/// <summary>A value with the time of the record that it is from.</summary>
/// <param name="Value">The value.</param>
/// <param name="Timestamp">In milliseconds since 1970.</param>
public readonly record struct ValueAndTimestamp<TValue>(TValue Value, long Timestamp);

internal static class Rows
{
    /// <summary>A row without its time.</summary>
    public static Maybe<TValue> WithoutTime<TValue>(this Maybe<ValueAndTimestamp<TValue>> row) => new(row.Value.Value, row.IsThere);
}
