using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>A stream that is grouped by key for aggregation.</summary>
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

    /// <summary>Counts the records of each key.</summary>
    public KTable<TKey, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) => Count(ByKey, materialized, name);

    /// <summary>Combines the values of each key, two at a time.</summary>
    public KTable<TKey, TValue> Reduce(Func<TValue, TValue, TValue> reduce, Materialized<TKey, TValue>? materialized = null, string? name = null) =>
        Reduce(ByKey, reduce, materialized, name);

    /// <summary>Aggregates the values of each key.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="add">Computes the new aggregate from the key, the value and the current aggregate.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<TKey, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Materialized<TKey, TAggregate>? materialized = null,
        string? name = null
    ) => Aggregate(ByKey, begin, add, null, materialized, name);

    /// <summary>Groups the records of each key into fixed-size time windows.</summary>
    public TimeWindowedKStream<TKey, TValue> WindowedBy(TimeWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedKStream<TKey, TValue>(this, new TimeWindowing<TKey>(windows));
    }

    /// <summary>Groups the records of each key into one unlimited window.</summary>
    public TimeWindowedKStream<TKey, TValue> WindowedBy(UnlimitedWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedKStream<TKey, TValue>(this, new UnlimitedWindowing<TKey>(windows));
    }

    /// <summary>Groups the records of each key into sliding windows, each of which ends at a record or starts just after one.</summary>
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

    /// <summary>Starts a cogroup, which combines this stream and others into one aggregate per key.</summary>
    /// <param name="add">The aggregator for this stream: computes the new aggregate from the key, the value and the current aggregate.</param>
    public CogroupedKStream<TKey, TAggregate> Cogroup<TAggregate>(Func<TKey, TValue, TAggregate, TAggregate> add) =>
        new CogroupedKStream<TKey, TAggregate>(_builder).Cogroup(this, add);

    internal KTable<TRow, long> Count<TRow>(Windowing<TKey, TRow> windowing, Materialized<TKey, long>? materialized, string? name, bool isAtClose = false)
    {
        // As in Java, a count with an unnamed store consumes an extra index in the generated names.
        if (materialized is { Name: null })
            _builder.NewStoreName("KSTREAM-AGGREGATE-");
        return Combine("KSTREAM-AGGREGATE-", windowing, materialized, name, Aggregators.Count<TKey, TValue>(), isAtClose);
    }

    internal KTable<TRow, TValue> Reduce<TRow>(
        Windowing<TKey, TRow> windowing,
        Func<TValue, TValue, TValue> reduce,
        Materialized<TKey, TValue>? materialized,
        string? name,
        bool isAtClose = false
    )
    {
        ArgumentNullException.ThrowIfNull(reduce);
        // The result uses the stream's value serde by default.
        materialized = materialized is null ? new() { Values = _values } : materialized with { Values = materialized.Values ?? _values };
        return Combine("KSTREAM-REDUCE-", windowing, materialized, name, Aggregators.Reduce<TKey, TValue>(reduce), isAtClose);
    }

    internal KTable<TRow, TAggregate> Aggregate<TRow, TAggregate>(
        Windowing<TKey, TRow> windowing,
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge,
        Materialized<TKey, TAggregate>? materialized,
        string? name,
        bool isAtClose = false
    )
    {
        ArgumentNullException.ThrowIfNull(begin);
        ArgumentNullException.ThrowIfNull(add);
        return Combine("KSTREAM-AGGREGATE-", windowing, materialized, name, Aggregators.Aggregate(begin, add, merge), isAtClose);
    }

    /// <summary>Repartitions by key if necessary and returns the node to read from. An unnamed repartition topic is named after the store.</summary>
    internal string RepartitionIfRequired(string store) => _needsRepartition ? _builder.Repartition(_name ?? store, _parent, _keys, _values) : _parent;

    private KTable<TRow, TAggregate> Combine<TRow, TAggregate>(
        string prefix,
        Windowing<TKey, TRow> windowing,
        Materialized<TKey, TAggregate>? materialized,
        string? name,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    )
    {
        var (keys, values) = (materialized?.Keys ?? _keys ?? Serdes.For<TKey>(), materialized?.Values ?? Serdes.For<TAggregate>());
        var store = windowing.Store(materialized?.Name ?? _builder.NewStoreName(prefix), keys, values, materialized, isAtClose);
        var own = _builder.NameOr(name, prefix);
        var rows = new StoredRows<TRow, TAggregate>(store, keep: null);
        _builder.Topology.Add(
            new NodeDefinition(NodeKind.Processor, own, [RepartitionIfRequired(store.Name)], _ => windowing.Create(own, rows, combination, isAtClose))
            {
                Grace = windowing.Grace,
            }
        );
        _builder.AttachStore(own, store);
        return new KTable<TRow, TAggregate>(_builder, own, windowing.Written(keys), materialized?.Values, rows);
    }
}
