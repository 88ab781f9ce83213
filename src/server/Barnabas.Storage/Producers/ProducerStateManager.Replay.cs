using Barnabas.Storage.Indexes;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Producers;

internal sealed partial class ProducerStateManager
{
    /// <summary>
    /// Replays the log from <see cref="MapEndOffset"/>, and writes a snapshot at each base offset that it passes, so that a later recovery can start there.
    /// </summary>
    public void Replay(IReadOnlyList<LogSegment> segments, long logEndOffset, bool isCompacted, ILogger logger)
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
                RecoveryLogMessages.SnapshotNotWritten(logger, _partition, nextBaseOffset, e.Message);
            }
        }

        ReplaySegment(segments[^1], logEndOffset);
        if (isCompacted)
            DropCompactedTransactions(segments, logEndOffset, logger);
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

    /// <summary>
    /// A snapshot can list a transaction whose batches and marker compaction has since removed, and which would hold back the last stable offset indefinitely.
    /// Compaction never reaches an open transaction, so such a transaction starts at its first remaining batch, and has ended if there is none.
    /// </summary>
    private void DropCompactedTransactions(IReadOnlyList<LogSegment> segments, long logEndOffset, ILogger logger)
    {
        foreach (var entry in Producers.Where(static entry => entry.CurrentTransactionFirstOffset >= 0 && !entry.IsEmpty))
        {
            try
            {
                var first = FindFirstBatch(entry, segments, logEndOffset);
                _ongoing!.Remove(entry.CurrentTransactionFirstOffset);
                entry.CurrentTransactionFirstOffset = first;
                if (first >= 0)
                    _ongoing[first] = entry.ProducerId;
            }
            catch (InvalidDataException e)
            {
                RecoveryLogMessages.TransactionNotVerified(logger, _partition, entry.ProducerId, e.Message);
            }
        }
    }

    /// <returns>The base offset of the first batch that the log has of a producer's open transaction, or -1.</returns>
    /// <exception cref="InvalidDataException">A batch in the transaction's range is corrupt.</exception>
    private static long FindFirstBatch(ProducerStateEntry entry, IReadOnlyList<LogSegment> segments, long logEndOffset)
    {
        var offset = entry.CurrentTransactionFirstOffset;
        for (var i = 0; i < segments.Count; i++)
        {
            var (segment, endOffset) = (segments[i], i + 1 < segments.Count ? segments[i + 1].BaseOffset : logEndOffset);
            while (offset < endOffset && offset <= entry.LastDataOffset && segment.FindBatch(offset, segment.Size, endOffset) is { } batch)
            {
                if (batch.Offset == entry.CurrentTransactionFirstOffset)
                    return batch.Offset;
                using var scanner = segment.Scan(batch.Position, BatchHeader.Size);
                if (scanner.MoveNext() && scanner.Header.ProducerId == entry.ProducerId && !scanner.Header.IsControl)
                    return batch.Offset;
                offset = batch.LastOffset + 1;
            }
        }

        return -1;
    }
}
