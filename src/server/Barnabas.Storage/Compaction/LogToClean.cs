using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>A compaction candidate, divided into clean, dirty and uncleanable sections by the first dirty and first uncleanable offsets.</summary>
internal sealed record LogToClean(UnifiedLog Log, long FirstDirtyOffset, long FirstUncleanableOffset, long CleanBytes, long DirtyBytes, long DelayMs)
{
    /// <summary>The ratio of dirty bytes to clean plus dirty bytes.</summary>
    public double DirtyRatio => DirtyBytes == 0 ? 0 : (double)DirtyBytes / (CleanBytes + DirtyBytes);

    /// <summary>Whether the log exceeds the minimum dirty ratio or max.compaction.lag.ms.</summary>
    public bool IsDue => DirtyBytes > 0 && (DelayMs > 0 || DirtyRatio > Log.Config.MinCleanableRatio);

    /// <summary>Measures a log. The caller holds its maintenance lock.</summary>
    public static LogToClean Of(UnifiedLog log, long nowMs)
    {
        var config = log.Config;
        var segments = log.Segments;
        var active = segments[^1].BaseOffset;
        // Do not use the log start offset: a crash can lower it, which would expose values whose tombstones were removed.
        var firstDirty = Math.Max(log.CleanerOffset, segments[0].BaseOffset);
        var limit = Math.Min(log.LastStableOffset, active);
        var lag = Math.Max(0, config.MinCompactionLagMs);
        var delay = 0L;
        for (var i = 0; i < segments.Length - 1; i++)
        {
            var segment = segments[i];
            // Merging this segment would make the loss look like compaction.
            if (segment.LacksRecords)
                limit = Math.Min(limit, segment.BaseOffset);
            if (segments[i + 1].BaseOffset <= firstDirty)
                continue;
            if (lag > 0 && segment.LargestTimestamp > nowMs - lag)
                limit = Math.Min(limit, segment.BaseOffset);
            if (segment.FirstBatchTimestamp is > 0 and var first && config.MaxCompactionLagMs < nowMs)
                delay = Math.Max(delay, nowMs - Math.Max(0, config.MaxCompactionLagMs) - first);
        }
        limit = Math.Max(limit, firstDirty);
        // Compact only whole segments, excluding the active segment and the one that contains the limit.
        var uncleanable = segments[IndexOf(segments, Math.Min(limit, active))].BaseOffset;
        var dirtyFrom = IndexOf(segments, Math.Min(firstDirty, uncleanable));
        long clean = 0,
            dirty = 0;
        for (var i = 0; i < segments.Length && segments[i].BaseOffset < uncleanable; i++)
        {
            if (i < dirtyFrom)
                clean += segments[i].Size;
            else
                dirty += segments[i].Size;
        }
        // A partly dirty segment counts as dirty, unless the dirty range is empty.
        return new LogToClean(log, firstDirty, uncleanable, clean, firstDirty >= uncleanable ? 0 : dirty, delay);
    }

    /// <summary>Bytes in a log's inactive segments at and above its cleaner offset. Needs no lock.</summary>
    public static long UncompactedBytes(UnifiedLog log)
    {
        var segments = log.Segments;
        return segments[IndexOf(segments, log.CleanerOffset)..^1].Sum(static segment => (long)segment.Size);
    }

    private static int IndexOf(LogSegment[] segments, long offset) => Math.Max(0, LocalLog.IndexOfFloor(segments, offset));
}
