using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>A table that is fully replicated to every instance of the application. A stream can be joined with it on any key.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class GlobalKTable<TKey, TValue>
{
    internal GlobalKTable(TableRows<TKey, TValue> rows, string store) => (Rows, StoreName) = (rows, store);

    /// <summary>The name of the table's state store.</summary>
    public string StoreName { get; }

    internal TableRows<TKey, TValue> Rows { get; }
}
