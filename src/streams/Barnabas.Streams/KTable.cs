using Barnabas.Streams.Nodes;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>A table that holds the latest value of each key and forwards its changes to downstream operators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class KTable<TKey, TValue>
{
    private readonly StreamsBuilder _builder;

    internal KTable(StreamsBuilder builder, string name, Serde<TKey>? keys, Serde<TValue>? values, TableRows<TKey, TValue> rows)
    {
        AsyncLambdas.RejectTask<TKey>(name);
        AsyncLambdas.RejectTask<TValue>(name);
        (_builder, Name, Keys, Values, Rows) = (builder, name, keys, values, rows);
    }

    internal string Name { get; }

    internal Serde<TKey>? Keys { get; }

    internal Serde<TValue>? Values { get; }

    internal TableRows<TKey, TValue> Rows { get; }

    /// <summary>Keeps the rows that match a predicate.</summary>
    /// <param name="condition">The condition.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="materialized">The state store options. Without a store name, the rows are not materialized and are computed on demand.</param>
    public KTable<TKey, TValue> Filter(Func<TKey, TValue, bool> condition, string? name = null, Materialized<TKey, TValue>? materialized = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return Then("KTABLE-FILTER-", name, Values, materialized, isFilter: true, (key, value) => new Maybe<TValue>(value, condition(key, value)));
    }

    /// <summary>Removes the rows that match a predicate.</summary>
    /// <param name="condition">The condition.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="materialized">The state store options. Without a store name, the rows are not materialized and are computed on demand.</param>
    public KTable<TKey, TValue> FilterNot(Func<TKey, TValue, bool> condition, string? name = null, Materialized<TKey, TValue>? materialized = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return Filter((key, value) => !condition(key, value), name, materialized);
    }

    /// <summary>Maps the value of each row to a new value.</summary>
    /// <param name="map">Computes the new value.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="materialized">The state store options. Without a store name, the rows are not materialized and are computed on demand.</param>
    public KTable<TKey, TNewValue> MapValues<TNewValue>(Func<TValue, TNewValue> map, string? name = null, Materialized<TKey, TNewValue>? materialized = null)
    {
        ArgumentNullException.ThrowIfNull(map);
        return MapValues((_, value) => map(value), name, materialized);
    }

    /// <summary>Maps the key and value of each row to a new value.</summary>
    /// <param name="map">Computes the new value.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="materialized">The state store options. Without a store name, the rows are not materialized and are computed on demand.</param>
    public KTable<TKey, TNewValue> MapValues<TNewValue>(
        Func<TKey, TValue, TNewValue> map,
        string? name = null,
        Materialized<TKey, TNewValue>? materialized = null
    )
    {
        ArgumentNullException.ThrowIfNull(map);
        return Then("KTABLE-MAPVALUES-", name, null, materialized, isFilter: false, (key, value) => Maybe.Of(map(key, value)));
    }

    /// <summary>Inner-joins two tables by key.</summary>
    public KTable<TKey, TResult> Join<TOther, TResult>(
        KTable<TKey, TOther> other,
        Func<TValue, TOther, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, join, name, materialized, needsOwn: true, needsOther: true);

    /// <summary>Left-joins two tables by key. A missing right value is passed as <c>default</c>.</summary>
    public KTable<TKey, TResult> LeftJoin<TOther, TResult>(
        KTable<TKey, TOther> other,
        Func<TValue, TOther?, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, join!, name, materialized, needsOwn: true, needsOther: false);

    /// <summary>Outer-joins two tables by key. A missing value is passed as <c>default</c>.</summary>
    public KTable<TKey, TResult> OuterJoin<TOther, TResult>(
        KTable<TKey, TOther> other,
        Func<TValue?, TOther?, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, join!, name, materialized, needsOwn: false, needsOther: false);

    /// <summary>Inner-joins this table with another one on a foreign key. Unmatched rows are omitted.</summary>
    /// <param name="other">The other table.</param>
    /// <param name="foreignKeyOf">Extracts the foreign key from a value, or returns null if there is none.</param>
    /// <param name="join">Computes the join result from the two values.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    /// <param name="materialized">The state store options for the result, or null to use the defaults.</param>
    public KTable<TKey, TResult> Join<TForeignKey, TForeign, TResult>(
        KTable<TForeignKey, TForeign> other,
        Func<TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, WithKey(foreignKeyOf), join, name, materialized, isLeft: false);

    /// <summary>Inner-joins this table with another one on a foreign key that is derived from each row's key and value.</summary>
    /// <param name="other">The other table.</param>
    /// <param name="foreignKeyOf">Extracts the foreign key from a row, or returns null if there is none.</param>
    /// <param name="join">Computes the join result from the two values.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    /// <param name="materialized">The state store options for the result, or null to use the defaults.</param>
    public KTable<TKey, TResult> Join<TForeignKey, TForeign, TResult>(
        KTable<TForeignKey, TForeign> other,
        Func<TKey, TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, foreignKeyOf, join, name, materialized, isLeft: false);

    /// <summary>Left-joins this table with another one on a foreign key. A missing right value is passed as <c>default</c>.</summary>
    /// <param name="other">The other table.</param>
    /// <param name="foreignKeyOf">Extracts the foreign key from a value, or returns null if there is none.</param>
    /// <param name="join">Computes the join result from the two values.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    /// <param name="materialized">The state store options for the result, or null to use the defaults.</param>
    public KTable<TKey, TResult> LeftJoin<TForeignKey, TForeign, TResult>(
        KTable<TForeignKey, TForeign> other,
        Func<TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign?, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, WithKey(foreignKeyOf), join!, name, materialized, isLeft: true);

    /// <summary>Left-joins this table with another one on a foreign key that is derived from each row's key and value.</summary>
    /// <param name="other">The other table.</param>
    /// <param name="foreignKeyOf">Extracts the foreign key from a row, or returns null if there is none.</param>
    /// <param name="join">Computes the join result from the two values.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    /// <param name="materialized">The state store options for the result, or null to use the defaults.</param>
    public KTable<TKey, TResult> LeftJoin<TForeignKey, TForeign, TResult>(
        KTable<TForeignKey, TForeign> other,
        Func<TKey, TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign?, TResult> join,
        string? name = null,
        Materialized<TKey, TResult>? materialized = null
    ) => Join(other, foreignKeyOf, join!, name, materialized, isLeft: true);

    /// <summary>Regroups the rows by a new key for aggregation.</summary>
    /// <param name="map">Maps a row to its new key and value.</param>
    /// <param name="grouped">The serdes and the name of the repartition topic.</param>
    public KGroupedTable<TNewKey, TNewValue> GroupBy<TNewKey, TNewValue>(
        Func<TKey, TValue, (TNewKey Key, TNewValue Value)> map,
        Grouped<TNewKey, TNewValue>? grouped = null
    )
    {
        ArgumentNullException.ThrowIfNull(map);
        var own = _builder.NameOr(grouped?.Name, "KTABLE-SELECT-");
        _builder.Add(NodeKind.Processor, own, Name, _ => new RegroupNode<TKey, TValue, TNewKey, TNewValue>(own, map));
        Rows.EnableSendingOldValues(must: true);
        return new KGroupedTable<TNewKey, TNewValue>(_builder, own, grouped);
    }

    /// <summary>Buffers updates, so that several updates to a key are emitted as one.</summary>
    public KTable<TKey, TValue> Suppress(Suppressed suppressed)
    {
        ArgumentNullException.ThrowIfNull(suppressed);
        if (Rows.HistoryRetention is not null)
            throw new TopologyException($"Cannot suppress updates of {Name}, because it is a versioned table.");
        var own = suppressed.Name ?? _builder.NewName("KTABLE-SUPPRESS-");
        var grace = suppressed.Wait ?? _builder.Topology.GraceOf(Name);
        var store = new ChangeBufferDefinition<TKey, TValue>(
            suppressed.Name is null ? _builder.NewStoreName("KTABLE-SUPPRESS-") : own + "-store",
            Keys ?? Serdes.For<TKey>(),
            Values ?? Serdes.For<TValue>()
        )
        {
            IsLogged = suppressed.IsLogged,
            TopicProperties = suppressed.TopicProperties,
        };
        Rows.EnableSendingOldValues(must: true);
        var (rows, wait) = (new SuppressedRows<TKey, TValue>(Rows, store.Name), (long)grace.TotalMilliseconds);
        var aggregations = suppressed.Wait is null ? _builder.Topology.WindowedAggregationsOf(Name) : null;
        _builder.Add(NodeKind.Processor, own, Name, _ => new SuppressNode<TKey, TValue>(own, rows, wait, aggregations, suppressed.Buffer));
        _builder.AttachStore(own, store);
        return new KTable<TKey, TValue>(_builder, own, Keys, Values, rows);
    }

    /// <summary>Converts the table to its changelog stream. A deleted row becomes a tombstone.</summary>
    public KStream<TKey, TValue> ToStream(string? name = null)
    {
        var own = _builder.NameOr(name, "KTABLE-TOSTREAM-");
        _builder.Add(NodeKind.Processor, own, Name, _ => new StepNode<TKey, Change<TValue>, TKey, TValue>(own, (in record, self) =>
            self.Forward(record.With(record.Value.New))
        ));
        return new KStream<TKey, TValue>(_builder, own, Keys, Values, needsRepartition: false);
    }

    /// <summary>Transforms each value with a custom transformer that can use state stores.</summary>
    /// <param name="supplier">Creates the transformer.</param>
    /// <param name="stores">The names of the stores that the transformer uses.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="materialized">The state store options. Without a store name, the rows are not materialized and are recomputed on demand.</param>
    public KTable<TKey, TNewValue> TransformValues<TNewValue>(
        Func<IValueTransformer<TKey, TValue, TNewValue>> supplier,
        IReadOnlyList<string>? stores = null,
        string? name = null,
        Materialized<TKey, TNewValue>? materialized = null
    )
    {
        ArgumentNullException.ThrowIfNull(supplier);
        const string Prefix = "KTABLE-TRANSFORMVALUES-";
        var own = _builder.NameOr(name, Prefix);
        var keys = materialized?.Keys ?? Keys;
        var store = materialized?.ForcesMaterialization is not true ? null : _builder.NewStore(materialized, Prefix, keys, null);
        var stored = store is null ? null : new StoredRows<TKey, TNewValue>(store, keep: null);
        var rows = new TransformedRows<TKey, TValue, TNewValue>(Rows, supplier, stores ?? [], stored) { IsPlain = materialized is not null };
        _builder.Add(NodeKind.Processor, own, Name, _ => new TransformNode<TKey, TValue, TNewValue>(own, rows, stored));
        foreach (var one in stores ?? [])
            _builder.Topology.Connect(own, one);
        if (store is not null)
            _builder.AttachStore(own, store);
        return new KTable<TKey, TNewValue>(_builder, own, keys, materialized?.Values, rows);
    }

    /// <summary>Converts the table to its changelog stream and sets a new key for each record.</summary>
    public KStream<TNewKey, TValue> ToStream<TNewKey>(Func<TKey, TValue, TNewKey> keyOf, string? name = null) => ToStream(name).SelectKey(keyOf);

    private KTable<TKey, TResult> Join<TForeignKey, TForeign, TResult>(
        KTable<TForeignKey, TForeign> other,
        Func<TKey, TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign, TResult> join,
        string? name,
        Materialized<TKey, TResult>? materialized,
        bool isLeft
    )
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(foreignKeyOf);
        ArgumentNullException.ThrowIfNull(join);
        return ForeignKeyJoins.Join(_builder, this, other, foreignKeyOf, join, name, materialized, isLeft);
    }

    private static Func<TKey, TValue, TForeignKey?> WithKey<TForeignKey>(Func<TValue, TForeignKey?> foreignKeyOf)
    {
        ArgumentNullException.ThrowIfNull(foreignKeyOf);
        return (_, value) => foreignKeyOf(value);
    }

    private KTable<TKey, TNewValue> Then<TNewValue>(
        string prefix,
        string? name,
        Serde<TNewValue>? values,
        Materialized<TKey, TNewValue>? materialized,
        bool isFilter,
        Func<TKey, TValue, Maybe<TNewValue>> step
    )
    {
        // As in Java, this consumes an index in the generated names.
        if (materialized is { Name: null })
            _builder.NewStoreName(prefix);
        var own = _builder.NameOr(name, prefix);
        var (keys, valuesOrOwn) = (materialized?.Keys ?? Keys, materialized?.Values ?? values);
        var store = materialized?.ForcesMaterialization is not true ? null : _builder.NewStore(materialized, prefix, keys, valuesOrOwn);
        var stored = store is null ? null : new StoredRows<TKey, TNewValue>(store, keep: null);
        var rows = new DerivedRows<TKey, TValue, TNewValue>(Rows, step, stored) { IsPlain = materialized is not null };
        // If old values are already available, the filter can omit tombstones for rows that it never forwarded.
        if (isFilter)
            rows.EnableSendingOldValuesIfAvailable();
        _builder.Add(NodeKind.Processor, own, Name, _ => new DerivedTableNode<TKey, TValue, TNewValue>(
            own,
            rows,
            stored,
            isSilent: isFilter && Rows.HistoryRetention is null
        ));
        if (store is not null)
            _builder.AttachStore(own, store);
        return new KTable<TKey, TNewValue>(_builder, own, keys, valuesOrOwn, rows);
    }

    private KTable<TKey, TResult> Join<TOther, TResult>(
        KTable<TKey, TOther> other,
        Func<TValue, TOther, TResult> join,
        string? name,
        Materialized<TKey, TResult>? materialized,
        bool needsOwn,
        bool needsOther
    )
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(join);
        return TableJoins.Join(_builder, this, other, join, name, materialized, needsOwn, needsOther);
    }
}
