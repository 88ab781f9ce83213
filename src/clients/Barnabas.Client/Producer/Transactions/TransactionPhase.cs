namespace Barnabas.Client.Producer;

/// <summary>The state of a transactional producer.</summary>
internal enum TransactionPhase
{
    /// <summary>No producer id has been obtained yet.</summary>
    Uninitialized,

    /// <summary>No transaction is open.</summary>
    Ready,

    /// <summary>Records may be sent.</summary>
    InTransaction,

    /// <summary>A commit is in progress. It can be retried after a timeout.</summary>
    Committing,

    /// <summary>An abort is in progress. It can be retried after a timeout.</summary>
    Aborting,

    /// <summary>An error occurred, and the transaction must be aborted.</summary>
    AbortableError,

    /// <summary>A fatal error occurred, and the producer must be closed.</summary>
    FatalError,
}
