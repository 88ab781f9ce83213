namespace Barnabas.WebConsole.Contracts;

/// <summary>The data flow graph from producers through topics to consumers.</summary>
/// <param name="Places">The nodes of the graph, busiest first.</param>
/// <param name="Streams">The edges of the graph.</param>
/// <param name="Clients">The busiest producers and consumers of the graph's topics.</param>
/// <param name="HasAllClients">Whether every broker has counted all of that traffic.</param>
public sealed record Flow(IReadOnlyList<FlowPlace> Places, IReadOnlyList<FlowStream> Streams, IReadOnlyList<FlowClient> Clients, bool HasAllClients);

/// <summary>The traffic of a client on a topic. The client ID, principal and address are null for unidentified traffic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="IsProducer">False for a consumer.</param>
/// <param name="ClientId">The client ID.</param>
/// <param name="Principal">The principal.</param>
/// <param name="Address">The IP address.</param>
/// <param name="PerSecond">Records per second for a producer, and bytes per second for a consumer.</param>
public sealed record FlowClient(string Topic, bool IsProducer, string? ClientId, string? Principal, string? Address, double PerSecond);

/// <summary>A node in the data flow graph.</summary>
/// <param name="Id">Its ID within the graph.</param>
/// <param name="Kind">The kind of node.</param>
/// <param name="Name">Its name.</param>
/// <param name="PerSecond">Records per second.</param>
/// <param name="Lag">The consumer lag of a group, or null for other nodes.</param>
/// <param name="Parts">For a topic, the records per second of each partition. For a group, the number of partitions assigned to each member.</param>
public sealed record FlowPlace(string Id, FlowKind Kind, string Name, double PerSecond, long? Lag, IReadOnlyList<double> Parts)
{
    /// <summary>Whether the lag omits unavailable partitions, or the rate of a source is unknown.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The address of a producer, or null for other nodes.</summary>
    public string? Detail { get; init; }
}

/// <summary>The kind of a node in the data flow graph.</summary>
public enum FlowKind
{
    /// <summary>A database, a file or a service that a source connector reads.</summary>
    Origin,

    /// <summary>A client that writes topics.</summary>
    Producer,

    /// <summary>The writes that the brokers do not attribute to a client.</summary>
    Unidentified,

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
