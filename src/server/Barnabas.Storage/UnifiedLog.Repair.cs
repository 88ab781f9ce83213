using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <content>Gives the verification and repair of segments access to the log's files.</content>
public sealed partial class UnifiedLog
{
    internal bool IsMetadataLog => TopicPartition.Topic == LogFileNames.ClusterMetadataTopic;

    /// <summary>Whether a segment is damaged or is being verified.</summary>
    internal bool HasSuspectedSegment => Array.Exists(Segments, static segment => segment.IsSuspected);

    internal SegmentVerifier VerifierOf(LogSegment segment) => new(this, _local, _services, _appendLock, segment);

    /// <inheritdoc cref="SegmentVerifier.Begin"/>
    internal void BeginVerification(LogSegment segment) => VerifierOf(segment).Begin();

    /// <inheritdoc cref="SegmentRepair.RunAsync"/>
    /// <param name="damaged">A segment of this log.</param>
    /// <param name="brokers">All other replicas, in order of preference; not empty.</param>
    /// <param name="read">Fetches from one of them.</param>
    /// <param name="isCompacted">Whether the topic's cleanup policy includes compaction.</param>
    internal Task RepairAsync(DamagedSegment damaged, IReadOnlyList<int> brokers, ReplicaReader read, bool isCompacted) =>
        new SegmentRepair(damaged, _local, _services, brokers, read, isCompacted).RunAsync();

    /// <summary>Runs <see cref="SavedBatches.Restore"/> on a worker. A compacted log is left alone, because its leader may have removed the batches.</summary>
    internal Task<bool> RestoreSavedBatchesAsync(Action<ReadOnlyMemory<byte>> append, CancellationToken cancellation) =>
        _local.Workers.RunAsync(() => !Config.Compact && SavedBatches.Restore(this, _services.Disk, append, cancellation));

    /// <summary>Records which segments the next start must verify. The caller holds the maintenance lock.</summary>
    internal void UpdateCorruptionMarker()
    {
        // The metadata log is verified at every start.
        if (IsMetadataLog)
            return;
        var damaged = _services.Faults.Damaged.List().Where(entry => entry.Log == this).Select(FirstOffsetOf);
        var unverified = Segments.Where(static segment => segment.NeedsVerification).Select(static segment => segment.BaseOffset);
        _local.WriteUnlessDiskFull(() => CorruptionMarker.Write(_services.Disk, Directory, [.. damaged.Concat(unverified).Order()]));

        // Bytes after the last batch have no offset of their own.
        long FirstOffsetOf(DamagedSegment entry) => Math.Min(entry.Ranges[0].FromOffset, EndOffsetOf(entry.Segment) - 1);
    }
}
