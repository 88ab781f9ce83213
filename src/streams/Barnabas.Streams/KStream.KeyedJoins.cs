namespace Barnabas.Streams;

// Join overloads whose joiner also receives the key.
public sealed partial class KStream<TKey, TValue>
{
    /// <summary>Inner-joins each record with the table's current row for its key. The joiner also receives the key. Unmatched records are dropped.</summary>
    /// <inheritdoc cref="Join{TRow, TResult}(KTable{TKey, TRow}, Func{TValue, TRow, TResult}, string?, TimeSpan?)"/>
    public KStream<TKey, TResult> Join<TRow, TResult>(
        KTable<TKey, TRow> table,
        Func<TKey, TValue, TRow, TResult> join,
        string? name = null,
        TimeSpan? gracePeriod = null
    ) => Join(table, join, name, gracePeriod, isLeft: false);

    /// <summary>Left-joins each record with the table's current row for its key. The joiner also receives the key. A missing row is <c>default</c>.</summary>
    /// <inheritdoc cref="LeftJoin{TRow, TResult}(KTable{TKey, TRow}, Func{TValue, TRow, TResult}, string?, TimeSpan?)"/>
    public KStream<TKey, TResult> LeftJoin<TRow, TResult>(
        KTable<TKey, TRow> table,
        Func<TKey, TValue, TRow?, TResult> join,
        string? name = null,
        TimeSpan? gracePeriod = null
    ) => Join(table, join!, name, gracePeriod, isLeft: true);

    /// <summary>Inner-joins each record with a row of a global table. The joiner also receives the record key. Unmatched records are dropped.</summary>
    public KStream<TKey, TResult> Join<TRowKey, TRow, TResult>(
        GlobalKTable<TRowKey, TRow> table,
        Func<TKey, TValue, TRowKey?> keyOf,
        Func<TKey, TValue, TRow, TResult> join,
        string? name = null
    ) => Join(table, keyOf, join, name, isLeft: false);

    /// <summary>Left-joins each record with a row of a global table. The joiner also receives the record key. A missing row is <c>default</c>.</summary>
    public KStream<TKey, TResult> LeftJoin<TRowKey, TRow, TResult>(
        GlobalKTable<TRowKey, TRow> table,
        Func<TKey, TValue, TRowKey?> keyOf,
        Func<TKey, TValue, TRow?, TResult> join,
        string? name = null
    ) => Join(table, keyOf, join!, name, isLeft: true);

    /// <summary>Inner-joins two streams by key within a join window. The joiner also receives the key.</summary>
    public KStream<TKey, TResult> Join<TOther, TResult>(
        KStream<TKey, TOther> other,
        Func<TKey, TValue, TOther, TResult> join,
        JoinWindows windows,
        StreamJoined<TKey, TValue, TOther>? joined = null
    ) => Join(other, join, windows, joined, isLeftOuter: false, isRightOuter: false);

    /// <summary>Left-joins two streams by key within a join window. The joiner also receives the key. A missing right value is <c>default</c>.</summary>
    public KStream<TKey, TResult> LeftJoin<TOther, TResult>(
        KStream<TKey, TOther> other,
        Func<TKey, TValue, TOther?, TResult> join,
        JoinWindows windows,
        StreamJoined<TKey, TValue, TOther>? joined = null
    ) => Join(other, join!, windows, joined, isLeftOuter: true, isRightOuter: false);

    /// <summary>Outer-joins two streams by key within a join window. The joiner also receives the key. A missing value is <c>default</c>.</summary>
    public KStream<TKey, TResult> OuterJoin<TOther, TResult>(
        KStream<TKey, TOther> other,
        Func<TKey, TValue?, TOther?, TResult> join,
        JoinWindows windows,
        StreamJoined<TKey, TValue, TOther>? joined = null
    ) => Join(other, join!, windows, joined, isLeftOuter: true, isRightOuter: true);

    private static Func<TKey, TValue, TOther, TResult> WithKey<TOther, TResult>(Func<TValue, TOther, TResult> join)
    {
        ArgumentNullException.ThrowIfNull(join);
        return (_, value, other) => join(value, other);
    }
}
