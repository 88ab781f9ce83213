namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The states of a streams group. The names are visible to clients.</summary>
internal enum StreamsGroupState
{
    Empty,

    /// <summary>Required topics are missing or incorrectly partitioned.</summary>
    NotReady,

    /// <summary>The target assignment for a new group epoch has not been computed yet.</summary>
    Assigning,

    /// <summary>Members are converging on the target assignment.</summary>
    Reconciling,

    Stable,
}

/// <summary>The status codes of a StreamsGroupHeartbeat response, as defined by the protocol.</summary>
internal enum StreamsStatus : sbyte
{
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,
}
