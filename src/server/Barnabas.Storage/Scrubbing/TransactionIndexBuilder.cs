using Barnabas.Protocol.Records;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>A transaction without a marker so far, with the offset, producer epoch and timestamp of its first known batch.</summary>
internal readonly record struct OpenTransaction(long ProducerId, long FirstOffset, short Epoch, long Timestamp);

/// <summary>
/// Derives the transaction indexes of existing segments, in ascending order, from the local log, for loading, scrubbing and repair. It reads as many earlier
/// segments as the open transactions span. Snapshots only tell where to start, because they can list transactions that compaction has since removed. Not
/// thread-safe.
/// </summary>
/// <param name="segments">The log's segments.</param>
/// <param name="isCompacted">Whether the log is compacted.</param>
/// <param name="openLog">Opens a segment file.</param>
/// <param name="readSnapshot">Returns the snapshot at a base offset, or null if it is missing or damaged.</param>
internal sealed class TransactionIndexBuilder(
    LogSegment[] segments,
    bool isCompacted,
    Func<LogSegment, FileWindow> openLog,
    Func<long, List<ProducerStateEntry>?> readSnapshot
)
{
    // The transactions, by producer, that are open at the start of the segment _next.
    private readonly Dictionary<long, OpenTransaction> _open = [];
    private int _next;

    /// <summary>The entries of the segment that was built last.</summary>
    public IReadOnlyList<AbortedTransaction> Entries { get; private set; } = [];

    /// <summary>The marker offset of a missing or wrong stored entry of that segment, or null if there is none.</summary>
    public long? FaultOffset { get; private set; }

    /// <summary>Whether every batch was readable. Otherwise the result is a best effort, in which stored entries take precedence.</summary>
    public bool IsExact { get; private set; } = true;

    /// <summary>Whether a transaction that began before an offset is still open after the segment that was built last.</summary>
    public bool HasOpenTransactionBefore(long offset) => _open.Values.Any(transaction => transaction.FirstOffset < offset);

    /// <summary>Returns the outcome in a control batch, or null if it has none. Compaction leaves an empty control batch in place of some markers.</summary>
    public static bool? IsCommit(FileWindow file, ScannedBatch batch)
    {
        var bytes = new byte[batch.Size];
        return file.TryCopy(batch.Position, bytes) ? ProducerStateManager.ReadMarker(new RecordBatch(bytes))?.Marker.IsCommit : null;
    }

    /// <summary>Returns the transactions that are open at a position of a segment. The builder cannot be used afterwards.</summary>
    public IReadOnlyCollection<OpenTransaction> FindOpenTransactions(int index, int position, CancellationToken cancellation)
    {
        foreach (var _ in Steps(index, [], position))
            cancellation.ThrowIfCancellationRequested();
        return _open.Values;
    }

    /// <summary>Builds a segment's entries, and yields the number of bytes after each read.</summary>
    public IEnumerable<int> Steps(int index, IReadOnlyList<AbortedTransaction> stored) => Steps(index, stored, int.MaxValue);

    private IEnumerable<int> Steps(int index, IReadOnlyList<AbortedTransaction> stored, int endPosition)
    {
        for (SkipToOpenTransactions(index); _next <= index; _next++)
        {
            var segment = segments[_next];
            using var file = openLog(segment);
            var (length, pass) = (
                _next == index ? endPosition : int.MaxValue,
                new SegmentPass(file, _next == index ? stored : [], _open, segments[0].BaseOffset)
            );
            var endOffset = _next + 1 < segments.Length ? segments[_next + 1].BaseOffset : long.MaxValue;
            var scan = new SegmentScan(file, segment.Size, segment.BaseOffset, endOffset, static _ => null);
            foreach (var bytes in scan.Steps(Add))
                yield return bytes;
            IsExact &= scan.Damage.Count == 0 && !scan.IsOldFormat && !segment.LacksRecords;
            (Entries, FaultOffset) = (pass.Entries, pass.FaultOffset);

            void Add(ScannedBatch batch, bool followsDamage)
            {
                if (batch.Position < length)
                    pass.Add(batch);
            }
        }

        if (!IsExact)
            Entries = [.. stored.UnionBy(Entries, static entry => entry.LastOffset).OrderBy(static entry => entry.LastOffset)];
    }

    private void SkipToOpenTransactions(int index)
    {
        for (var i = index; i >= _next; i--)
        {
            if (readSnapshot(segments[i].BaseOffset) is not { } producers)
                continue;
            var open = producers.FindAll(static producer => producer.CurrentTransactionFirstOffset >= 0);
            var start = LocalLog.IndexOfFloor(segments, open.Select(static p => p.CurrentTransactionFirstOffset).Append(segments[i].BaseOffset).Min());
            if (start > _next)
            {
                _open.Clear();
                _next = start;
            }

            // The first batches of these transactions are in remote storage, or were deleted.
            foreach (var producer in open.Where(p => !isCompacted && p.CurrentTransactionFirstOffset < segments[0].BaseOffset))
                _open[producer.ProducerId] = new(producer.ProducerId, producer.CurrentTransactionFirstOffset, producer.ProducerEpoch, producer.LastTimestamp);
            return;
        }
    }

    /// <summary>Derives a segment's aborted transactions from its batches, and compares them with the stored entries. Single-use; not thread-safe.</summary>
    /// <param name="file">The segment file.</param>
    /// <param name="stored">The entries of the segment's transaction index.</param>
    /// <param name="open">Each producer's open transaction, as far as it is known. Updated with each batch.</param>
    /// <param name="localStartOffset">The base offset of the log's first segment.</param>
    internal sealed class SegmentPass(FileWindow file, IReadOnlyList<AbortedTransaction> stored, Dictionary<long, OpenTransaction> open, long localStartOffset)
    {
        private readonly Dictionary<long, AbortedTransaction> _unmatched = stored.ToDictionary(static entry => entry.LastOffset);
        private readonly Dictionary<long, long> _lastMarkers = [];
        private long? _faultOffset;

        /// <summary>The entries that the index should have.</summary>
        public List<AbortedTransaction> Entries { get; } = [];

        /// <summary>After the last batch, the marker offset of an entry that is missing or that the batches contradict, or null if there is none.</summary>
        public long? FaultOffset => _faultOffset ?? (_unmatched.Count > 0 ? _unmatched.Keys.Min() : null);

        /// <summary>
        /// Whether an abort marker has neither an entry nor a known batch. That is normal after compaction, or if the transaction wrote nothing here.
        /// </summary>
        public bool HasUnindexedMarker { get; private set; }

        public void Add(ScannedBatch batch)
        {
            if (batch.MarkerProducerId >= 0)
                AddMarker(batch);
            else if (batch.TransactionalProducerId >= 0)
                open.TryAdd(batch.TransactionalProducerId, new(batch.TransactionalProducerId, batch.BaseOffset, batch.ProducerEpoch, batch.MaxTimestamp));
        }

        private void AddMarker(ScannedBatch batch)
        {
            var (producerId, offset) = (batch.MarkerProducerId, batch.LastOffset);
            var hasBatches = open.Remove(producerId, out var transaction);
            AbortedTransaction? entry = _unmatched.TryGetValue(offset, out var found) && found.ProducerId == producerId ? found : null;
            if (entry is not null)
                _unmatched.Remove(offset);
            if (IsCommit(file, batch) is not { } isCommit)
                return;
            var previousMarker = _lastMarkers.GetValueOrDefault(producerId, -1);
            _lastMarkers[producerId] = offset;
            // After compaction or retention, a correct entry can start before the transaction's first remaining batch.
            var isValid = entry is { FirstOffset: var first } && !isCommit && first > previousMarker && (!hasBatches || first <= transaction.FirstOffset);
            if (!isValid && (entry is not null || hasBatches && !isCommit))
                _faultOffset ??= offset;
            if (isCommit)
                return;
            HasUnindexedMarker |= entry is null && !hasBatches;
            // An entry that refers to offsets before the first segment cannot always be derived again.
            if (isValid && (!hasBatches || Math.Min(found.FirstOffset, found.LastStableOffset) < localStartOffset))
                Entries.Add(found);
            else if (hasBatches)
                Entries.Add(new(producerId, transaction.FirstOffset, offset, open.Values.Select(static other => other.FirstOffset).Append(offset + 1).Min()));
        }
    }
}
