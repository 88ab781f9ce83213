using Barnabas.Client.Consumer;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams;

/// <summary>The kind of a topology node.</summary>
internal enum NodeKind
{
    /// <summary>Reads from topics.</summary>
    Source,

    /// <summary>Processes records and forwards the results.</summary>
    Processor,

    /// <summary>Writes to a topic.</summary>
    Sink,
}

/// <summary>The definition from which each task instantiates a node.</summary>
/// <param name="Kind">The kind of node.</param>
/// <param name="Name">The node name.</param>
/// <param name="Parents">The names of the upstream nodes.</param>
/// <param name="Create">Creates the node, given the application ID.</param>
internal sealed record NodeDefinition(NodeKind Kind, string Name, IReadOnlyList<string> Parents, Func<string, Node> Create)
{
    private readonly List<string> _stores = [];

    /// <summary>The topics of a source. For a pattern, these are the topics that matched at the last lookup.</summary>
    public IReadOnlyList<string> Topics { get; set; } = [];

    /// <summary>The topic pattern of a source, or null if it subscribes by name.</summary>
    public TopicPattern? Pattern { get; init; }

    /// <summary>The offset reset policy of a source, or null to use auto.offset.reset.</summary>
    public OffsetReset? OffsetReset { get; init; }

    /// <summary>The topic of a sink, or null if it is chosen per record.</summary>
    public string? SinkTopic { get; init; }

    /// <summary>The grace period, if the node is a windowed aggregation.</summary>
    public TimeSpan? Grace { get; init; }

    /// <summary>Whether the node is a join that produces results for records with a null key.</summary>
    public bool TakesNullKeys { get; init; }

    /// <summary>Whether the node emits the results of a <see cref="DeferredJoin{TKey, TLeft, TRight, TResult}"/>.</summary>
    public bool IsDeferredJoin { get; init; }

    /// <summary>How the node changes records, which determines whether a downstream repartition topic can be optimized.</summary>
    public NodeEffect Effect { get; init; }

    /// <summary>The logical inputs of the node. These are its parents, unless the parents belong to the same DSL operator.</summary>
    public IReadOnlyList<string> Origins
    {
        get => field ?? Parents;
        init;
    }

    /// <summary>The repartitioning that starts at this node, if the optimizer may merge it with others.</summary>
    public RepartitionDefinition? Repartition { get; init; }

    /// <summary>The self-join that can replace a stream-stream join if both inputs are the same.</summary>
    public SelfJoinDefinition? SelfJoin { get; init; }

    /// <summary>The connected stores, in the same order as in Java.</summary>
    public IReadOnlyList<string> Stores => JavaHashOrder.Of(_stores);

    public void Use(string store)
    {
        if (!_stores.Contains(store))
            _stores.Add(store);
    }
}

/// <summary>A connected part of a topology that runs independently of the other parts.</summary>
/// <param name="Id">The sub-topology ID.</param>
/// <param name="Nodes">Its nodes, in the order in which they were added.</param>
internal sealed record Subtopology(int Id, IReadOnlyList<NodeDefinition> Nodes)
{
    /// <summary>Whether the sub-topology populates a global table. If so, it has no assigned tasks and runs on every instance.</summary>
    public bool IsGlobal { get; init; }

    /// <summary>Whether records can reach a node downstream of the given node without passing through the given node, as with a merge or a join.</summary>
    public bool CanBypass(string node)
    {
        HashSet<string> reached = [node];
        while (Nodes.FirstOrDefault(one => !reached.Contains(one.Name) && one.Parents.Any(reached.Contains)) is { } child)
            reached.Add(child.Name);
        return Nodes.Any(one => one.Name != node && reached.Contains(one.Name) && !one.Parents.All(reached.Contains));
    }
}
