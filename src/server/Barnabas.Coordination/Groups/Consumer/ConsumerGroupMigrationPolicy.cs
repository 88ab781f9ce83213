namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>The allowed online migrations between the classic and KIP-848 protocols. Empty groups can always be converted.</summary>
[Flags]
public enum ConsumerGroupMigrationPolicy
{
    /// <summary>Migration is disabled, and classic members cannot join a KIP-848 group.</summary>
    Disabled = 0,

    /// <summary>A classic group is upgraded when the first KIP-848 member joins.</summary>
    Upgrade = 1,

    /// <summary>A KIP-848 group is downgraded when its last KIP-848 member leaves.</summary>
    Downgrade = 2,

    /// <summary>Both upgrades and downgrades are allowed.</summary>
    Bidirectional = Upgrade | Downgrade,
}
