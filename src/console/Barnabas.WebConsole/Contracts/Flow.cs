namespace Barnabas.WebConsole.Contracts;

/// <summary>The data flow graph from producers through topics to consumers.</summary>
/// <param name="Places">The nodes of the graph, busiest first.</param>
/// <param name="Streams">The edges of the graph.</param>
public sealed record Flow(IReadOnlyList<FlowPlace> Places, IReadOnlyList<FlowStream> Streams);

/// <summary>A node in the data flow graph.</summary>
/// <param name="Id">Its ID within the graph.</param>
/// <param name="Kind">The kind of node.</param>
/// <param name="Name">Its name.</param>
/// <param name="PerSecond">Records per second.</param>
/// <param name="Lag">The consumer lag of a group, or null for other nodes.</param>
/// <param name="Parts">For a topic, the records per second of each partition. For a group, the number of partitions assigned to each member.</param>
public sealed record FlowPlace(string Id, FlowKind Kind, string Name, double PerSecond, long? Lag, IReadOnlyList<double> Parts)
{
    /// <summary>Whether the lag omits unavailable partitions.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>The kind of a node in the data flow graph.</summary>
public enum FlowKind
{
    /// <summary>A database, a file or a service that a source connector reads.</summary>
    Origin,

    /// <summary>An idempotent producer, as producers are by default.</summary>
    Producer,

    /// <summary>A connector that writes topics.</summary>
    Source,

    /// <summary>A topic.</summary>
    Topic,

    /// <summary>A group.</summary>
    Group,

    /// <summary>A connector that reads topics.</summary>
    Sink,

    /// <summary>A database, a file or a service that a sink connector writes.</summary>
    Target,
}

/// <summary>An edge in the data flow graph.</summary>
/// <param name="From">The ID of the upstream node.</param>
/// <param name="To">The ID of the downstream node.</param>
/// <param name="PerSecond">Records per second.</param>
public sealed record FlowStream(string From, string To, double PerSecond);
