namespace Barnabas.Streams.State;

/// <summary>A read-only versioned key-value store (KIP-889). Times are Unix epoch milliseconds.</summary>
public interface IReadOnlyVersionedKeyValueStore<TKey, TValue>
{
    /// <summary>Gets the latest version of a key.</summary>
    /// <returns>Null if the key has no value.</returns>
    VersionedRecord<TValue>? Get(TKey key);

    /// <summary>Gets the version of a key that was valid at a given time.</summary>
    /// <returns>
    /// Null if there was no value, or if the time is beyond the history retention. The latest version is returned for any time since its timestamp.
    /// </returns>
    VersionedRecord<TValue>? Get(TKey key, long asOf);

    /// <summary>Returns the versions of a key in an inclusive time range, oldest first. Versions beyond the history retention may be missing.</summary>
    IReadOnlyList<VersionedRecord<TValue>> History(TKey key, long from, long to);
}

/// <summary>A versioned key-value store (KIP-889) that belongs to one task and is restored from its changelog.</summary>
public interface IVersionedKeyValueStore<TKey, TValue> : IReadOnlyVersionedKeyValueStore<TKey, TValue>
{
    /// <summary>Adds a version of a key, valid from its timestamp until the next version or tombstone.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value; null deletes.</param>
    /// <param name="timestamp">The time at which the version becomes valid.</param>
    /// <returns>
    /// The version's <see cref="VersionedRecord{TValue}.ValidTo"/>, or null if the write was ignored because its timestamp is beyond the history retention.
    /// </returns>
    long? Put(TKey key, TValue value, long timestamp);

    /// <summary>Adds a tombstone for a key, valid from its timestamp until the next version.</summary>
    /// <returns>
    /// The version that was valid at that time. Null if there was none, or if the deletion was ignored because it is beyond the history retention.
    /// </returns>
    VersionedRecord<TValue>? Delete(TKey key, long timestamp);
}

/// <summary>One version of a key's value.</summary>
/// <param name="Value">The value.</param>
/// <param name="Timestamp">The time at which the version became valid, in Unix epoch milliseconds.</param>
/// <param name="ValidTo">The exclusive end of its validity, or <see cref="long.MaxValue"/> for the latest version.</param>
public readonly record struct VersionedRecord<TValue>(TValue Value, long Timestamp, long ValidTo);
