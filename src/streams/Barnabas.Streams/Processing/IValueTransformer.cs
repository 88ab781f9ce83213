namespace Barnabas.Streams.Processing;

/// <summary>
/// Transforms the values of a table, with access to state stores. Each task has its own instance, which is called on the task's thread. If the result is not
/// materialized, each node that looks up rows gets an additional instance.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValueIn">The type of the input values.</typeparam>
/// <typeparam name="TValueOut">The type of the output values.</typeparam>
public interface IValueTransformer<TKey, TValueIn, TValueOut>
{
    /// <summary>Called once, before the first row.</summary>
    void Open(ITaskContext context) { }

    /// <summary>Returns the new value, or null for no row. Also called for tombstones, and when a row is recomputed for a lookup.</summary>
    TValueOut Transform(in FixedKeyRecord<TKey, TValueIn> row);

    /// <summary>Called once, after the last row.</summary>
    void Close() { }
}
