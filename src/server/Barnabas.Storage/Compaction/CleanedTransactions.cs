using Barnabas.Protocol.Records;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Tracks transactions while the cleaner scans a log in offset order, to identify aborted batches and markers that are no longer needed. Not thread-safe.
/// </summary>
internal sealed class CleanedTransactions
{
    private readonly HashSet<long> _committed = [];
    private readonly Dictionary<long, Aborted> _aborted = [];
    private readonly PriorityQueue<AbortedTransaction, long> _waiting = new();
    private readonly HashSet<(long ProducerId, long LastOffset)> _known = [];

    /// <summary>The output segment's index for aborted transactions whose markers are retained, or null if no output is being written.</summary>
    public TransactionIndex? CleanedIndex { get; set; }

    public void Add(IEnumerable<AbortedTransaction> transactions)
    {
        foreach (var transaction in transactions)
        {
            // A transaction that spans segments is reported once per segment.
            if (_known.Add((transaction.ProducerId, transaction.LastOffset)))
                _waiting.Enqueue(transaction, transaction.FirstOffset);
        }
    }

    /// <summary>Returns whether a data batch belongs to an aborted transaction and can be discarded.</summary>
    public bool OnBatch(in BatchHeader batch)
    {
        Begin(batch.LastOffset);
        if (!batch.IsTransactional)
            return false;
        if (_aborted.TryGetValue(batch.ProducerId, out var aborted))
        {
            aborted.HasBatch = true;
            return true;
        }
        _committed.Add(batch.ProducerId);
        return false;
    }

    /// <summary>Returns whether a marker can be discarded because no batch of its transaction remains.</summary>
    public bool OnControlBatch(in BatchHeader batch, ReadOnlyMemory<byte> bytes)
    {
        Begin(batch.LastOffset);
        // An empty control batch has already been cleaned.
        if (batch.RecordCount == 0)
            return true;
        foreach (ref readonly var record in new RecordBatch(bytes).Records())
        {
            switch (ControlRecords.ReadType(record.KeyBytes.Span))
            {
                case ControlRecordType.Abort:
                    if (!_aborted.Remove(batch.ProducerId, out var aborted) || !aborted.HasBatch)
                        return true;
                    CleanedIndex?.Append(aborted.Transaction);
                    return false;
                case ControlRecordType.Commit:
                    return !_committed.Remove(batch.ProducerId);
                default:
                    return false;
            }
        }
        return true;
    }

    private void Begin(long offset)
    {
        while (_waiting.TryPeek(out var next, out var first) && first <= offset)
        {
            _waiting.Dequeue();
            _aborted.TryAdd(next.ProducerId, new Aborted(next));
        }
    }

    private sealed class Aborted(AbortedTransaction transaction)
    {
        public AbortedTransaction Transaction { get; } = transaction;

        public bool HasBatch { get; set; }
    }
}
