namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>The states of a KIP-848 group. The names are visible to clients.</summary>
internal enum ConsumerGroupState
{
    Empty,

    /// <summary>The target assignment for a new group epoch has not been computed yet.</summary>
    Assigning,

    /// <summary>Members are converging on the target assignment.</summary>
    Reconciling,

    Stable,
}
