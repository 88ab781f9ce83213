using Barnabas.Protocol.Threading;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Creates the segment object for a compaction output, without creating its files.</summary>
    internal CompactionOutput NewCompactionOutput(long baseOffset) =>
        _local.CompactionOutput = new(new LogSegment(_services.Disk, Directory, baseOffset, Config, 0, _services.NowMs, LogFileNames.CleanedSuffix));

    /// <summary>The base offset of the next segment, or <see cref="long.MaxValue"/> if there is none.</summary>
    internal long EndOffsetOf(LogSegment segment) => _local.EndOffsetOf(segment);

    /// <summary>The batches that compaction must keep to preserve producer state.</summary>
    internal Dictionary<long, LastRecord> LastRecordsOfProducers()
    {
        lock (_appendLock)
            return _producers.Producers.ToDictionary(p => p.ProducerId, p => new LastRecord(p.LastDataOffset, p.ProducerEpoch));
    }

    /// <summary>
    /// Replaces segments with their compacted form. The output is durable under the suffix <c>.swap</c> before a source is removed, so recovery
    /// can finish the replacement. The caller holds the maintenance lock; appends continue during the fsyncs.
    /// </summary>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    internal void ReplaceSegments(IReadOnlyList<LogSegment> sources, LogSegment cleaned)
    {
        try
        {
            Swap(sources, cleaned);
        }
        catch (Exception e) when (LocalLog.IsUnhandled(e))
        {
            // Also on a full disk: only recovery can resolve a half-finished swap.
            var failure = _local.Abandon("replacing compacted segments of", e);
            cleaned.Dispose();
            throw failure;
        }
    }

    private void Swap(IReadOnlyList<LogSegment> sources, LogSegment cleaned)
    {
        _local.CompactionOutput = null;
        var cleanedEnd = cleaned.ReadNextOffset();
        _services.Disk.FlushDirectory(Directory);
        cleaned.ChangeSuffix(LogFileNames.SwapSuffix);
        _services.Disk.FlushDirectory(Directory);
        cleaned.IsFullyFlushed = true;
        lock (_flusher.FlushLock)
        {
            _local.ChangeFiles(() =>
            {
                var first = Array.IndexOf(Segments, sources[0]);
                _local.Segments = [.. Segments.AsSpan(0, first), cleaned, .. Segments.AsSpan(first + sources.Count)];
                _tail.Clear();
            });
        }

        FailurePoint.Reach("log.compaction.swapped");
        foreach (var source in sources)
        {
            RemoveFiles(source);
            if (source.BaseOffset != cleaned.BaseOffset)
                RemoveSnapshot(source.BaseOffset);
            // Recovery keeps the sources above the output's last offset. Remove them oldest first, so that no value outlives its tombstone.
            if (source.BaseOffset >= cleanedEnd || source == sources[^1])
                _services.Disk.FlushDirectory(Directory);
        }

        _local.ChangeFiles(() => cleaned.ChangeSuffix(""));
        _services.Disk.FlushDirectory(Directory);
    }
}
