using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Producers;

internal sealed partial class ProducerStateManager
{
    /// <summary>
    /// Replays the log from <see cref="MapEndOffset"/>, and writes a snapshot at each base offset that it passes. Otherwise a later recovery would start from
    /// an earlier snapshot, whose open transactions may have lost their markers to compaction by then.
    /// </summary>
    public void Replay(IReadOnlyList<LogSegment> segments, long logEndOffset, ILogger logger)
    {
        for (var i = 0; i < segments.Count - 1; i++)
        {
            var nextBaseOffset = segments[i + 1].BaseOffset;
            if (nextBaseOffset <= MapEndOffset)
                continue;
            ReplaySegment(segments[i], nextBaseOffset);
            try
            {
                TakeSnapshot(flush: true);
            }
            catch (IOException e) when (e.IsDiskFull())
            {
                // A log on a full disk must still open, so that retention can free space. The next roll writes a snapshot.
                StorageLogMessages.SnapshotNotWritten(logger, _partition, nextBaseOffset, e.Message);
            }
        }

        ReplaySegment(segments[^1], logEndOffset);
    }

    /// <summary>Applies the scanner's current batch, and adds a transaction that it aborts to the index.</summary>
    public void Replay(BatchScanner scanner, TransactionIndex? index)
    {
        if (!scanner.Header.HasProducerId)
            return;
        if (!scanner.Header.IsControl)
        {
            Apply(scanner.Header);
            return;
        }

        if (ReplayControl(scanner.ReadBatch()) is not { } completed)
            return;
        if (completed.IsAborted && index?.Covers(completed.LastOffset) == false)
            index.Append(completed.ToIndexEntry(LastStableOffset(completed)));
        CompleteTransaction(completed);
    }

    private void ReplaySegment(LogSegment segment, long endOffset)
    {
        using var scanner = segment.Scan(segment.PositionOf(MapEndOffset));
        while (scanner.MoveNext())
        {
            if (scanner.Header.NextOffset > MapEndOffset)
                Replay(scanner, segment.Transactions);
        }

        MapEndOffset = endOffset;
    }
}
