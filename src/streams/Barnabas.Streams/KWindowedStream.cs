using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>A stream that is grouped by key and time window for aggregation.</summary>
public sealed class TimeWindowedKStream<TKey, TValue>
{
    private readonly KGroupedStream<TKey, TValue> _stream;
    private readonly Windowing<TKey, Windowed<TKey>> _windowing;
    private readonly bool _isAtClose;

    internal TimeWindowedKStream(KGroupedStream<TKey, TValue> stream, Windowing<TKey, Windowed<TKey>> windowing, bool isAtClose = false) =>
        (_stream, _windowing, _isAtClose) = (stream, windowing, isAtClose);

    /// <summary>Sets when results are emitted: on every update (the default), or once when the window closes.</summary>
    /// <exception cref="ArgumentException">Emitting on window close was requested for unlimited windows.</exception>
    public TimeWindowedKStream<TKey, TValue> EmitStrategy(EmitStrategy strategy)
    {
        var isAtClose = strategy == Streams.EmitStrategy.OnWindowClose;
        return isAtClose && _windowing is UnlimitedWindowing<TKey>
            ? throw new ArgumentException("Unlimited windows never close, so they cannot use EmitStrategy.OnWindowClose.", nameof(strategy))
            : new(_stream, _windowing, isAtClose);
    }

    /// <summary>Counts the records of each key in each window.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) =>
        _stream.Count(_windowing, materialized, name, _isAtClose);

    /// <summary>Combines the values of each key in each window, two at a time.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        _stream.Reduce(_windowing, reduce, materialized, name, _isAtClose);

    /// <summary>Aggregates the values of each key in each window.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="add">Computes the new aggregate from the key, the value and the current aggregate.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Materialized<TKey, TAggregate>? materialized = null,
        string? name = null
    ) => _stream.Aggregate(_windowing, begin, add, null, materialized, name, _isAtClose);
}

/// <summary>A stream that is grouped by key and session window for aggregation. An extended session replaces the previous one.</summary>
public sealed class SessionWindowedKStream<TKey, TValue>
{
    private readonly KGroupedStream<TKey, TValue> _stream;
    private readonly SessionWindowing<TKey> _windowing;
    private readonly bool _isAtClose;

    internal SessionWindowedKStream(KGroupedStream<TKey, TValue> stream, SessionWindowing<TKey> windowing, bool isAtClose = false) =>
        (_stream, _windowing, _isAtClose) = (stream, windowing, isAtClose);

    /// <summary>Sets when results are emitted: on every update (the default), or once when the window closes.</summary>
    public SessionWindowedKStream<TKey, TValue> EmitStrategy(EmitStrategy strategy) => new(_stream, _windowing, strategy == Streams.EmitStrategy.OnWindowClose);

    /// <summary>Counts the records of each key in each session.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) =>
        _stream.Count(_windowing, materialized, name, _isAtClose);

    /// <summary>Combines the values of each key in each session, two at a time.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        _stream.Reduce(_windowing, reduce, materialized, name, _isAtClose);

    /// <summary>Aggregates the values of each key in each session.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="add">Computes the new aggregate from the key, the value and the current aggregate.</param>
    /// <param name="merge">Combines the aggregates of two sessions when they merge.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Func<TKey, TAggregate, TAggregate, TAggregate> merge,
        Materialized<TKey, TAggregate>? materialized = null,
        string? name = null
    )
    {
        ArgumentNullException.ThrowIfNull(merge);
        return _stream.Aggregate(_windowing, begin, add, merge, materialized, name, _isAtClose);
    }
}
