namespace Barnabas.WebConsole.Contracts;

/// <summary>The current state of the cluster and its recent metrics.</summary>
public sealed record ClusterNow
{
    /// <summary>The cluster ID.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The nodes, ordered by ID.</summary>
    public required IReadOnlyList<NodeNow> Nodes { get; init; }

    /// <summary>The number of topics, excluding internal ones.</summary>
    public required int Topics { get; init; }

    /// <summary>The number of partitions, excluding those of internal topics.</summary>
    public required int Partitions { get; init; }

    /// <summary>The number of groups.</summary>
    public required int Groups { get; init; }

    /// <summary>The traffic samples of the last few minutes, oldest first.</summary>
    public required IReadOnlyList<Traffic> Traffic { get; init; }

    /// <summary>The current problems, most severe first.</summary>
    public required IReadOnlyList<Problem> Problems { get; init; }

    /// <summary>The time of the last successful poll.</summary>
    public DateTimeOffset SampledAt { get; init; }

    /// <summary>The data that is stale or missing.</summary>
    public DataGaps Gaps { get; init; }

    /// <summary>Whether the total lag omits unavailable partitions or groups.</summary>
    public bool IsLagPartial { get; init; }
}

/// <summary>The quality of the cluster data on all pages.</summary>
/// <param name="Gaps">The data that is stale or missing.</param>
public sealed record DataStatus(DataGaps Gaps);

/// <summary>The ways in which cluster data can be stale or incomplete.</summary>
[Flags]
public enum DataGaps
{
    /// <summary>The data is current and complete.</summary>
    None = 0,

    /// <summary>The next poll is overdue.</summary>
    Stale = 1,

    /// <summary>The offsets of some partitions are unknown.</summary>
    Offsets = 2,

    /// <summary>A group coordinator is unavailable.</summary>
    Groups = 4,

    /// <summary>Some health checks lack their input, for example because of the user's ACLs.</summary>
    Health = 8,
}

/// <summary>One sample of cluster traffic, excluding internal topics.</summary>
/// <param name="SecondsAgo">The age of the sample.</param>
/// <param name="Written">Records produced per second.</param>
/// <param name="WrittenBytes">Bytes produced per second, as stored on disk.</param>
/// <param name="Read">Records consumed per second, based on committed offsets.</param>
/// <param name="ReadBytes">Bytes consumed per second, estimated from each topic's mean record size.</param>
/// <param name="Milliseconds">The response time of the slowest broker.</param>
/// <param name="Lag">The total consumer lag of all groups.</param>
/// <param name="UnderReplicated">The number of under-replicated partitions, including those of internal topics.</param>
public sealed record Traffic(
    double SecondsAgo,
    double Written,
    double WrittenBytes,
    double Read,
    double ReadBytes,
    double Milliseconds,
    long Lag,
    int UnderReplicated
);

/// <summary>A point in a time series.</summary>
/// <param name="SecondsAgo">The age of the point.</param>
/// <param name="Figure">The value.</param>
public sealed record Point(double SecondsAgo, double Figure);

/// <summary>A broker, a controller, or both.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Address">The host and port, or null if the node is not visible to clients.</param>
/// <param name="Rack">The rack, or null if unset.</param>
/// <param name="Role">The node's roles.</param>
/// <param name="Leaders">The number of partitions that it leads.</param>
/// <param name="Replicas">The number of replicas that it hosts.</param>
/// <param name="Bytes">The size of its log directories, or null if not reported.</param>
/// <param name="FreeBytes">The free space on its volumes, or null if not reported.</param>
/// <param name="TotalBytes">The total size of its volumes, or null if not reported.</param>
/// <param name="Milliseconds">Its response time, or null if it did not respond.</param>
public sealed record NodeNow(
    int Id,
    string? Address,
    string? Rack,
    NodeRole Role,
    int Leaders,
    int Replicas,
    long? Bytes,
    long? FreeBytes,
    long? TotalBytes,
    double? Milliseconds
)
{
    /// <summary>The node's availability.</summary>
    public NodeState State { get; init; }
}

/// <summary>The availability of a node.</summary>
public enum NodeState
{
    /// <summary>The node responds.</summary>
    Online,

    /// <summary>The controller has fenced the broker.</summary>
    Fenced,

    /// <summary>The broker does not respond or is not registered.</summary>
    Unreachable,

    /// <summary>The voter is offline or behind the active controller.</summary>
    VoterLagging,
}

/// <summary>The roles of a node.</summary>
[Flags]
public enum NodeRole
{
    /// <summary>No known role.</summary>
    None = 0,

    /// <summary>The node is a broker.</summary>
    Broker = 1,

    /// <summary>The node is a voter in the metadata quorum.</summary>
    Controller = 2,

    /// <summary>The node is the active controller.</summary>
    ActiveController = 4,
}
