using Barnabas.Streams.Nodes;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// Adds stream-stream joins to a topology. Each side stores its records for the other side to look up. Nodes, topics and stores have the same names as in Java.
/// </summary>
internal static class StreamJoins
{
    /// <param name="builder">The topology builder.</param>
    /// <param name="parent">The left input node, already partitioned by key.</param>
    /// <param name="otherParent">The right input node, already partitioned by key.</param>
    /// <param name="serdes">The key serde and the value serdes of both sides.</param>
    /// <param name="join">Computes the join result.</param>
    /// <param name="windows">The join window.</param>
    /// <param name="joined">The join options, or null to use the defaults.</param>
    /// <param name="isLeftOuter">Whether unmatched left records are emitted.</param>
    /// <param name="isRightOuter">Whether unmatched right records are emitted.</param>
    /// <returns>The name of the join's output node.</returns>
    public static string Join<TKey, TValue, TOther, TResult>(
        StreamsBuilder builder,
        string parent,
        string otherParent,
        (Serde<TKey> Keys, Serde<TValue> Values, Serde<TOther> Others) serdes,
        Func<TKey, TValue, TOther, TResult> join,
        JoinWindows windows,
        StreamJoined<TKey, TValue, TOther>? joined,
        bool isLeftOuter,
        bool isRightOuter
    )
    {
        var (topology, name, (keys, values, others)) = (builder.Topology, joined?.Name, serdes);
        var (kept, otherKept) = (Named("-this-windowed", "KSTREAM-WINDOWED-"), Named("-other-windowed", "KSTREAM-WINDOWED-"));
        var (thisSuffix, otherSuffix) = (isRightOuter ? "-outer-this-join" : "-this-join", isLeftOuter ? "-outer-other-join" : "-other-join");
        var (madeUp, otherMadeUp) = (
            builder.NewName(isRightOuter ? "KSTREAM-OUTERTHIS-" : "KSTREAM-JOINTHIS-"),
            builder.NewName(isLeftOuter ? "KSTREAM-OUTEROTHER-" : "KSTREAM-JOINOTHER-")
        );
        var (joinThis, joinOther, merge) = (
            name is null ? madeUp : name + thisSuffix,
            name is null ? otherMadeUp : name + otherSuffix,
            Named("-merge", "KSTREAM-MERGE-")
        );

        var retention = WindowBytes.Retention(WindowFormat.StoredTime, Durations.Sum(windows.Before, windows.After, windows.Grace));
        var store = new RecordStoreDefinition<TKey, TValue>((joined?.StoreName is { } given ? given + thisSuffix : madeUp) + "-store", keys, values)
        {
            Retention = retention,
        };
        var otherStore = new RecordStoreDefinition<TKey, TOther>((joined?.StoreName is { } too ? too + otherSuffix : otherMadeUp) + "-store", keys, others)
        {
            Retention = retention,
        };
        var lonely = !isLeftOuter
            ? null
            : new UnmatchedRecordStoreDefinition(
                (
                    joined?.StoreName is { } shared
                        ? shared + (isRightOuter ? "-outer-shared-join" : "-left-shared-join")
                        : "KSTREAM-OUTERSHARED-" + madeUp[^10..]
                ) + "-store"
            );

        builder.Add(NodeKind.Processor, kept, parent, _ => new JoinWindowStoreNode<TKey, TValue>(kept, store.Name));
        builder.Add(NodeKind.Processor, otherKept, otherParent, _ => new JoinWindowStoreNode<TKey, TOther>(otherKept, otherStore.Name));
        var left = new JoinSide(IsLeft: true, isLeftOuter, windows.BeforeMilliseconds, windows.AfterMilliseconds, store.Name, otherStore.Name, lonely?.Name);
        var right = new JoinSide(IsLeft: false, isRightOuter, windows.AfterMilliseconds, windows.BeforeMilliseconds, otherStore.Name, store.Name, lonely?.Name);
        topology.Add(
            new NodeDefinition(NodeKind.Processor, joinThis, [kept], _ => new StreamJoinNode<TKey, TValue, TOther, TResult>(
                joinThis,
                left,
                windows,
                keys,
                values,
                others,
                join
            ))
            {
                TakesNullKeys = isLeftOuter,
            }
        );
        topology.Add(
            new NodeDefinition(NodeKind.Processor, joinOther, [otherKept], _ => new StreamJoinNode<TKey, TOther, TValue, TResult>(
                joinOther,
                right,
                windows,
                keys,
                others,
                values,
                (key, value, own) => join(key, own, value)
            ))
            {
                TakesNullKeys = isLeftOuter,
            }
        );
        var selfJoin = join is Func<TKey, TValue, TValue, TResult> joinSelf
            ? new NodeDefinition(NodeKind.Processor, merge, [kept], _ => new StreamSelfJoinNode<TKey, TValue, TResult>(merge, store.Name, windows, joinSelf))
            : null;
        topology.Add(
            new NodeDefinition(NodeKind.Processor, merge, [joinThis, joinOther], _ => new StepNode<TKey, TResult, TKey, TResult>(merge, (in record, self) =>
                self.Forward(record)
            ))
            {
                Origins = [parent, otherParent],
                SelfJoin = selfJoin is null
                    ? null
                    : new(
                        [otherKept, joinThis, joinOther],
                        [.. new[] { otherStore.Name, lonely?.Name }.OfType<string>()],
                        selfJoin with
                        {
                            TakesNullKeys = isLeftOuter,
                        },
                        store.Name
                    ),
            }
        );
        (string, StoreDefinition?)[] uses =
        [
            (kept, store),
            (joinOther, store),
            (otherKept, otherStore),
            (joinThis, otherStore),
            (joinThis, lonely),
            (joinOther, lonely),
        ];
        foreach (var (node, used) in uses)
        {
            if (used is null)
                continue;
            if (joined is not null)
                (used.IsLogged, used.TopicProperties) = (joined.IsLogged, joined.TopicProperties);
            builder.AttachStore(node, used);
        }
        return merge;

        string Named(string suffix, string prefix) => builder.NameOr(name is null ? null : name + suffix, prefix);
    }
}
