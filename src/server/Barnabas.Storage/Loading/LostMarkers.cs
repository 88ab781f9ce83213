using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Bytes that recovery removes from a segment, and the offsets that the log loses.</summary>
/// <param name="Index">The index of the segment.</param>
/// <param name="Position">The end of the valid batches before the loss.</param>
/// <param name="Length">The number of removed bytes; 0 if they are missing.</param>
/// <param name="FromOffset">The first lost offset.</param>
/// <param name="ToOffset">The offset at which the log continues, or <see cref="long.MaxValue"/> if it does not.</param>
internal readonly record struct LostRange(int Index, int Position, int Length, long FromOffset, long ToOffset);

/// <summary>
/// Replaces the transaction markers in a range that recovery gives up. Without its marker, a transaction would get the outcome of its producer's next one.
/// The outcome comes from the damaged bytes, or from the transaction indexes and producer snapshots, which recovery has not yet rebuilt. If it is unknown, the
/// transaction is aborted and reported. Not thread-safe.
/// </summary>
internal sealed class LostMarkers(
    LogServices services,
    TopicPartition partition,
    LogConfig config,
    List<LogSegment> segments,
    ProducerSnapshots snapshots,
    SegmentManifest manifest
)
{
    private const int MarkerBytes = 78;
    private const int CrcPosition = 17;

    // Recovery can reach the same end twice: with the damaged bytes, and again without them.
    private readonly HashSet<long> _handledEnds = [];

    /// <summary>Returns the marker batches that take the place of a range; often none.</summary>
    public byte[] Replace(LostRange range, int leaderEpoch)
    {
        if (range.FromOffset >= range.ToOffset || !_handledEnds.Add(range.ToOffset))
            return [];
        var (survivors, mayHaveOthers) = ReadDamagedBytes(range);
        if (survivors.Count == 0 && !mayHaveOthers)
            return [];
        var builder = new TransactionIndexBuilder([.. segments], config.Compact, FileWindow.Of, snapshots.TryRead);
        var open = builder.FindOpenTransactions(range.Index, range.Position, services.Stopping);
        var stored = segments.Skip(range.Index).ToDictionary(static segment => segment.BaseOffset, StoredEntries);
        var endings = open.Select(transaction => FindEnding(transaction, range, survivors, mayHaveOthers, stored)).OfType<Ending>();

        var markers = new SortedDictionary<long, Ending>();
        foreach (var ending in endings.OrderBy(static e => (e.Offset is null, e.Certainty, e.Transaction.FirstOffset)))
        {
            var offset = ending.Offset ?? range.FromOffset;
            while (markers.ContainsKey(offset))
                offset++;
            if (offset < range.ToOffset)
                markers.Add(offset, ending);
            // If each offset is known to have held another marker, this transaction has not lost its own.
            else if (markers.Values.All(static other => other.Certainty != Certainty.None))
                continue;
            Report(ending, range, offset < range.ToOffset ? offset : null);
        }

        return [.. markers.SelectMany(marker => Build(marker.Key, marker.Value, leaderEpoch))];
    }

    private static byte[] Build(long offset, Ending ending, int leaderEpoch)
    {
        var transaction = ending.Transaction;
        // The lowest coordinator epoch fences no coordinator.
        return new EndTransactionMarker(ending.IsCommit, 0).BuildBatch(offset, transaction.Timestamp, leaderEpoch, transaction.ProducerId, transaction.Epoch);
    }

    private static IReadOnlyList<AbortedTransaction> StoredEntries(LogSegment segment)
    {
        try
        {
            return segment.Transactions.All();
        }
        catch (CorruptIndexException)
        {
            return [];
        }
    }

    /// <returns>The marker that a transaction needs, or null if it needs none.</returns>
    private Ending? FindEnding(
        OpenTransaction transaction,
        LostRange range,
        List<Survivor> survivors,
        bool mayHaveOthers,
        Dictionary<long, IReadOnlyList<AbortedTransaction>> stored
    )
    {
        var aborts = stored.Values.SelectMany(static e => e).Where(e => e.ProducerId == transaction.ProducerId && e.LastOffset >= range.FromOffset).ToList();
        if (aborts.FindIndex(entry => entry.FirstOffset < range.FromOffset) is >= 0 and var own)
            return aborts[own].LastOffset < range.ToOffset ? new(transaction, IsCommit: false, Certainty.Outcome, aborts[own].LastOffset) : null;
        if (survivors.Find(survivor => survivor.ProducerId == transaction.ProducerId) is { } found)
            return new(transaction, found.IsCommit, Certainty.Outcome, found.Offset);
        if (!mayHaveOthers)
            return null;

        var (next, isCommit) = FindNextBoundary(transaction, range);
        var isMarker = next is { MarkerProducerId: >= 0 };
        bool? hasEnded = null;
        var knownAt = next?.BaseOffset ?? long.MaxValue;
        if (FindSnapshot(range, knownAt) is var (offset, producers))
        {
            var first = producers.Find(producer => producer.ProducerId == transaction.ProducerId)?.CurrentTransactionFirstOffset ?? -1;
            (hasEnded, knownAt) = (first < 0 || first >= range.FromOffset, offset);
        }
        // Under transaction version 2, each marker bumps the epoch.
        else if (next?.ProducerEpoch > transaction.Epoch + (isMarker ? 1 : 0) || aborts.Exists(entry => entry.LastOffset == knownAt))
            hasEnded = true;
        else if (isCommit && next?.ProducerEpoch > transaction.Epoch)
            hasEnded = false;

        var wasNotAborted = manifest.ConfirmsAbortedTransactions(range.FromOffset, knownAt, baseOffset => stored.GetValueOrDefault(baseOffset, []).Count);
        return hasEnded switch
        {
            true => new(transaction, IsCommit: wasNotAborted, wasNotAborted ? Certainty.Outcome : Certainty.End, null),
            false => null,
            // It was committed, whether by a lost marker or by the next one.
            null when isCommit && wasNotAborted => null,
            null => new(transaction, IsCommit: false, Certainty.None, null),
        };
    }

    /// <summary>Finds the first batch after a range that is a marker of the transaction's producer, or has a later epoch of it.</summary>
    private (ScannedBatch? Batch, bool IsCommit) FindNextBoundary(OpenTransaction transaction, LostRange range)
    {
        for (var i = range.Index; i < segments.Count && range.ToOffset != long.MaxValue; i++)
        {
            ScannedBatch? found = null;
            using var file = FileWindow.Of(segments[i]);
            var endOffset = i + 1 < segments.Count ? segments[i + 1].BaseOffset : long.MaxValue;
            var scan = new SegmentScan(file, segments[i].Size, segments[i].BaseOffset, endOffset, static _ => null);
            using var steps = scan.Steps((batch, _) => found ??= IsBoundary(batch) ? batch : null).GetEnumerator();
            while (found is null && steps.MoveNext())
                services.Stopping.ThrowIfCancellationRequested();
            if (found is { } boundary)
                return (boundary, boundary.MarkerProducerId >= 0 && TransactionIndexBuilder.IsCommit(file, boundary) == true);
        }

        return (null, false);

        bool IsBoundary(ScannedBatch batch) =>
            batch.BaseOffset >= range.ToOffset
            && batch.TransactionalProducerId == transaction.ProducerId
            && (batch.MarkerProducerId >= 0 || batch.ProducerEpoch > transaction.Epoch);
    }

    /// <summary>Finds the first intact snapshot that includes a range, up to an offset.</summary>
    private (long Offset, List<ProducerStateEntry> Producers)? FindSnapshot(LostRange range, long maxOffset)
    {
        var minOffset = range.ToOffset == long.MaxValue ? range.FromOffset + 1 : range.ToOffset;
        foreach (var offset in snapshots.Offsets.Where(offset => offset >= minOffset && offset <= maxOffset))
        {
            if (snapshots.TryRead(offset) is { } producers)
                return (offset, producers);
        }

        return null;
    }

    /// <summary>Follows the damaged batches for as long as their headers continue each other.</summary>
    /// <returns>The markers that their checksums confirm, and whether the range may have had others.</returns>
    private (List<Survivor> Survivors, bool MayHaveOthers) ReadDamagedBytes(LostRange range)
    {
        List<Survivor> survivors = [];
        var (position, end, offset) = (range.Position, range.Position + range.Length, range.FromOffset);
        var bytes = new byte[MarkerBytes];
        while (offset < range.ToOffset && position < end)
        {
            var read = segments[range.Index].LogFile().Read(bytes.AsSpan(0, Math.Min(MarkerBytes, end - position)), position);
            var header = new BatchHeader(bytes);
            var isFramed = read >= BatchHeader.Size && header.BaseOffset == offset && header.IsWellFormed(end - position);
            if (read == MarkerBytes && RestoreMarker([.. bytes], offset) is { } survivor)
            {
                survivors.Add(survivor);
                (position, offset) = (position + MarkerBytes, offset + 1);
            }
            // The control flag may be damaged too, so only the size rules out a marker.
            else if (isFramed && header.SizeInBytes != MarkerBytes)
                (position, offset) = (position + header.SizeInBytes, header.NextOffset);
            else
                return (survivors, MayHaveOthers: offset + 1 != range.ToOffset || end - position <= MarkerBytes || end == segments[range.Index].Size);
        }

        var coversOffsets = range.ToOffset == long.MaxValue ? range.Length > 0 : offset == range.ToOffset;
        return (survivors, MayHaveOthers: position != end || !coversOffsets);
    }

    /// <summary>Reads a marker batch in which the checksum, or the bytes that it covers, have at most one wrong byte.</summary>
    private static Survivor? RestoreMarker(byte[] bytes, long offset)
    {
        var expected = new EndTransactionMarker(false, 0).BuildBatch(offset, 0, 0, 0, 0);
        expected.AsSpan(0, CrcPosition).CopyTo(bytes);
        for (var at = CrcPosition; at < bytes.Length; at++)
        {
            // After 256 steps, the byte has its old value again.
            for (var step = 0; step <= byte.MaxValue; step++, bytes[at]++)
            {
                if (BatchScanner.IsCrcValid(bytes))
                    return new BatchHeader(bytes) is { IsControl: true, ProducerId: var producerId } && ProducerStateManager.ReadMarker(new(bytes)) is { } found
                        ? new(producerId, found.Marker.IsCommit, offset)
                        : null;
            }
        }

        return null;
    }

    private void Report(Ending ending, LostRange range, long? markerOffset)
    {
        var (producerId, first, last) = (ending.Transaction.ProducerId, ending.Transaction.FirstOffset, range.FromOffset - 1);
        if (ending.Certainty == Certainty.Outcome)
        {
            RecoveryLogMessages.MarkerReplaced(services.Logger, partition, producerId, first, last, ending.IsCommit ? "commit" : "abort");
            return;
        }

        var action = markerOffset is { } offset
            ? $"Aborted it with a marker at offset {offset}, so read_committed consumers skip these records."
            : "The lost range has no free offset for a marker, so the producer's next marker decides whether read_committed consumers receive these records.";
        RecoveryLogMessages.OutcomeUnknown(services.Logger, partition, producerId, first, last, action);
    }

    /// <summary>The extent to which a transaction's end in the range is known, in descending order.</summary>
    private enum Certainty
    {
        Outcome,
        End,
        None,
    }

    private sealed record Ending(OpenTransaction Transaction, bool IsCommit, Certainty Certainty, long? Offset);

    private sealed record Survivor(long ProducerId, bool IsCommit, long Offset);
}
