namespace Barnabas.WebConsole.Contracts;

/// <summary>The cluster as it is, with its last minutes.</summary>
public sealed record ClusterNow
{
    /// <summary>Its id.</summary>
    public required string ClusterId { get; init; }

    /// <summary>Its nodes, by their ids.</summary>
    public required IReadOnlyList<NodeNow> Nodes { get; init; }

    /// <summary>How many topics there are, without Kafka's own.</summary>
    public required int Topics { get; init; }

    /// <summary>How many partitions they have.</summary>
    public required int Partitions { get; init; }

    /// <summary>How many groups there are.</summary>
    public required int Groups { get; init; }

    /// <summary>What went through the cluster in the last minutes, the newest last.</summary>
    public required IReadOnlyList<Traffic> Traffic { get; init; }

    /// <summary>What is wrong, the worst first.</summary>
    public required IReadOnlyList<Problem> Problems { get; init; }
}

/// <summary>What went through the cluster at a time, without Kafka's own topics.</summary>
/// <param name="SecondsAgo">How long ago.</param>
/// <param name="Written">Records written a second.</param>
/// <param name="WrittenBytes">Bytes written a second, as they are stored.</param>
/// <param name="Read">Records that groups have read a second, by the offsets that they commit.</param>
/// <param name="ReadBytes">Bytes that they have read a second, by the mean size of their topics' records.</param>
/// <param name="Milliseconds">How long the slowest node took to answer.</param>
/// <param name="Lag">Records that groups had yet to read, all together.</param>
/// <param name="UnderReplicated">Partitions with a replica that was not in sync, Kafka's own included.</param>
public sealed record Traffic(
    double SecondsAgo, double Written, double WrittenBytes, double Read, double ReadBytes, double Milliseconds, long Lag, int UnderReplicated);

/// <summary>A figure at a time.</summary>
/// <param name="SecondsAgo">How long ago.</param>
/// <param name="Figure">What it was.</param>
public sealed record Point(double SecondsAgo, double Figure);

/// <summary>A broker, a controller, or both.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Address">Host and port; null for one that clients do not see.</param>
/// <param name="Rack">Where it stands; null where that is not set.</param>
/// <param name="Role">What it does.</param>
/// <param name="Leaders">Partitions that it leads.</param>
/// <param name="Replicas">Partitions that it holds.</param>
/// <param name="Bytes">What its log directories hold; null where it does not say.</param>
/// <param name="FreeBytes">What is free on its volumes; null where it does not say.</param>
/// <param name="TotalBytes">How large they are; null where it does not say.</param>
/// <param name="Milliseconds">How long it took to answer; null where it does not.</param>
public sealed record NodeNow(
    int Id, string? Address, string? Rack, NodeRole Role, int Leaders, int Replicas, long? Bytes, long? FreeBytes, long? TotalBytes, double? Milliseconds);

/// <summary>What a node does.</summary>
[Flags]
public enum NodeRole
{
    /// <summary>Nothing that is known.</summary>
    None = 0,

    /// <summary>It holds partitions.</summary>
    Broker = 1,

    /// <summary>It is one of those that keep the metadata.</summary>
    Controller = 2,

    /// <summary>It leads them.</summary>
    ActiveController = 4,
}

/// <summary>Something wrong. The page puts it into words.</summary>
/// <param name="Kind">What.</param>
/// <param name="Subject">Which topic, group or connector; null where it concerns several.</param>
/// <param name="Topic">The topic that a group falls behind in; null otherwise.</param>
/// <param name="Figure">How many partitions, or how many records a second.</param>
public sealed record Problem(ProblemKind Kind, string? Subject, string? Topic, double Figure);

/// <summary>What can be wrong.</summary>
public enum ProblemKind
{
    /// <summary>Partitions without a leader: nobody writes or reads them.</summary>
    NoLeader,

    /// <summary>A log directory is offline.</summary>
    DirectoryOffline,

    /// <summary>A node does not answer.</summary>
    NodeSilent,

    /// <summary>A connector or one of its tasks has failed.</summary>
    ConnectorFailed,

    /// <summary>Partitions lack a replica in sync.</summary>
    UnderReplicated,

    /// <summary>A group reads slower than its topic is written.</summary>
    FallingBehind,

    /// <summary>A volume is nearly full.</summary>
    DiskNearlyFull,
}
