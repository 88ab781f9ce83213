namespace Barnabas.Streams.State;

/// <summary>What can be looked up in a store that knows what its keys had before (KIP-889). Times are in milliseconds since 1970.</summary>
public interface IReadOnlyVersionedKeyValueStore<TKey, TValue>
{
    /// <summary>What a key has.</summary>
    /// <returns>Null for nothing.</returns>
    VersionedRecord<TValue>? Get(TKey key);

    /// <summary>What a key had at a time.</summary>
    /// <returns>Null for nothing, and where the time is older than the store's history; what a key still has is told for any time since it has it.</returns>
    VersionedRecord<TValue>? Get(TKey key, long asOf);

    /// <summary>All that a key had from one time to another, both included, the oldest first. What is older than the store's history may be missing.</summary>
    IReadOnlyList<VersionedRecord<TValue>> History(TKey key, long from, long to);
}

/// <summary>A store of keys and values that knows what its keys had before (KIP-889), kept by one task and restored from its changelog.</summary>
public interface IVersionedKeyValueStore<TKey, TValue> : IReadOnlyVersionedKeyValueStore<TKey, TValue>
{
    /// <summary>Sets what a key has from a time on, until that of the next value or deletion that the store knows of.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value; null deletes.</param>
    /// <param name="timestamp">Since when it has it.</param>
    /// <returns>
    /// Until when it has it, as in <see cref="VersionedRecord{TValue}.ValidTo"/>; null where the time is older than the store's history, which leaves all as it
    /// is.
    /// </returns>
    long? Put(TKey key, TValue value, long timestamp);

    /// <summary>Takes a key away from a time on, until that of the next value.</summary>
    /// <returns>What it had at that time; null for nothing, and where the time is older than the store's history, which leaves all as it is.</returns>
    VersionedRecord<TValue>? Delete(TKey key, long timestamp);
}

/// <summary>A value that a key has or had.</summary>
/// <param name="Value">The value.</param>
/// <param name="Timestamp">Since when, in milliseconds since 1970.</param>
/// <param name="ValidTo">Until when, this moment not included; <see cref="long.MaxValue"/> while it still has it.</param>
public readonly record struct VersionedRecord<TValue>(TValue Value, long Timestamp, long ValidTo);
