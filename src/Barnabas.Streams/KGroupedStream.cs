using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>Records that were brought together by their keys, to be combined.</summary>
public sealed class KGroupedStream<TKey, TValue>
{
    private static readonly NoWindowing<TKey> ByKey = new();

    private readonly StreamsBuilder _builder;
    private readonly string _parent;
    private readonly Serde<TKey>? _keys;
    private readonly Serde<TValue>? _values;
    private readonly string? _name;
    private readonly bool _needsRepartition;

    internal KGroupedStream(StreamsBuilder builder, string parent, Serde<TKey>? keys, Serde<TValue>? values, string? name, bool needsRepartition) =>
        (_builder, _parent, _keys, _values, _name, _needsRepartition) = (builder, parent, keys, values, name, needsRepartition);

    /// <summary>How many there are of each key.</summary>
    public KTable<TKey, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) => Count(ByKey, materialized, name);

    /// <summary>Combines the values of each key, two at a time.</summary>
    public KTable<TKey, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        Reduce(ByKey, reduce, materialized, name);

    /// <summary>Adds the values of each key to an aggregate, one after the other.</summary>
    /// <param name="begin">The aggregate without a value.</param>
    /// <param name="add">Adds a value: key, value and the aggregate before give the next one.</param>
    /// <param name="materialized">Where the aggregates are kept; null for a store of its own.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<TKey, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin, Func<TKey, TValue, TAggregate, TAggregate> add, Materialized<TKey, TAggregate>? materialized = null, string? name = null) =>
        Aggregate(ByKey, begin, add, null, materialized, name);

    /// <summary>Divides the records of each key into windows of a size.</summary>
    public TimeWindowedKStream<TKey, TValue> WindowedBy(TimeWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedKStream<TKey, TValue>(this, new TimeWindowing<TKey>(windows));
    }

    /// <summary>Puts the records of each key into one window without an end.</summary>
    public TimeWindowedKStream<TKey, TValue> WindowedBy(UnlimitedWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedKStream<TKey, TValue>(this, new UnlimitedWindowing<TKey>(windows));
    }

    /// <summary>Puts the records of each key into windows that end with one of them, or begin right behind one.</summary>
    public TimeWindowedKStream<TKey, TValue> WindowedBy(SlidingWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedKStream<TKey, TValue>(this, new SlidingWindowing<TKey>(windows));
    }

    /// <summary>Divides the records of each key into sessions.</summary>
    public SessionWindowedKStream<TKey, TValue> WindowedBy(SessionWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new SessionWindowedKStream<TKey, TValue>(this, new SessionWindowing<TKey>(windows));
    }

    /// <summary>Combines them together with other streams into one aggregate for each key.</summary>
    /// <param name="add">Adds a value of this stream: key, value and the aggregate before give the next one.</param>
    public CogroupedKStream<TKey, TAggregate> Cogroup<TAggregate>(Func<TKey, TValue, TAggregate, TAggregate> add) =>
        new CogroupedKStream<TKey, TAggregate>(_builder).Cogroup(this, add);

    internal KTable<TRow, long> Count<TRow>(Windowing<TKey, TRow> windowing, Materialized<TKey, long>? materialized, string? name, bool isAtClose = false)
    {
        // Java's library uses up a number for a count whose store has no name.
        if (materialized is { Name: null }) _builder.NewStoreName("KSTREAM-AGGREGATE-");
        return Combine("KSTREAM-AGGREGATE-", windowing, materialized, name, Combinations.Count<TKey, TValue>(), isAtClose);
    }

    internal KTable<TRow, TValue> Reduce<TRow>(
        Windowing<TKey, TRow> windowing, Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized, string? name, bool isAtClose = false)
    {
        ArgumentNullException.ThrowIfNull(reduce);
        // What is reduced has the bytes of the values, unless it is told otherwise.
        materialized = materialized is null ? new() { Values = _values } : materialized with { Values = materialized.Values ?? _values };
        return Combine("KSTREAM-REDUCE-", windowing, materialized, name, Combinations.Reduce<TKey, TValue>(reduce), isAtClose);
    }

    internal KTable<TRow, TAggregate> Aggregate<TRow, TAggregate>(
        Windowing<TKey, TRow> windowing, Func<TAggregate> begin, Func<TKey, TValue, TAggregate, TAggregate> add,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge,
        Materialized<TKey, TAggregate>? materialized, string? name, bool isAtClose = false)
    {
        ArgumentNullException.ThrowIfNull(begin);
        ArgumentNullException.ThrowIfNull(add);
        return Combine("KSTREAM-AGGREGATE-", windowing, materialized, name, Combinations.Aggregate(begin, add, merge), isAtClose);
    }

    /// <summary>Where the records of each key come together; a topic between is called by the store that it is for, unless it has a name.</summary>
    internal string TogetherByKey(string store) => _needsRepartition ? _builder.Repartition(_name ?? store, _parent, _keys, _values) : _parent;

    private KTable<TRow, TAggregate> Combine<TRow, TAggregate>(
        string prefix, Windowing<TKey, TRow> windowing, Materialized<TKey, TAggregate>? materialized, string? name,
        Combination<TKey, TValue, TAggregate> combination, bool isAtClose)
    {
        var (keys, values) = (materialized?.Keys ?? _keys ?? Serdes.For<TKey>(), materialized?.Values ?? Serdes.For<TAggregate>());
        var store = windowing.Store(materialized?.Name ?? _builder.NewStoreName(prefix), keys, values, materialized, isAtClose);
        var own = _builder.NameOr(name, prefix);
        var rows = new StoredRows<TRow, TAggregate>(store, keep: null);
        _builder.Topology.Add(
            new NodeDefinition(NodeKind.Processor, own, [TogetherByKey(store.Name)], _ => windowing.Create(own, rows, combination, isAtClose))
            {
                Grace = windowing.Grace,
            });
        _builder.Keep(own, store);
        return new KTable<TRow, TAggregate>(_builder, own, windowing.Written(keys), materialized?.Values, rows);
    }
}
