namespace Barnabas.Client.Memory;

/// <summary>One task's part of a <see cref="MemoryBudget"/>, until it is disposed. Thread-safe.</summary>
internal sealed class MemoryShare(MemoryBudget budget, TimeProvider time) : IDisposable
{
    /// <summary>A record is held as bytes, as objects, and in the form in which the task writes it.</summary>
    public const int RecordExpansion = 8;

    /// <summary>Changes whenever a task starts or stops, or a request claims memory.</summary>
    public long Bytes => budget.ShareBytes;

    public MemoryLoans Loans => budget.Loans;

    public TimeProvider Time => time;

    /// <summary>The task's consumer, or null if it has none.</summary>
    public IMemoryBorrower? Borrower { get; set; }

    /// <summary>Waits for a loan to process records that the task has kept. Returns null if they fit the share.</summary>
    public async ValueTask<IDisposable?> BorrowAsync(long recordBytes, CancellationToken cancellationToken)
    {
        if (recordBytes * RecordExpansion - (2 * Bytes) is not (> 0 and var excessBytes))
            return null;
        while (!Loans.TryBorrow(this, excessBytes, isLarge: true))
            await Task.Delay(MemoryBudget.RetryDelay, time, cancellationToken);
        return new Loan(this);
    }

    public void Dispose()
    {
        budget.Leave(this);
        Loans.Repay(this);
    }

    private sealed class Loan(MemoryShare share) : IDisposable
    {
        public void Dispose() => share.Loans.Repay(share);
    }
}

/// <summary>Holds the memory of a share. The methods are called on any thread, without a lock.</summary>
internal interface IMemoryBorrower
{
    /// <summary>Reports that the requested loan was granted.</summary>
    void OnLent();

    /// <summary>Releases as much as possible of the memory above the share.</summary>
    void Shrink();
}
