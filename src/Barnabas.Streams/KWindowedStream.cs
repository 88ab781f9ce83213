using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>Records in windows of a size, to be combined.</summary>
public sealed class TimeWindowedKStream<TKey, TValue>
{
    private readonly KGroupedStream<TKey, TValue> _stream;
    private readonly Windowing<TKey, Windowed<TKey>> _windowing;
    private readonly bool _isAtClose;

    internal TimeWindowedKStream(KGroupedStream<TKey, TValue> stream, Windowing<TKey, Windowed<TKey>> windowing, bool isAtClose = false) =>
        (_stream, _windowing, _isAtClose) = (stream, windowing, isAtClose);

    /// <summary>The same, with results that go on whenever they change, which is so by itself, or once.</summary>
    /// <exception cref="ArgumentException">They are to go on at the close of windows that have no end.</exception>
    public TimeWindowedKStream<TKey, TValue> EmitStrategy(EmitStrategy strategy)
    {
        var isAtClose = strategy == Streams.EmitStrategy.OnWindowClose;
        return isAtClose && _windowing is UnlimitedWindowing<TKey>
            ? throw new ArgumentException("Unlimited windows never close.", nameof(strategy))
            : new(_stream, _windowing, isAtClose);
    }

    /// <summary>How many there are of each key in each window.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) =>
        _stream.Count(_windowing, materialized, name, _isAtClose);

    /// <summary>Combines the values of each key in each window, two at a time.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        _stream.Reduce(_windowing, reduce, materialized, name, _isAtClose);

    /// <summary>Adds the values of each key in each window to an aggregate, one after the other.</summary>
    /// <param name="begin">The aggregate without a value.</param>
    /// <param name="add">Adds a value: key, value and the aggregate before give the next one.</param>
    /// <param name="materialized">Where the aggregates are kept; null for a store of its own.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin, Func<TKey, TValue, TAggregate, TAggregate> add, Materialized<TKey, TAggregate>? materialized = null, string? name = null) =>
        _stream.Aggregate(_windowing, begin, add, null, materialized, name, _isAtClose);
}

/// <summary>Records in sessions, to be combined. A session that has grown takes the place of the one that it was.</summary>
public sealed class SessionWindowedKStream<TKey, TValue>
{
    private readonly KGroupedStream<TKey, TValue> _stream;
    private readonly SessionWindowing<TKey> _windowing;
    private readonly bool _isAtClose;

    internal SessionWindowedKStream(KGroupedStream<TKey, TValue> stream, SessionWindowing<TKey> windowing, bool isAtClose = false) =>
        (_stream, _windowing, _isAtClose) = (stream, windowing, isAtClose);

    /// <summary>The same, with results that go on whenever they change, which is so by itself, or once.</summary>
    public SessionWindowedKStream<TKey, TValue> EmitStrategy(EmitStrategy strategy) => new(_stream, _windowing, strategy == Streams.EmitStrategy.OnWindowClose);

    /// <summary>How many there are of each key in each session.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) =>
        _stream.Count(_windowing, materialized, name, _isAtClose);

    /// <summary>Combines the values of each key in each session, two at a time.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        _stream.Reduce(_windowing, reduce, materialized, name, _isAtClose);

    /// <summary>Adds the values of each key in each session to an aggregate, one after the other.</summary>
    /// <param name="begin">The aggregate without a value.</param>
    /// <param name="add">Adds a value: key, value and the aggregate before give the next one.</param>
    /// <param name="merge">Makes one aggregate of those of two sessions that have grown together.</param>
    /// <param name="materialized">Where the aggregates are kept; null for a store of its own.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin, Func<TKey, TValue, TAggregate, TAggregate> add, Func<TKey, TAggregate, TAggregate, TAggregate> merge,
        Materialized<TKey, TAggregate>? materialized = null, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(merge);
        return _stream.Aggregate(_windowing, begin, add, merge, materialized, name, _isAtClose);
    }
}
