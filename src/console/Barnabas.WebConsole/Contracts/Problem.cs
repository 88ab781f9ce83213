namespace Barnabas.WebConsole.Contracts;

/// <summary>A cluster problem, which the page formats as a localized message.</summary>
/// <param name="Kind">The kind of problem.</param>
/// <param name="Subject">The affected topic, group or connector, or null if there are several.</param>
/// <param name="Topic">The topic on which a group's lag is growing, or null for other problems.</param>
/// <param name="Figure">A count, a node ID or a rate in records per second, depending on the kind.</param>
public sealed record Problem(ProblemKind Kind, string? Subject, string? Topic, double Figure)
{
    /// <summary>The broker that is unreachable or has an offline log directory, or null for other problems.</summary>
    public int? Broker { get; init; }

    /// <summary>The first partitions with lost records and their offsets, such as "orders-0 (0-99)", or null for other problems.</summary>
    public string? Offsets { get; init; }
}

/// <summary>The kinds of cluster problems: first what could not be read, and then the most severe.</summary>
public enum ProblemKind
{
    /// <summary>No active controller responds.</summary>
    NoQuorum,

    /// <summary>A broker is not fenced, but does not respond to the console.</summary>
    BrokerUnreachable,

    /// <summary>A Connect worker that had connectors no longer reports them.</summary>
    ConnectUnreachable,

    /// <summary>Partitions are offline because they have no leader.</summary>
    NoLeader,

    /// <summary>Partitions reject acks=all writes.</summary>
    UnderMinIsr,

    /// <summary>The remote objects of tiered records are missing, archived or corrupt.</summary>
    RemoteRecordsLost,

    /// <summary>A log directory is offline.</summary>
    DirectoryOffline,

    /// <summary>A broker is fenced or unregistered.</summary>
    NodeSilent,

    /// <summary>A connector or one of its tasks has failed.</summary>
    ConnectorFailed,

    /// <summary>Partitions are under-replicated.</summary>
    UnderReplicated,

    /// <summary>A controller is offline or lagging.</summary>
    VoterDown,

    /// <summary>Reassignments need a broker that is down.</summary>
    ReassignmentStalled,

    /// <summary>The remote log metadata of tiered partitions is not loaded.</summary>
    RemoteMetadataNotLoaded,

    /// <summary>The uploads of tiered partitions fail or hang.</summary>
    UploadsStuck,

    /// <summary>Reads from remote storage fail or hang.</summary>
    RemoteReadsFailing,

    /// <summary>Followers cannot find the objects that their leaders have uploaded.</summary>
    RemoteStorageNotShared,

    /// <summary>Tiered partitions cannot be uploaded, because the remote log metadata topic does not exist.</summary>
    TieringNotStarted,

    /// <summary>Topics enable remote storage, but their leaders have none.</summary>
    TieringNotEnabled,

    /// <summary>A running connector or task waits for an external system, or reports a warning.</summary>
    ConnectorBlocked,

    /// <summary>The lag of a consumer group is growing.</summary>
    FallingBehind,

    /// <summary>A volume is nearly full.</summary>
    DiskNearlyFull,

    /// <summary>Internal topics are not replicated, although the cluster has several brokers.</summary>
    InternalSingleReplica,

    /// <summary>A health finding without a translation. The subject is its text.</summary>
    Other,
}
