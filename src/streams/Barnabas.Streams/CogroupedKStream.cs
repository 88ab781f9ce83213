using System.Globalization;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>Several streams with the same keys, to be combined into one aggregate for each key.</summary>
public sealed class CogroupedKStream<TKey, TAggregate>
{
    private const string Prefix = "COGROUPKSTREAM-AGGREGATE-";

    private readonly StreamsBuilder _builder;
    private readonly IReadOnlyList<ICogroup<TKey, TAggregate>> _streams;

    internal CogroupedKStream(StreamsBuilder builder, params IReadOnlyList<ICogroup<TKey, TAggregate>> streams) => (_builder, _streams) = (builder, streams);

    /// <summary>Adds a stream.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="add">The aggregator for this stream: computes the new aggregate from the key, the value and the current aggregate.</param>
    public CogroupedKStream<TKey, TAggregate> Cogroup<TValue>(KGroupedStream<TKey, TValue> stream, Func<TKey, TValue, TAggregate, TAggregate> add)
    {
        ArgumentNullException.ThrowIfNull(stream);
        ArgumentNullException.ThrowIfNull(add);
        return new CogroupedKStream<TKey, TAggregate>(_builder, [.. _streams, new Cogroup<TKey, TValue, TAggregate>(stream, add)]);
    }

    /// <summary>Aggregates the cogrouped streams by key.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    public KTable<TKey, TAggregate> Aggregate(Func<TAggregate> begin, Materialized<TKey, TAggregate>? materialized = null, string? name = null) =>
        Aggregate(new NoWindowing<TKey>(), begin, null, materialized, name);

    /// <summary>Groups the records of each key into fixed-size time windows.</summary>
    public TimeWindowedCogroupedKStream<TKey, TAggregate> WindowedBy(TimeWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedCogroupedKStream<TKey, TAggregate>(this, new TimeWindowing<TKey>(windows));
    }

    /// <summary>Groups the records of each key into one unlimited window.</summary>
    public TimeWindowedCogroupedKStream<TKey, TAggregate> WindowedBy(UnlimitedWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedCogroupedKStream<TKey, TAggregate>(this, new UnlimitedWindowing<TKey>(windows));
    }

    /// <summary>Groups the records of each key into sliding windows, each of which ends at a record or starts just after one.</summary>
    public TimeWindowedCogroupedKStream<TKey, TAggregate> WindowedBy(SlidingWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new TimeWindowedCogroupedKStream<TKey, TAggregate>(this, new SlidingWindowing<TKey>(windows));
    }

    /// <summary>Divides the records of each key into sessions.</summary>
    public SessionWindowedCogroupedKStream<TKey, TAggregate> WindowedBy(SessionWindows windows)
    {
        ArgumentNullException.ThrowIfNull(windows);
        return new SessionWindowedCogroupedKStream<TKey, TAggregate>(this, new SessionWindowing<TKey>(windows));
    }

    internal KTable<TRow, TAggregate> Aggregate<TRow>(
        Windowing<TKey, TRow> windowing,
        Func<TAggregate> begin,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge,
        Materialized<TKey, TAggregate>? materialized,
        string? name
    )
    {
        ArgumentNullException.ThrowIfNull(begin);
        var (keys, values) = (materialized?.Keys ?? Serdes.For<TKey>(), materialized?.Values ?? Serdes.For<TAggregate>());
        var store = windowing.Store(materialized?.Name ?? _builder.NewStoreName(Prefix), keys, values, materialized, isAtClose: false);
        var rows = new StoredRows<TRow, TAggregate>(store, keep: null);
        var parents = _streams.Select(stream => stream.RepartitionIfRequired(store.Name)).ToList();
        _builder.Topology.Copartition(parents);
        var nodes = rows.CogroupNodes;
        foreach (var (stream, parent) in _streams.Zip(parents))
        {
            var own = _builder.NameOr(name is null ? null : string.Create(CultureInfo.InvariantCulture, $"{name}-cogroup-agg-{nodes.Count}"), Prefix);
            _builder.Topology.Add(
                new NodeDefinition(NodeKind.Processor, own, [parent], _ => stream.Create(own, rows, windowing, begin, merge)) { Grace = windowing.Grace }
            );
            _builder.AttachStore(own, store);
            nodes.Add(own);
        }
        var together = _builder.NameOr(name is null ? null : name + "-cogroup-merge", "COGROUPKSTREAM-MERGE-");
        _builder.Topology.Add(new NodeDefinition(NodeKind.Processor, together, [.. nodes], _ => new MergeNode<TRow, TAggregate>(together, null)));
        return new KTable<TRow, TAggregate>(_builder, together, windowing.Written(keys), materialized?.Values, rows);
    }
}

