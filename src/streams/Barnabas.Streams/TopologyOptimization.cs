using Barnabas.Configuration;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// Optimizations that reduce the number of topics and stores (topology.optimization). They change topic and store names, so keep the setting that the
/// application was first deployed with, including when migrating from Java.
/// </summary>
[Flags]
public enum TopologyOptimization
{
    /// <summary>none: no optimization.</summary>
    None = 0,

    /// <summary>reuse.ktable.source.topics: source tables are restored from their input topics and need no changelogs.</summary>
    ReuseKTableSourceTopics = 1,

    /// <summary>merge.repartition.topics: the operators downstream of a key change share one repartition topic.</summary>
    MergeRepartitionTopics = 2,

    /// <summary>single.store.self.join: a stream that is joined with itself uses one store.</summary>
    SingleStoreSelfJoin = 4,

    /// <summary>all: enables every optimization.</summary>
    All = ReuseKTableSourceTopics | MergeRepartitionTopics | SingleStoreSelfJoin,
}

internal static class TopologyOptimizations
{
    /// <summary>Reads topology.optimization.</summary>
    /// <exception cref="ConfigException">A name is unknown, or all or none is combined with other names.</exception>
    public static TopologyOptimization Parse(string text)
    {
        var names = text.Split(',', StringSplitOptions.TrimEntries);
        var all = names.Aggregate(TopologyOptimization.None, (known, name) => known
            | name switch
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
            new("topology.optimization", text, "expected all, none, or any of reuse.ktable.source.topics, merge.repartition.topics and single.store.self.join");
    }
}

/// <summary>How a node changes records, for the repartition optimizer.</summary>
internal enum NodeEffect
{
    /// <summary>The node changes neither keys nor values.</summary>
    None,

    /// <summary>The node may change keys.</summary>
    NewKeys,

    /// <summary>The node may change values.</summary>
    NewValues,

    /// <summary>The node merges several streams.</summary>
    Merges,
}

/// <summary>A repartition topic that follows a key change.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Source">The name of the node that reads it.</param>
/// <param name="Keys">The key serde, or null to use the default for the type.</param>
/// <param name="Values">The value serde, or null to use the default for the type.</param>
/// <param name="CreateFor">Adds a shared repartition topic, given its name, the parent node and the key and value serdes.</param>
internal sealed record RepartitionDefinition(string Topic, string Source, object? Keys, object? Values, Action<string, string, object?, object?> CreateFor);

/// <summary>The optimized replacement for a stream self-join.</summary>
/// <param name="Nodes">The names of the nodes to remove.</param>
/// <param name="Stores">The names of the stores to remove.</param>
/// <param name="Node">The replacement join node.</param>
/// <param name="Store">The name of its store.</param>
internal sealed record SelfJoinDefinition(IReadOnlyList<string> Nodes, IReadOnlyList<string> Stores, NodeDefinition Node, string Store);
