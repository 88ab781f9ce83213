namespace Barnabas.Storage;

/// <summary>
/// Makes retention, compaction, truncation, moves, deletion and closing of one log exclude each other. Long jobs hold it for one short step at a
/// time, so a waiter never waits for a whole job. A compaction also spans the time between its steps: retention is deferred until it ends, and
/// the other operations abort it. Taken before the log's flush lock and append lock; appends and reads do not take it. Thread-safe.
/// </summary>
internal sealed class MaintenanceLock
{
    private readonly Lock _lock = new();
    private volatile CompactionState _compaction;
    private bool _isRetentionDeferred;

    private enum CompactionState
    {
        None,
        Running,
        Aborted,
    }

    /// <summary>Whether a compaction has begun and not ended. An aborted compaction ends once it has removed its output.</summary>
    public bool HasCompaction => _compaction != CompactionState.None;

    /// <summary>Whether the current compaction must not take another step.</summary>
    public bool IsCompactionAborted => _compaction == CompactionState.Aborted;

    /// <summary>Takes the maintenance lock without aborting a running compaction. Use it for operations that do not invalidate the compaction.</summary>
    public Lock.Scope Enter() => _lock.EnterScope();

    /// <summary>Takes the lock for an operation that invalidates a running compaction.</summary>
    public Lock.Scope EnterAbortingCompaction()
    {
        // Abort before waiting, so that the compaction cannot keep winning the lock, and again afterwards, in case a new one has begun.
        AbortCompaction();
        var scope = _lock.EnterScope();
        AbortCompaction();
        return scope;
    }

    /// <summary>Begins a compaction; false if there already is one. The caller holds the lock.</summary>
    public bool TryBeginCompaction() => Interlocked.CompareExchange(ref _compaction, CompactionState.Running, CompactionState.None) == CompactionState.None;

    /// <summary>Ends the compaction. The caller holds the lock.</summary>
    /// <returns>Whether retention was deferred and is now the caller's job.</returns>
    public bool EndCompaction()
    {
        _compaction = CompactionState.None;
        return Interlocked.Exchange(ref _isRetentionDeferred, false);
    }

    /// <summary>Defers retention if a compaction is running. The caller holds the lock.</summary>
    public bool TryDeferRetention()
    {
        if (_compaction != CompactionState.Running)
            return false;
        _isRetentionDeferred = true;
        return true;
    }

    private void AbortCompaction() => Interlocked.CompareExchange(ref _compaction, CompactionState.Aborted, CompactionState.Running);
}
