using Barnabas.Configuration;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// What a topology does with fewer topics and stores (topology.optimization). It changes their names: an application keeps to what it has begun with, in Java
/// or here.
/// </summary>
[Flags]
public enum TopologyOptimization
{
    /// <summary>none: each step has its own.</summary>
    None = 0,

    /// <summary>reuse.ktable.source.topics: tables that are read from topics are restored from these, and need no changelogs.</summary>
    ReuseKTableSourceTopics = 1,

    /// <summary>merge.repartition.topics: where keys have changed, the records go through one topic for all who need them together.</summary>
    MergeRepartitionTopics = 2,

    /// <summary>single.store.self.join: a stream that is joined with itself is kept once.</summary>
    SingleStoreSelfJoin = 4,

    /// <summary>all.</summary>
    All = ReuseKTableSourceTopics | MergeRepartitionTopics | SingleStoreSelfJoin,
}

internal static class TopologyOptimizations
{
    /// <summary>Reads topology.optimization.</summary>
    /// <exception cref="ConfigException">It has a name that there is none of, or one that stands alone beside others.</exception>
    public static TopologyOptimization Parse(string text)
    {
        var names = text.Split(',', StringSplitOptions.TrimEntries);
        var all = names.Aggregate(TopologyOptimization.None, (known, name) => known | name switch
        {
            "all" => TopologyOptimization.All,
            "none" => TopologyOptimization.None,
            "reuse.ktable.source.topics" => TopologyOptimization.ReuseKTableSourceTopics,
            "merge.repartition.topics" => TopologyOptimization.MergeRepartitionTopics,
            "single.store.self.join" => TopologyOptimization.SingleStoreSelfJoin,
            _ => throw Invalid(),
        });
        return names.Length > 1 && (names.Contains("all") || names.Contains("none")) ? throw Invalid() : all;

        ConfigException Invalid() =>
            new("topology.optimization", text, "it is all, none, or some of reuse.ktable.source.topics, merge.repartition.topics and single.store.self.join");
    }
}

/// <summary>What a step does to records that a topic behind it may be for.</summary>
internal enum NodeEffect
{
    /// <summary>Nothing that matters.</summary>
    None,

    /// <summary>It gives them other keys.</summary>
    NewKeys,

    /// <summary>It gives them other values.</summary>
    NewValues,

    /// <summary>It brings those of several streams together.</summary>
    Merges,
}

/// <summary>A topic between two steps, for records whose keys have changed.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Source">The name of the node that reads it.</param>
/// <param name="Keys">The bytes of keys; null for those of their type.</param>
/// <param name="Values">The bytes of values; null for those of their type.</param>
/// <param name="CreateFor">Adds one for several: by its topic, the node before it, and the bytes of both.</param>
internal sealed record RepartitionDefinition(string Topic, string Source, object? Keys, object? Values, Action<string, string, object?, object?> CreateFor);

/// <summary>What may take the place of a join of a stream with itself.</summary>
/// <param name="Nodes">The names of the nodes that it does without.</param>
/// <param name="Stores">The names of the stores that it does without.</param>
/// <param name="Node">What joins instead.</param>
/// <param name="Store">The name of its store.</param>
internal sealed record SelfJoinDefinition(IReadOnlyList<string> Nodes, IReadOnlyList<string> Stores, NodeDefinition Node, string Store);