/// <summary>Cogrouped streams that are aggregated by key and time window.</summary>
public sealed class TimeWindowedCogroupedKStream<TKey, TAggregate>
{
    private readonly CogroupedKStream<TKey, TAggregate> _streams;
    private readonly Windowing<TKey, Windowed<TKey>> _windowing;

    internal TimeWindowedCogroupedKStream(CogroupedKStream<TKey, TAggregate> streams, Windowing<TKey, Windowed<TKey>> windowing) =>
        (_streams, _windowing) = (streams, windowing);

    /// <summary>Aggregates the cogrouped streams by key and window.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate(Func<TAggregate> begin, Materialized<TKey, TAggregate>? materialized = null, string? name = null) =>
        _streams.Aggregate(_windowing, begin, null, materialized, name);
}

/// <summary>Cogrouped streams that are aggregated by key and session window.</summary>
public sealed class SessionWindowedCogroupedKStream<TKey, TAggregate>
{
    private readonly CogroupedKStream<TKey, TAggregate> _streams;
    private readonly SessionWindowing<TKey> _windowing;

    internal SessionWindowedCogroupedKStream(CogroupedKStream<TKey, TAggregate> streams, SessionWindowing<TKey> windowing) =>
        (_streams, _windowing) = (streams, windowing);

    /// <summary>Aggregates the cogrouped streams by key and session.</summary>
    /// <param name="begin">Creates the initial aggregate.</param>
    /// <param name="merge">Combines the aggregates of two sessions when they merge.</param>
    /// <param name="materialized">The state store options, or null to use an internal store.</param>
    /// <param name="name">The prefix of the processor node names.</param>
    public KTable<Windowed<TKey>, TAggregate> Aggregate(
        Func<TAggregate> begin,
        Func<TKey, TAggregate, TAggregate, TAggregate> merge,
        Materialized<TKey, TAggregate>? materialized = null,
        string? name = null
    )
    {
        ArgumentNullException.ThrowIfNull(merge);
        return _streams.Aggregate(_windowing, begin, merge, materialized, name);
    }
}

/// <summary>One input stream of a cogroup, independent of its value type.</summary>
internal interface ICogroup<TKey, TAggregate>
{
    string RepartitionIfRequired(string store);

    Node Create<TRow>(
        string name,
        StoredRows<TRow, TAggregate> rows,
        Windowing<TKey, TRow> windowing,
        Func<TAggregate> begin,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge
    );
}

internal sealed class Cogroup<TKey, TValue, TAggregate>(KGroupedStream<TKey, TValue> stream, Func<TKey, TValue, TAggregate, TAggregate> add)
    : ICogroup<TKey, TAggregate>
{
    public string RepartitionIfRequired(string store) => stream.RepartitionIfRequired(store);

    public Node Create<TRow>(
        string name,
        StoredRows<TRow, TAggregate> rows,
        Windowing<TKey, TRow> windowing,
        Func<TAggregate> begin,
        Func<TKey, TAggregate, TAggregate, TAggregate>? merge
    ) => windowing.Create(name, rows, Aggregators.Aggregate(begin, add, merge), isAtClose: false);
}
