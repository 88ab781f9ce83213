using Barnabas.Protocol.Records;

namespace Barnabas.Tiering.Restore;

internal enum TransactionOutcome
{
    Unknown,
    Committed,
    Aborted,

    /// <summary>Aborted by a <see cref="LostMarker"/>, although it may have been committed.</summary>
    Lost,
}

/// <summary>
/// Matches transactional batches with their markers, for a reader that scans ahead of its position. Markers have a checksum and belong to the lineage, which
/// is not true of transaction indexes. Performs no I/O. Not thread-safe.
/// </summary>
/// <param name="maxBatches">The number of batches to track. Later ones are scanned again when the reader reaches them.</param>
internal sealed class TransactionOutcomes(int maxBatches)
{
    // The transactional data batches from the reader's position onward, without omissions.
    private readonly Queue<Transaction> _batches = [];
    private readonly Dictionary<long, Transaction> _open = [];
    private bool _isFull;

    /// <summary>Whether the reader's next transactional batch is untracked, so that the scan must <see cref="Restart"/> there.</summary>
    public bool IsEmpty => _batches.Count == 0;

    /// <summary>The offset at which the scan continues.</summary>
    public long ScanOffset { get; private set; }

    public void Restart(long offset)
    {
        _batches.Clear();
        _open.Clear();
        (ScanOffset, _isFull) = (offset, false);
    }

    /// <summary>Scans consecutive batches, ignoring those that it has passed.</summary>
    /// <exception cref="InvalidRecordException">A marker is invalid.</exception>
    public void Scan(ReadOnlyMemory<byte> batches)
    {
        foreach (var batch in RecordBatches.Enumerate(batches))
        {
            if (batch.NextOffset <= ScanOffset)
                continue;
            ScanOffset = batch.NextOffset;
            if (batch.IsControl)
                Complete(batch);
            else if (batch.IsTransactional)
                Track(batch.ProducerId);
        }
    }

    /// <summary>Returns the outcome of the reader's next transactional batch and moves past it, unless the scan has not reached its marker.</summary>
    public TransactionOutcome Take() => _batches.Peek().Outcome == TransactionOutcome.Unknown ? TransactionOutcome.Unknown : _batches.Dequeue().Outcome;

    /// <summary>Returns the outcome in a control batch, which is unknown if the batch is not a transaction marker.</summary>
    public static TransactionOutcome OutcomeOf(RecordBatch batch)
    {
        foreach (ref readonly var record in batch.Records())
        {
            var type = ControlRecords.ReadType(record.KeyBytes.Span);
            if (type == ControlRecordType.Commit)
                return TransactionOutcome.Committed;
            if (type == ControlRecordType.Abort)
                return LostMarker.Matches(record.ValueBytes.Span) ? TransactionOutcome.Lost : TransactionOutcome.Aborted;
        }
        return TransactionOutcome.Unknown;
    }

    private void Track(long producerId)
    {
        _isFull |= _batches.Count == maxBatches;
        if (_isFull)
            return;
        if (!_open.TryGetValue(producerId, out var transaction))
            _open[producerId] = transaction = new();
        _batches.Enqueue(transaction);
    }

    private void Complete(RecordBatch batch)
    {
        if (OutcomeOf(batch) is not TransactionOutcome.Unknown and var outcome && _open.Remove(batch.ProducerId, out var transaction))
            transaction.Outcome = outcome;
    }

    private sealed class Transaction
    {
        public TransactionOutcome Outcome { get; set; }
    }
}
