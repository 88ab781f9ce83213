namespace Barnabas.Coordination.Groups.Classic;

/// <summary>The state of a classic group.</summary>
internal enum ClassicGroupState
{
    /// <summary>The group has no members but is retained for its offsets.</summary>
    Empty,

    /// <summary>The group is waiting for its members to rejoin.</summary>
    PreparingRebalance,

    /// <summary>The group is waiting for the leader's assignment.</summary>
    CompletingRebalance,

    /// <summary>Every member has its assignment.</summary>
    Stable,

    /// <summary>The group was deleted or moved to another coordinator.</summary>
    Dead,
}
