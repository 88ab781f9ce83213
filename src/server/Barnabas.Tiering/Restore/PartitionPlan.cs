using Barnabas.Protocol;
using Barnabas.Storage.Epochs;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Restore;

/// <summary>The source offsets [Start, End) to which the user limits the restore of a partition.</summary>
internal readonly record struct OffsetLimits(long Start, long End)
{
    public static OffsetLimits None => new(0, long.MaxValue);
}

/// <summary>The segments from which a partition is restored. Planning performs no I/O.</summary>
/// <param name="Partition">The source partition.</param>
/// <param name="Ranges">Consecutive ranges of the latest lineage; empty if there is nothing to restore.</param>
/// <param name="IsLimited">Whether the user's end offset excludes stored offsets.</param>
/// <param name="Warnings">Descriptions of the stored or absent data that the ranges leave out.</param>
internal sealed record PartitionPlan(TopicIdPartition Partition, IReadOnlyList<RemoteRange> Ranges, bool IsLimited, IReadOnlyList<string> Warnings)
{
    /// <summary>Parts of the ranges that another segment has in the same leader epochs. The records differ only if the history has forked.</summary>
    public IReadOnlyList<(RemoteRange Range, RemoteSegment Other)> Overlaps { get; private init; } = [];

    public long StartOffset => Ranges.Count == 0 ? 0 : Ranges[0].StartOffset;

    public long EndOffset => Ranges.Count == 0 ? 0 : Ranges[^1].EndOffset;

    /// <summary>
    /// Returns the segment whose leader epoch index defines the latest lineage, or null if no upload has finished. Leader epochs only grow, so it has the
    /// highest epoch, even if an unclean election has left segments with higher offsets.
    /// </summary>
    public static RemoteSegment? FindNewest(IEnumerable<StoredSegment> stored) =>
        stored
            .Where(static upload => upload.Segment is not null)
            .MaxBy(static upload => (upload.Segment!.LastEpoch, upload.Segment.NextOffset, upload.MissingObject is null))
            ?.Segment;

    /// <param name="partition">The source partition.</param>
    /// <param name="stored">Its segments.</param>
    /// <param name="epochs">The leader epoch index of the segment that <see cref="FindNewest"/> returns.</param>
    /// <param name="limits">The offsets to restore.</param>
    /// <exception cref="RestoreException">The lineage is ambiguous, has a gap, or needs a missing object.</exception>
    public static PartitionPlan Create(TopicIdPartition partition, IReadOnlyList<StoredSegment> stored, IReadOnlyList<EpochEntry> epochs, OffsetLimits limits)
    {
        var finished = stored.Select(static upload => upload.Segment).OfType<RemoteSegment>().OrderBy(static segment => segment.StartOffset).ToList();
        // An upload that was repeated leaves nothing out.
        var unfinished = stored.Where(static upload => upload.Segment is null).ExceptBy(finished.Select(static s => s.StartOffset), static u => u.StartOffset);
        var warnings = unfinished
            .Select(static upload =>
                $"Ignored the segment at offset {upload.StartOffset}, whose upload or deletion did not finish: {upload.MissingObject} is missing."
            )
            .ToList();
        if (FindNewest(stored) is not { } newest)
            return new(partition, [], false, warnings);

        var lineage = new Lineage(epochs, newest.NextOffset);
        var missing = stored.Where(static upload => upload is { Segment: not null, MissingObject: not null }).ToDictionary(static upload => upload.Segment!);
        var remote = new RemotePartition(partition);
        foreach (var segment in finished)
        {
            segment.State = RemoteSegmentState.CopyStarted;
            remote.Add(segment);
            remote.Update(segment.Id, RemoteSegmentState.CopyFinished, null);
        }

        // The index starts at the log start offset at the time of the upload.
        var logStart = epochs[0].StartOffset;
        var (from, to) = (Math.Max(logStart, limits.Start), Math.Min(lineage.EndOffset, limits.End));
        var ranges = remote.Ranges(from, to, lineage, missing.ContainsKey).ToList();
        for (var i = 0; i < ranges.Count; i++)
        {
            if (missing.TryGetValue(ranges[i].Segment, out var upload))
                throw RestoreException.Damaged(upload.Id, new MissingObjectException(upload.MissingObject!));
            if ((i + 1 < ranges.Count ? ranges[i + 1].StartOffset : to) is var next && next > ranges[i].EndOffset)
                throw Gap(partition, stored, ranges[i].EndOffset, next);
        }

        if (finished[0].StartOffset < logStart && limits.Start < logStart)
            warnings.Add($"Ignored the offsets below {logStart}, which the old cluster had deleted.");
        if ((ranges.Count > 0 ? ranges[0].StartOffset : to) is var first && first > from)
            warnings.Add($"Offsets {from} to {first - 1} are not in the store. Retention has deleted them, or their objects are lost.");
        var diverged = finished.FindAll(segment => HasDiverged(segment, lineage));
        // An election truncates records that precede those of the new leader. A cluster that was restored from a backup writes later ones in lower epochs.
        var latestTimestamp = finished.Where(segment => segment.LastEpoch == newest.LastEpoch).Max(static segment => segment.MaxTimestamp);
        if (diverged.Find(segment => segment.MaxTimestamp > latestTimestamp && segment.StartOffset < limits.End) is { } later)
            throw RestoreException.Superseded(newest, later);
        if (diverged.Count > 0)
            warnings.Add($"Ignored records in {diverged.Count} segment(s) that a later leader had truncated, as after an unclean election.");
        return new(partition, ranges, to < lineage.EndOffset, warnings) { Overlaps = [.. ranges.SelectMany(range => FindOverlaps(range, remote, lineage))] };
    }

    private static IEnumerable<(RemoteRange, RemoteSegment)> FindOverlaps(RemoteRange range, RemotePartition remote, Lineage lineage)
    {
        foreach (var other in remote.Readable(range.StartOffset, range.EndOffset).Where(other => other != range.Segment))
        {
            var from = Math.Max(range.StartOffset, other.StartOffset);
            if (Math.Min(range.EndOffset, lineage.AgreesUntil(other, from)) is var to && to > from)
                yield return (new(range.Segment, from, to), other);
        }
    }

    private static bool HasDiverged(RemoteSegment segment, Lineage lineage) =>
        lineage.AgreesUntil(segment, Math.Max(segment.Epochs[0].StartOffset, lineage.Epochs[0].StartOffset)) < segment.NextOffset;

    private static RestoreException Gap(TopicIdPartition partition, IEnumerable<StoredSegment> stored, long from, long to)
    {
        var cause = stored.Where(upload => upload.Segment is null && upload.StartOffset <= from).MaxBy(static upload => upload.StartOffset);
        return new(
            $"Partition {partition.TopicPartition} has a gap: no segment has offsets {from} to {to - 1}. "
                + (cause is null ? "" : $"The object {cause.MissingObject} is missing. ")
                + $"To restore the records before the gap, add --end-offset {partition.Partition}:{from}; "
                + $"for those after it, add --start-offset {partition.Partition}:{to}"
        );
    }
}
