using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>A store whose key serde identifies the rows of a table.</summary>
internal interface IKeyedStore<in TKey>
{
    /// <summary>Serializes a key.</summary>
    byte[] NameOf(TKey key);
}

/// <summary>The store of a table, used by the node that writes it and by nodes that look up its rows.</summary>
internal interface IRowStore<TKey, TValue> : IKeyedStore<TKey>
{
    /// <summary>Whether changes are cached until a commit.</summary>
    bool IsCaching { get; }

    /// <summary>Whether <see cref="ChangeListener"/> receives old values.</summary>
    bool SendsOldValues { get; set; }

    /// <summary>The listener that receives row changes.</summary>
    Action<Record<TKey, Change<TValue>>>? ChangeListener { get; set; }

    /// <summary>Finds a row and its timestamp.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="asOf">The time as of which to read the row, or null for the latest value. Ignored by unversioned stores.</param>
    Maybe<ValueAndTimestamp<TValue>> Find(TKey key, long? asOf = null);

    /// <summary>Changes a row.</summary>
    /// <param name="row">The new row.</param>
    /// <param name="received">The timestamp of the record that changed the row.</param>
    /// <param name="before">The old value to forward if the store is not cached.</param>
    void Change(in Record<TKey, TValue> row, long received, Maybe<TValue> before);
}
