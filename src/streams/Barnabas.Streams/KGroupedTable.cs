using Barnabas.Streams.Nodes;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>A table that is regrouped by a new key for aggregation. When a row changes, its old value is subtracted and its new value is added.</summary>
public sealed class KGroupedTable<TKey, TValue>
{
    private readonly StreamsBuilder _builder;
    private readonly string _parent;
    private readonly Grouped<TKey, TValue>? _grouped;
    private string? _source;

    internal KGroupedTable(StreamsBuilder builder, string parent, Grouped<TKey, TValue>? grouped) => (_builder, _parent, _grouped) = (builder, parent, grouped);

    /// <summary>Counts the rows of each key.</summary>
    public KTable<TKey, long> Count(Materialized<TKey, long>? materialized = null, string? name = null) =>
        Combine("KTABLE-AGGREGATE-", materialized, name, Aggregators.Count<TKey, TValue>(), (_, _, count) => count - 1);

    /// <summary>Combines the rows of each key, two at a time.</summary>
    /// <param name="add">Adds a row to the result.</param>
    /// <param name="subtract">Subtracts a row from the result.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<TKey, TValue> Reduce(
        Func<TValue, TValue, TValue> add,
        Func<TValue, TValue, TValue> subtract,
        Materialized<TKey, TValue>? materialized = null,
        string? name = null
    )
    {
        ArgumentNullException.ThrowIfNull(add);
        ArgumentNullException.ThrowIfNull(subtract);
        var values = materialized?.Values ?? _grouped?.Values;
        return Combine(
            "KTABLE-REDUCE-",
            materialized is null ? new() { Values = values } : materialized with { Values = values },
            name,
            Aggregators.Reduce<TKey, TValue>(add),
            (_, value, all) => subtract(all, value)
        );
    }

    /// <summary>Aggregates the rows of each key.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="add">The adder: computes the new aggregate from the key, the added row and the current aggregate.</param>
    /// <param name="subtract">The subtractor: computes the new aggregate from the key, the removed row and the current aggregate.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The name of the node.</param>
    public KTable<TKey, TAggregate> Aggregate<TAggregate>(
        Func<TAggregate> begin,
        Func<TKey, TValue, TAggregate, TAggregate> add,
        Func<TKey, TValue, TAggregate, TAggregate> subtract,
        Materialized<TKey, TAggregate>? materialized = null,
        string? name = null
    )
    {
        ArgumentNullException.ThrowIfNull(begin);
        ArgumentNullException.ThrowIfNull(add);
        ArgumentNullException.ThrowIfNull(subtract);
        return Combine("KTABLE-AGGREGATE-", materialized, name, Aggregators.Aggregate(begin, add), subtract);
    }

    private KTable<TKey, TAggregate> Combine<TAggregate>(
        string prefix,
        Materialized<TKey, TAggregate>? materialized,
        string? name,
        Aggregator<TKey, TValue, TAggregate> combination,
        Func<TKey, TValue, TAggregate, TAggregate> subtract
    )
    {
        var keys = materialized?.Keys ?? _grouped?.Keys;
        var store = _builder.NewStore(materialized, "KTABLE-AGGREGATE-", keys, null);
        var sink = _builder.NameOr(name is null ? null : name + "-sink", "KSTREAM-SINK-");
        var source = _builder.NameOr(name is null ? null : name + "-source", "KSTREAM-SOURCE-");
        var own = _builder.NameOr(name, prefix);
        // An explicitly named repartition topic is shared by all aggregations.
        if (_source is null || _grouped?.Name is null)
        {
            var topic = (_grouped?.Name ?? store.Name) + "-repartition";
            var changes = ChangeSerde<TValue>.Of(_grouped?.Values ?? Serdes.For<TValue>());
            _builder.Topology.AddInternalTopic(topic);
            _builder.Topology.AddSink(sink, topic, _grouped?.Keys, changes, _parent);
            _builder.Topology.AddSource(source, [topic], _grouped?.Keys, changes);
            _source = source;
        }
        var rows = new StoredRows<TKey, TAggregate>(store, keep: null);
        _builder.Add(NodeKind.Processor, own, _source, _ => new TableAggregateNode<TKey, TValue, TAggregate>(own, rows, combination, subtract));
        _builder.AttachStore(own, store);
        return new KTable<TKey, TAggregate>(_builder, own, keys, materialized?.Values, rows);
    }
}
