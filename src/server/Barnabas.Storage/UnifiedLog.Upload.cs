using System.Text;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiered;

namespace Barnabas.Storage;

/// <content>Reads closed segments for tiered storage. The reads hold no lock, so a slow upload delays neither retention nor truncation.</content>
public sealed partial class UnifiedLog
{
    /// <summary>Verifies a closed segment and collects its indexes. Blocks while it reads the whole segment.</summary>
    /// <exception cref="IOException">The segment has left the log.</exception>
    /// <exception cref="InvalidDataException">The segment is corrupt.</exception>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    internal SegmentUpload PrepareUpload(LocalSegment closed, LocalLogState state, CancellationToken cancellation)
    {
        var truncations = state.TruncationCount;
        var segment = Array.Find(Segments, candidate => candidate.BaseOffset == closed.BaseOffset && candidate.Size == closed.Size)
            ?? throw SegmentGone(closed.BaseOffset);
        try
        {
            var (offsets, times) = ReadClosed(segment, truncations, () =>
                VerifiedIndexes.Build(segment, closed.NextOffset, Config.IndexIntervalBytes, cancellation)
            );
            var epochs = LeaderEpochCheckpointFile.Format(state.Epochs.Where(entry => entry.StartOffset < closed.NextOffset));
            var aborted = TransactionIndex.Encode(ReadClosed(segment, truncations, segment.Transactions.All));
            return new(
                () => new SegmentStream(closed.Size, ReadAt, _readGate),
                [offsets, times, ProducerSnapshotAt(closed.NextOffset, truncations), Encoding.UTF8.GetBytes(epochs), aborted]
            );
        }
        catch (InvalidDataException)
        {
            BeginRepair(segment);
            throw;
        }

        int ReadAt(Memory<byte> buffer, long position) => ReadClosed(segment, truncations, () => segment.LogFile().Read(buffer.Span, position));
    }

    /// <summary>Returns the producer snapshot at a segment's base offset. If recovery has deleted it, replays the log from an earlier snapshot.</summary>
    private byte[] ProducerSnapshotAt(long offset, int truncations)
    {
        var segments = Segments;
        var end = LocalLog.IndexOfFloor(segments, offset);
        if (end < 0 || segments[end].BaseOffset != offset)
            throw SegmentGone(offset);
        var from = end;
        List<ProducerStateEntry>? entries;
        while ((entries = ReadSnapshot(segments[from].BaseOffset)) is null && from > 0)
            from--;
        var producers = new ProducerStateManager(TopicPartition, _services.Time, () => _services.Producers, new(_services.Disk, Directory, []));
        producers.Restore(entries ?? []);
        foreach (var segment in segments[from..end])
        {
            var before = ProducerSnapshotFile.Encode([.. producers.Producers]);
            producers = ReadClosed(segment, truncations, () => Replay(segment, before));
        }
        return truncations == TruncationCount ? ProducerSnapshotFile.Encode([.. producers.Producers]) : throw SegmentGone(offset);

        // Starts from a copy of the state, because the read can be repeated.
        ProducerStateManager Replay(LogSegment segment, byte[] snapshot)
        {
            var replayed = new ProducerStateManager(TopicPartition, _services.Time, () => _services.Producers, producers.Snapshots);
            replayed.Restore(ProducerSnapshotFile.Decode(snapshot));
            using var scanner = segment.Scan();
            while (scanner.MoveNext())
            {
                if (!scanner.Header.HasProducerId)
                    continue;
                if ((scanner.Header.IsControl ? replayed.ReplayControl(scanner.ReadBatch()) : replayed.ReplayData(scanner.Header)) is { } completed)
                    replayed.CompleteTransaction(completed);
            }
            return replayed;
        }
    }

    private List<ProducerStateEntry>? ReadSnapshot(long offset)
    {
        using (_local.EnterLock())
        {
            EnsureUsable();
            return _local.OnDisk("reading a producer snapshot of", () => _producers.Snapshots.TryRead(offset));
        }
    }

    /// <summary>Reads from a closed segment, and repeats the read if the segment's files were renamed meanwhile.</summary>
    private T ReadClosed<T>(LogSegment segment, int truncations, Func<T> read)
    {
        while (true)
        {
            var version = _local.BeginRead();
            if (!IsOpen || truncations != TruncationCount || !Segments.Contains(segment))
                throw SegmentGone(segment.BaseOffset);
            try
            {
                var result = read();
                if (truncations == TruncationCount)
                    return result;
            }
            catch (Exception e) when (e is not OperationCanceledException && (_local.FilesChangedSince(version) || !IsOpen))
            {
                // The next attempt finds out whether the segment is still in the log.
            }
            catch (IOException e)
            {
                throw _local.Failed("reading", e);
            }
        }
    }

    private IOException SegmentGone(long baseOffset) => new($"The segment at offset {baseOffset} of {TopicPartition} was deleted, truncated or moved");
}
