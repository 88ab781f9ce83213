namespace Barnabas.Client.Consumer;

/// <summary><c>group.protocol</c>: the rebalance protocol.</summary>
public enum GroupProtocol
{
    /// <summary>The classic protocol: the group leader computes the assignment.</summary>
    Classic,

    /// <summary>The KIP-848 protocol: the coordinator computes the assignment, and members reconcile incrementally.</summary>
    Consumer,
}
