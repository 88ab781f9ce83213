using Microsoft.EntityFrameworkCore.Storage;

namespace Barnabas.EntityFrameworkCore.Saving;

/// <summary>Unaccepted outbox rows that were added in one attempt, and have been in the same saves since.</summary>
internal sealed class RowGroup(Attempt addedIn)
{
    // The execution strategy that has begun the last transaction.
    private ExecutionStrategy? _strategy;

    public Attempt AddedIn => addedIn;

    public List<OutboxMessage> Rows { get; } = [];

    /// <summary>The context's changes at the first row; null if that row was added during a save, or after other unsaved rows.</summary>
    public PrecedingChanges? AddedAfter { get; init; }

    /// <summary>The changes of the last save that included the rows; null before the first save.</summary>
    public EntityChanges? SavedWith { get; set; }

    /// <summary>The attempt of that save.</summary>
    public Attempt? SavedIn { get; set; }

    /// <summary>Whether that save has succeeded, with <c>acceptAllChangesOnSuccess: false</c>.</summary>
    public bool IsStored { get; set; }

    /// <summary>Whether the rows have been pending in a transaction that has not committed, so they may describe its writes.</summary>
    public bool NeedsTransaction { get; set; }

    /// <summary>Whether a rollback may have undone writes that the rows describe, and nothing repeats them.</summary>
    public bool IsUndone { get; set; }

    /// <summary>Whether the execution strategy has abandoned the attempt that added the rows.</summary>
    public bool IsAbandoned { get; set; }

    public bool HasFailedAttempt => IsUndone || IsAbandoned || addedIn.IsRolledBack;

    /// <summary>Whether a new row could be a repetition of one of these rows, or contradict it.</summary>
    public bool IsStale => SavedWith is not null || HasFailedAttempt;

    /// <summary>After a rollback, only an execution strategy or the entities of the next save show that a new transaction repeats the old one.</summary>
    public void OnTransactionStarted()
    {
        IsUndone |= NeedsTransaction && SavedWith is not { IsEmpty: false } && (_strategy is null || _strategy != ExecutionStrategy.Current);
        (NeedsTransaction, _strategy) = (true, ExecutionStrategy.Current);
    }

    /// <summary>Whether the next save has everything that the rows are known to belong to.</summary>
    /// <param name="next">The changes of the next save.</param>
    /// <param name="hasTransaction">Whether that save is in a transaction of the application.</param>
    public bool MayBeSavedWith(Lazy<EntityChanges> next, bool hasTransaction)
    {
        if (IsUndone || (NeedsTransaction && !hasTransaction))
            return false;
        if (SavedWith is null)
            return !HasFailedAttempt;
        // Only an execution strategy repeats the other writes of a transaction, and only the entities show that it has decided in the same way.
        return (!addedIn.IsRolledBack || (addedIn.IsStrategyRunning && !SavedWith.IsEmpty)) && next.Value.Includes(SavedWith);
    }

    /// <summary>Whether the transaction would commit without rows that were added in it, or whose save has failed in it.</summary>
    public bool IsMissingFrom(Guid transactionId) => SavedIn?.IsIn(transactionId) == true ? !IsStored : addedIn.IsIn(transactionId);
}
