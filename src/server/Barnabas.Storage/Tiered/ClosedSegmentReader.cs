using System.Text;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tiered;

/// <summary>
/// Reads the closed segments of a log for tiered storage, until the log is truncated. The reads hold no lock, so a slow upload delays neither retention nor
/// truncation. Thread-safe.
/// </summary>
internal sealed class ClosedSegmentReader(UnifiedLog log, LocalLog local, LogServices services, IoGate readGate, int truncations)
{
    /// <summary>Verifies a closed segment and collects its indexes. Blocks while it reads the whole segment.</summary>
    /// <exception cref="IOException">The segment has left the log.</exception>
    /// <exception cref="InvalidDataException">The segment is corrupt.</exception>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public SegmentUpload PrepareUpload(LocalSegment closed, LocalLogState state, CancellationToken cancellation)
    {
        var segment = Array.Find(local.Segments, candidate => candidate.BaseOffset == closed.BaseOffset && candidate.Size == closed.Size)
            ?? throw SegmentGone(closed.BaseOffset);
        try
        {
            var (offsets, times) = ReadClosed(segment, () => VerifiedIndexes.Build(segment, closed.NextOffset, log.Config.IndexIntervalBytes, cancellation));
            var epochs = LeaderEpochCheckpointFile.Format(state.Epochs.Where(entry => entry.StartOffset < closed.NextOffset));
            var aborted = TransactionIndex.Encode(ReadClosed(segment, segment.Transactions.All));
            return new(
                () => new SegmentStream(closed.Size, ReadAt, readGate),
                [offsets, times, ProducerSnapshotAt(closed.NextOffset), Encoding.UTF8.GetBytes(epochs), aborted]
            );
        }
        catch (InvalidDataException)
        {
            log.BeginVerification(segment);
            throw;
        }

        int ReadAt(Memory<byte> buffer, long position) => ReadClosed(segment, () => segment.LogFile().Read(buffer.Span, position));
    }

    /// <summary>Returns the producer snapshot at a segment's base offset. If it is missing or corrupt, replays the log from an earlier snapshot.</summary>
    public byte[] ProducerSnapshotAt(long offset)
    {
        var segments = local.Segments;
        var end = LocalLog.IndexOfFloor(segments, offset);
        if (end < 0 || segments[end].BaseOffset != offset)
            throw SegmentGone(offset);
        var from = end;
        List<ProducerStateEntry>? entries;
        while ((entries = ReadSnapshot(segments[from].BaseOffset)) is null && from > 0)
            from--;
        var producers = new ProducerStateManager(log.TopicPartition, services.Time, () => services.Producers, new(services.Disk, log.Directory, []));
        producers.Restore(entries ?? []);
        foreach (var segment in segments[from..end])
        {
            var before = ProducerSnapshotFile.Encode([.. producers.Producers]);
            producers = ReadClosed(segment, () => Replay(segment, before));
        }
        return truncations == local.TruncationCount ? ProducerSnapshotFile.Encode([.. producers.Producers]) : throw SegmentGone(offset);

        // Starts from a copy of the state, because the read can be repeated.
        ProducerStateManager Replay(LogSegment segment, byte[] snapshot)
        {
            var replayed = new ProducerStateManager(log.TopicPartition, services.Time, () => services.Producers, producers.Snapshots);
            replayed.Restore(ProducerSnapshotFile.Decode(snapshot));
            using var scanner = segment.Scan();
            while (scanner.MoveNext())
                replayed.Replay(scanner, index: null);
            return replayed;
        }
    }

    /// <summary>Returns null if the snapshot is missing or corrupt.</summary>
    public List<ProducerStateEntry>? ReadSnapshot(long offset)
    {
        using (local.EnterLock())
        {
            if (!log.IsOpen)
                throw SegmentGone(offset);
            return local.OnDisk("reading a producer snapshot of", () => log.ProducerState.Snapshots.TryRead(offset));
        }
    }

    /// <summary>Reads from a closed segment, and repeats the read if the segment's files were renamed meanwhile.</summary>
    private T ReadClosed<T>(LogSegment segment, Func<T> read)
    {
        while (true)
        {
            var version = local.BeginRead();
            if (!log.IsOpen || truncations != local.TruncationCount || !local.Segments.Contains(segment))
                throw SegmentGone(segment.BaseOffset);
            try
            {
                var result = read();
                if (truncations == local.TruncationCount)
                    return result;
            }
            catch (Exception e) when (e is not OperationCanceledException && (local.FilesChangedSince(version) || !log.IsOpen))
            {
                // The next attempt finds out whether the segment is still in the log.
            }
            catch (IOException e)
            {
                throw local.Failed("reading", e);
            }
        }
    }

    private IOException SegmentGone(long baseOffset) => new($"The segment at offset {baseOffset} of {log.TopicPartition} was deleted, truncated or moved");
}
