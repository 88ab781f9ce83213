namespace Barnabas.Streams;

// The joins whose results depend on the key too.
public sealed partial class KStream<TKey, TValue>
{
    /// <summary>Each record with the row that a table has for its key at that moment, by key, value and row; those without one are dropped.</summary>
    /// <inheritdoc cref="Join{TRow, TResult}(KTable{TKey, TRow}, Func{TValue, TRow, TResult}, string?, TimeSpan?)"/>
    public KStream<TKey, TResult> Join<TRow, TResult>(
        KTable<TKey, TRow> table, Func<TKey, TValue, TRow, TResult> join, string? name = null, TimeSpan? gracePeriod = null) =>
        Join(table, join, name, gracePeriod, isLeft: false);

    /// <summary>Each record with the row that a table has for its key at that moment, or with the default of its type, by key, value and row.</summary>
    /// <inheritdoc cref="LeftJoin{TRow, TResult}(KTable{TKey, TRow}, Func{TValue, TRow, TResult}, string?, TimeSpan?)"/>
    public KStream<TKey, TResult> LeftJoin<TRow, TResult>(
        KTable<TKey, TRow> table, Func<TKey, TValue, TRow?, TResult> join, string? name = null, TimeSpan? gracePeriod = null) =>
        Join(table, join!, name, gracePeriod, isLeft: true);

    /// <summary>Each record with a row of a global table, by the record's key, value and the row; those that find none are dropped.</summary>
    public KStream<TKey, TResult> Join<TRowKey, TRow, TResult>(
        GlobalKTable<TRowKey, TRow> table, Func<TKey, TValue, TRowKey?> keyOf, Func<TKey, TValue, TRow, TResult> join, string? name = null) =>
        Join(table, keyOf, join, name, isLeft: false);

    /// <summary>Each record with a row of a global table, or with the default of its type, by the record's key, value and the row.</summary>
    public KStream<TKey, TResult> LeftJoin<TRowKey, TRow, TResult>(
        GlobalKTable<TRowKey, TRow> table, Func<TKey, TValue, TRowKey?> keyOf, Func<TKey, TValue, TRow?, TResult> join, string? name = null) =>
        Join(table, keyOf, join!, name, isLeft: true);

    /// <summary>Each pair of records of both streams that have a key in common and are near in time, by the key and both values.</summary>
    public KStream<TKey, TResult> Join<TOther, TResult>(
        KStream<TKey, TOther> other, Func<TKey, TValue, TOther, TResult> join, JoinWindows windows, StreamJoined<TKey, TValue, TOther>? joined = null) =>
        Join(other, join, windows, joined, isLeftOuter: false, isRightOuter: false);

    /// <summary>The same pairs, and each record of this stream that found none, with the default of the other's type.</summary>
    public KStream<TKey, TResult> LeftJoin<TOther, TResult>(
        KStream<TKey, TOther> other, Func<TKey, TValue, TOther?, TResult> join, JoinWindows windows, StreamJoined<TKey, TValue, TOther>? joined = null) =>
        Join(other, join!, windows, joined, isLeftOuter: true, isRightOuter: false);

    /// <summary>The same pairs, and each record of both streams that found none; the default of a type stands for what is missing.</summary>
    public KStream<TKey, TResult> OuterJoin<TOther, TResult>(
        KStream<TKey, TOther> other, Func<TKey, TValue?, TOther?, TResult> join, JoinWindows windows, StreamJoined<TKey, TValue, TOther>? joined = null) =>
        Join(other, join!, windows, joined, isLeftOuter: true, isRightOuter: true);

    private static Func<TKey, TValue, TOther, TResult> WithKey<TOther, TResult>(Func<TValue, TOther, TResult> join)
    {
        ArgumentNullException.ThrowIfNull(join);
        return (_, value, other) => join(value, other);
    }
}
