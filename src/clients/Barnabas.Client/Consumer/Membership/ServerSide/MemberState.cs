namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>The state of a KIP-848 group member. Mirrors the Java client.</summary>
internal enum MemberState
{
    /// <summary>Not in a group.</summary>
    Unsubscribed,

    /// <summary>Sends full heartbeats with epoch 0 until the coordinator responds.</summary>
    Joining,

    /// <summary>The target assignment differs from the current one. The next poll reconciles them.</summary>
    Reconciling,

    /// <summary>Reconciliation is complete, and an immediate heartbeat acknowledges it.</summary>
    Acknowledging,

    /// <summary>The assignment is up to date; only periodic heartbeats are sent.</summary>
    Stable,

    /// <summary>Committing offsets and invoking the listener before leaving.</summary>
    PrepareLeaving,

    /// <summary>The leave heartbeat is due.</summary>
    Leaving,

    /// <summary>Fenced by the coordinator. The next poll reports the partitions as lost and rejoins.</summary>
    Fenced,

    /// <summary>A non-retriable error occurred. Every poll throws it.</summary>
    Fatal,

    /// <summary>Left after a poll timeout. The next poll notifies the listener and rejoins.</summary>
    Stale,
}
