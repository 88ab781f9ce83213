using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>
/// Derives the transaction indexes of segments, in ascending order, from the local log. It reads as many earlier segments as the open transactions span.
/// Snapshots only tell where to start, because they can list transactions that compaction has since removed. Not thread-safe.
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
    // The first offsets, by producer, of the transactions that are open at the start of the segment _next.
    private readonly Dictionary<long, long> _open = [];
    private int _next;

    /// <summary>The entries of the segment that was built last.</summary>
    public IReadOnlyList<AbortedTransaction> Entries { get; private set; } = [];

    /// <summary>The marker offset of a missing or wrong stored entry of that segment, or null if there is none.</summary>
    public long? FaultOffset { get; private set; }

    /// <summary>Whether every batch was readable. Otherwise the result is a best effort, in which stored entries take precedence.</summary>
    public bool IsExact { get; private set; } = true;

    /// <summary>Whether a transaction that began before an offset is still open after the segment that was built last.</summary>
    public bool HasOpenTransactionBefore(long offset) => _open.Values.Any(firstOffset => firstOffset < offset);

    /// <summary>Builds a segment's entries, and yields the number of bytes after each read.</summary>
    public IEnumerable<int> Steps(int index, IReadOnlyList<AbortedTransaction> stored)
    {
        for (SkipToOpenTransactions(index); _next <= index; _next++)
        {
            var segment = segments[_next];
            using var file = openLog(segment);
            var check = new TransactionIndexCheck(file, _next == index ? stored : [], _open, segments[0].BaseOffset);
            var endOffset = _next + 1 < segments.Length ? segments[_next + 1].BaseOffset : long.MaxValue;
            var scan = new SegmentScan(file, segment.Size, segment.BaseOffset, endOffset, static _ => null);
            foreach (var bytes in scan.Steps((batch, _) => check.Add(batch)))
                yield return bytes;
            IsExact &= scan.Damage.Count == 0 && !scan.IsOldFormat && !segment.LacksRecords;
            (Entries, FaultOffset) = (check.Entries, check.FaultOffset);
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
                _open[producer.ProducerId] = producer.CurrentTransactionFirstOffset;
            return;
        }
    }
}
