namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>The reconciliation state of a member. The values are persisted in ConsumerGroupCurrentMemberAssignmentValue.</summary>
internal enum MemberState : sbyte
{
    /// <summary>The member has its target assignment.</summary>
    Stable = 0,

    /// <summary>The member must revoke partitions before it can advance.</summary>
    UnrevokedPartitions = 1,

    /// <summary>The member is waiting for other members to release partitions.</summary>
    UnreleasedPartitions = 2,

    /// <summary>A state that a newer coordinator wrote.</summary>
    Unknown = 127,
}
