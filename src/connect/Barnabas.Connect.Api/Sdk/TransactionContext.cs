using Barnabas.Connect.Records;

namespace Barnabas.Connect.Sdk;

/// <summary>Lets a source task define its transaction boundaries (KIP-618). Not thread-safe; use it only within the worker's calls to the task.</summary>
public sealed class TransactionContext
{
    private readonly HashSet<SourceRecord> _commitAfter = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<SourceRecord> _abortAfter = new(ReferenceEqualityComparer.Instance);
    private bool _commitsBatch;
    private bool _abortsBatch;

    /// <summary>Requests a commit after all records of the current poll.</summary>
    public void CommitTransaction() => _commitsBatch = true;

    /// <summary>Requests a commit after the given record of the current poll.</summary>
    public void CommitTransaction(SourceRecord record) => _commitAfter.Add(record);

    /// <summary>Requests an abort after all records of the current poll. Their offsets are still committed.</summary>
    public void AbortTransaction() => _abortsBatch = true;

    /// <summary>Requests an abort after the given record of the current poll. The record is discarded too, but its offset is still committed.</summary>
    public void AbortTransaction(SourceRecord record) => _abortAfter.Add(record);

    internal (bool Commits, bool Aborts) TakeBatch()
    {
        var taken = (_commitsBatch, _abortsBatch);
        (_commitsBatch, _abortsBatch) = (false, false);
        // Discard requests for records that the task did not return.
        _commitAfter.Clear();
        _abortAfter.Clear();
        return taken;
    }

    internal (bool Commits, bool Aborts) Take(SourceRecord record) => (_commitAfter.Remove(record), _abortAfter.Remove(record));
}
