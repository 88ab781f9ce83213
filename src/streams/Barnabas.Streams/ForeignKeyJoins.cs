using Barnabas.Streams.Nodes;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// Adds foreign-key joins to a topology. The referenced row may be in another partition, so each row subscribes to its foreign key there and receives a
/// response whenever that row changes. Nodes, topics and stores have the same names as in Java.
/// </summary>
internal static class ForeignKeyJoins
{
    private const string Prefix = "KTABLE-FK-JOIN-";

    public static KTable<TKey, TResult> Join<TKey, TValue, TForeignKey, TForeign, TResult>(
        StreamsBuilder builder,
        KTable<TKey, TValue> table,
        KTable<TForeignKey, TForeign> other,
        Func<TKey, TValue, TForeignKey?> foreignKeyOf,
        Func<TValue, TForeign, TResult> join,
        string? name,
        Materialized<TKey, TResult>? materialized,
        bool isLeft
    )
    {
        var topology = builder.Topology;
        other.Rows.EnableSendingOldValues(must: true);
        table.Rows.EnableSendingOldValues(must: true);
        var registration = Named("-subscription-registration", "SUBSCRIPTION-REGISTRATION-") + "-topic";
        topology.AddInternalTopic(registration);
        var (keys, foreignKeys) = (table.Keys ?? Serdes.For<TKey>(), other.Keys ?? Serdes.For<TForeignKey>());
        var foreigns = SubscriptionResponseSerde<TForeign>.Of(other.Values ?? Serdes.For<TForeign>());
        var subscriptions = SubscriptionSerde<TKey>.Of(keys, topic => topic);
        var values = table.Values ?? Serdes.For<TValue>();

        var send = Named("-subscription-registration-processor", "SUBSCRIPTION-REGISTRATION-");
        builder.Add(NodeKind.Processor, send, table.Name, id => new SubscriptionSendNode<TKey, TValue, TForeignKey>(send, foreignKeyOf, Bytes(id), isLeft));
        topology.AddSink(
            builder.NameOr(name is null ? null : name + "-subscription-registration-sink", "KTABLE-SINK-"),
            registration,
            foreignKeys,
            subscriptions,
            send
        );
        var source = builder.NameOr(name is null ? null : name + "-subscription-registration-source", "KTABLE-SOURCE-");
        topology.AddSource(source, [registration], foreignKeys, subscriptions);
        topology.Copartition(other.Name, source);

        var storeName = Named("-subscription-store", "SUBSCRIPTION-STATE-STORE-");
        var changelogSuffix = $"{storeName}-changelog";
        var store = new StoreDefinition<byte[]?, Subscription<TKey>>(
            storeName,
            Serdes.ByteArray,
            SubscriptionSerde<TKey>.Of(keys, changelog => changelog[..^changelogSuffix.Length] + registration)
        )
        {
            IsCached = false,
        };
        var receive = Named("-subscription-receive", "SUBSCRIPTION-PROCESSOR-");
        builder.Add(NodeKind.Processor, receive, source, id => new SubscriptionReceiveNode<TKey, TValue, TForeignKey>(receive, store.Name, Bytes(id)));
        builder.AttachStore(receive, store);
        var subscriptionJoin = Named("-subscription-join-foreign", "SUBSCRIPTION-PROCESSOR-");
        builder.Add(NodeKind.Processor, subscriptionJoin, receive, _ => new SubscriptionJoinNode<TKey, TForeignKey, TForeign>(subscriptionJoin, other.Rows));
        foreach (var one in other.Rows.Materialize())
            topology.Connect(subscriptionJoin, one);
        var foreignJoin = Named("-foreign-join-subscription", "SUBSCRIPTION-PROCESSOR-");
        builder.Add(NodeKind.Processor, foreignJoin, other.Name, id => new ForeignTableJoinNode<TKey, TValue, TForeignKey, TForeign>(
            foreignJoin,
            store.Name,
            Bytes(id)
        ));
        topology.Connect(foreignJoin, store.Name);

        var response = Named("-subscription-response", "SUBSCRIPTION-RESPONSE-") + "-topic";
        topology.AddInternalTopic(response);
        topology.AddSink<TKey, SubscriptionResponse<TForeign>>(
            builder.NameOr(name is null ? null : name + "-subscription-response-sink", "KTABLE-SINK-"),
            response,
            keys,
            foreigns,
            (record, _) => record.Value.PrimaryPartition is { } partition ? _ => partition : null,
            subscriptionJoin,
            foreignJoin
        );
        var responseSource = builder.NameOr(name is null ? null : name + "-subscription-response-source", "KTABLE-SOURCE-");
        topology.AddSource(responseSource, [response], keys, foreigns);
        topology.Copartition(table.Name, responseSource);
        var resolve = Named("-subscription-response-resolver", "SUBSCRIPTION-RESPONSE-RESOLVER-PROCESSOR-");
        builder.Add(NodeKind.Processor, resolve, responseSource, id => new ResponseJoinNode<TKey, TValue, TForeignKey, TForeign, TResult>(
            resolve,
            send,
            table.Rows,
            join,
            Bytes(id),
            isLeft
        ));
        foreach (var one in table.Rows.Materialize())
            topology.Connect(resolve, one);
        var result = Named("-result", "OUTPUT-");
        return builder.AddTable(
            result,
            resolve,
            builder.NewStore(materialized, Prefix + "OUTPUT-", materialized?.Keys ?? keys, null),
            keys,
            materialized?.Values,
            isKept: materialized?.ForcesMaterialization is true
        );

        string Named(string suffix, string generated) => builder.NameOr(name is null ? null : name + suffix, Prefix + generated);

        // Each node needs its own, because it has a buffer and tasks run on several threads.
        ForeignKeyBytes<TKey, TValue, TForeignKey> Bytes(string applicationId) => new(topology.NameOf(registration, applicationId), keys, values, foreignKeys);
    }
}
