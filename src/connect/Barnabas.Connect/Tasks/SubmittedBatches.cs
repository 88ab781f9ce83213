namespace Barnabas.Connect.Tasks;

/// <summary>
/// The polls of an at-least-once source task whose offsets are not committed yet. An offset may stand for a whole poll, such as a file or a page, so it
/// becomes committable only when every record of its poll and of all earlier polls is acknowledged. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit on the keys and values of unacknowledged polls.</param>
/// <param name="progressed">Called on any thread when a poll is complete or offsets were taken.</param>
internal sealed class SubmittedBatches(long maxBytes, Action progressed)
{
    /// <summary>The limit on the records of unacknowledged polls.</summary>
    public const int MaxRecords = 100_000;

    /// <summary>The limit on uncommitted offsets.</summary>
    public const int MaxOffsets = 100_000;

    // The objects that track an unacknowledged record.
    private const int RecordOverheadBytes = 256;

    private readonly Lock _gate = new();

    // The first node holds the committable offsets. Adjacent complete polls are merged, so one stalled poll does not make the list grow.
    private readonly LinkedList<Batch> _batches = new([new Batch { IsComplete = true }]);
    private long _records;
    private long _bytes;
    private int _offsets;
    private bool _hasProgressed;

    /// <summary>Whether every submitted record is acknowledged.</summary>
    public bool IsDrained => Oldest is null;

    /// <summary>The oldest poll with an unacknowledged record; null if there is none.</summary>
    public Batch? Oldest
    {
        get
        {
            lock (_gate)
                return _batches.First!.Next?.Value;
        }
    }

    /// <summary>Whether the task must wait for acknowledgements before it polls again.</summary>
    public bool HasTooManyRecords => Volatile.Read(ref _records) >= MaxRecords || Volatile.Read(ref _bytes) >= maxBytes;

    /// <summary>The number of uncommitted offsets.</summary>
    public int OffsetCount => Volatile.Read(ref _offsets);

    /// <summary>The approximate memory of the unacknowledged polls.</summary>
    public long MemoryBytes => Volatile.Read(ref _bytes) + (Volatile.Read(ref _records) * RecordOverheadBytes);

    /// <summary>Adds a poll with at least one record. It cannot complete before <see cref="Seal"/>.</summary>
    public Batch Begin(int records)
    {
        var batch = new Batch { Records = records, Unacknowledged = records + 1 };
        lock (_gate)
            batch.Node = _batches.AddLast(batch);
        return batch;
    }

    /// <summary>Records that every record of the poll was passed to the producer or dropped.</summary>
    public void Seal(Batch batch)
    {
        batch.Offsets.Freeze();
        lock (_gate)
        {
            batch.IsSealed = true;
            _records += batch.Records;
            _bytes += batch.Bytes;
            _offsets += batch.Offsets.Count;
        }

        Acknowledge(batch);
    }

    /// <summary>Records that one record of the poll is stored in Kafka, or was dropped on purpose.</summary>
    public void Acknowledge(Batch batch)
    {
        if (Interlocked.Decrement(ref batch.Unacknowledged) > 0)
            return;
        lock (_gate)
        {
            batch.IsComplete = true;
            _records -= batch.Records;
            _bytes -= batch.Bytes;
            var node = batch.Node!;
            if (node.Previous!.Value.IsComplete)
                MergeNext(node = node.Previous);
            if (node.Next?.Value.IsComplete == true)
                MergeNext(node);
            _hasProgressed |= node == _batches.First;
        }

        progressed();
    }

    /// <summary>Removes the committable offsets.</summary>
    /// <returns>Null if no poll has become committable since the last call; empty if those polls had no offsets.</returns>
    public SourceOffsets? TakeCommittable()
    {
        SourceOffsets taken;
        lock (_gate)
        {
            if (!_hasProgressed)
                return null;
            _hasProgressed = false;
            taken = _batches.First!.Value.Offsets;
            _batches.First.Value = new Batch { IsComplete = true };
            _offsets -= taken.Count;
        }

        progressed();
        return taken;
    }

    private void MergeNext(LinkedListNode<Batch> node)
    {
        var (earlier, later) = (node.Value.Offsets, node.Next!.Value.Offsets);
        var before = earlier.Count + later.Count;
        earlier.Append(later);
        _offsets -= before - earlier.Count;
        _batches.Remove(node.Next);
    }

    /// <summary>One poll. The task's loop fills <see cref="Offsets"/> and <see cref="Bytes"/> before it seals the batch.</summary>
    internal sealed class Batch
    {
        internal int Unacknowledged;

        public SourceOffsets Offsets { get; } = new();

        public long Bytes { get; set; }

        internal int Records { get; init; }

        internal bool IsSealed { get; set; }

        internal bool IsComplete { get; set; }

        internal LinkedListNode<Batch>? Node { get; set; }
    }
}
