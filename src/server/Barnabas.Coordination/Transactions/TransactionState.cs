namespace Barnabas.Coordination.Transactions;

/// <summary>The state of a transactional id. The values are persisted in the log.</summary>
public enum TransactionState : sbyte
{
    /// <summary>The producer is initialized and has not added any partitions.</summary>
    Empty = 0,

    /// <summary>The transaction is open and has partitions.</summary>
    Ongoing = 1,

    /// <summary>The transaction is committing; markers are being written.</summary>
    PrepareCommit = 2,

    /// <summary>The transaction is aborting; markers are being written.</summary>
    PrepareAbort = 3,

    /// <summary>All commit markers are written.</summary>
    CompleteCommit = 4,

    /// <summary>All abort markers are written.</summary>
    CompleteAbort = 5,

    /// <summary>The transactional id has expired. Persisted as a tombstone, never as this value.</summary>
    Dead = 6,

    /// <summary>The producer is being fenced before an abort. Never persisted.</summary>
    PrepareEpochFence = 7,
}

/// <summary>Helper methods for transaction states.</summary>
internal static class TransactionStates
{
    private static readonly TransactionState[] All = Enum.GetValues<TransactionState>();

    public static bool IsPrepared(this TransactionState state) => state is TransactionState.PrepareCommit or TransactionState.PrepareAbort;

    /// <summary>Whether an idle transactional id can expire in this state.</summary>
    public static bool MayExpire(this TransactionState state) =>
        state is TransactionState.Empty or TransactionState.CompleteCommit or TransactionState.CompleteAbort;

    /// <summary>Parses a state name as used by tools and ListTransactions. Returns null if it is unknown.</summary>
    public static TransactionState? FromName(string name)
    {
        foreach (var state in All)
        {
            if (state.ToString() == name)
                return state;
        }

        return null;
    }
}
