using Barnabas.Streams.Nodes;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>Adds joins of two tables by key to a topology. Nodes and stores have the same names as in Java.</summary>
internal static class TableJoins
{
    public static KTable<TKey, TResult> Join<TKey, TValue, TOther, TResult>(
        StreamsBuilder builder,
        KTable<TKey, TValue> table,
        KTable<TKey, TOther> other,
        Func<TValue, TOther, TResult> join,
        string? name,
        Materialized<TKey, TResult>? materialized,
        bool needsOwn,
        bool needsOther
    )
    {
        var store = materialized is null ? null : builder.NewStore(materialized, "KTABLE-MERGE-", materialized.Keys ?? table.Keys, null);
        var merge = builder.NameOr(name, "KTABLE-MERGE-");
        if (!needsOther)
            table.Rows.EnableSendingOldValues(must: true);
        if (!needsOwn)
            other.Rows.EnableSendingOldValues(must: true);
        var joinThis = builder.NameOr(name is null ? null : name + "-join-this", "KTABLE-JOINTHIS-");
        var joinOther = builder.NameOr(name is null ? null : name + "-join-other", "KTABLE-JOINOTHER-");
        var (ownStores, otherStores) = (table.Rows.Materialize(), other.Rows.Materialize());
        foreach (var one in ownStores.Concat(otherStores))
            builder.Topology.Stores[one].IsJoined = true;
        var isDeferred =
            typeof(IWindowed).IsAssignableFrom(typeof(TKey))
            || CanLagBehind(builder.Topology, table.Name, otherStores)
            || CanLagBehind(builder.Topology, other.Name, ownStores);
        builder.Topology.Copartition(table.Name, other.Name);
        var stored = store is null ? null : new StoredRows<TKey, TResult>(store, keep: null);
        var rows = new JoinedRows<TKey, TValue, TOther, TResult>(table.Rows, other.Rows, join, needsOwn, needsOther, stored);
        builder.Add(NodeKind.Processor, joinThis, table.Name, _ => new TableJoinNode<TKey, TValue, TOther, TResult>(
            joinThis,
            other.Rows,
            rows,
            join,
            needsOwn,
            needsOther
        ));
        builder.Add(NodeKind.Processor, joinOther, other.Name, _ => new TableJoinNode<TKey, TOther, TValue, TResult>(
            joinOther,
            table.Rows,
            rows,
            (value, own) => join(own, value),
            needsOther,
            needsOwn
        ));
        builder.Topology.Add(
            new NodeDefinition(NodeKind.Processor, merge, [joinThis, joinOther], _ => new MergeNode<TKey, TResult>(merge, stored, isDeferred ? Defer : null))
            {
                Origins = [table.Name, other.Name],
                IsDeferredJoin = isDeferred,
            }
        );
        foreach (var one in otherStores)
            builder.Topology.Connect(joinThis, one);
        foreach (var one in ownStores)
            builder.Topology.Connect(joinOther, one);
        if (store is not null)
            builder.AttachStore(merge, store);
        return new KTable<TKey, TResult>(builder, merge, materialized?.Keys ?? table.Keys, materialized?.Values, rows);

        IDeferredJoin Defer(StreamTask task)
        {
            var deferred = new DeferredJoin<TKey, TValue, TOther, TResult>(
                (TableJoinNode<TKey, TValue, TOther, TResult>)task.NodeOf(joinThis),
                (TableJoinNode<TKey, TOther, TValue, TResult>)task.NodeOf(joinOther),
                rows,
                ownStores.Select(task.Store).OfType<IKeyedStore<TKey>>().First()
            );
            deferred.Attach();
            return deferred;
        }
    }

    // Whether the stores that one side looks up can be ahead of the changes that the other side has received.
    private static bool CanLagBehind(Topology topology, string side, IReadOnlyCollection<string> stores)
    {
        var upstream = new List<NodeDefinition> { topology.Nodes[side] };
        for (var index = 0; index < upstream.Count; index++)
            upstream.AddRange([
                .. upstream[index].Parents.Where(parent => !upstream.Exists(known => known.Name == parent)).Select(parent => topology.Nodes[parent]),
            ]);
        return upstream.Exists(node => node.IsDeferredJoin || node.Stores.Any(stores.Contains));
    }
}
