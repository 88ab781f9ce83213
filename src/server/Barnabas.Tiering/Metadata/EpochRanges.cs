using Barnabas.Storage.Epochs;

namespace Barnabas.Tiering.Metadata;

/// <summary>The offsets that a set of segments has in each leader epoch. Not thread-safe.</summary>
internal sealed class EpochRanges
{
    private readonly SortedList<int, (long Start, long End)> _ranges = [];

    /// <summary>The highest epoch and its end offset, or (0, -1).</summary>
    public OffsetAndEpoch Last => _ranges.Count == 0 ? new(0, -1) : new(_ranges.Values[^1].End, _ranges.Keys[^1]);

    public void Add(RemoteSegment segment)
    {
        var end = segment.NextOffset;
        foreach (var (epoch, start) in Enumerable.Reverse(segment.Epochs))
        {
            if (start >= end)
                continue;
            _ranges[epoch] = _ranges.TryGetValue(epoch, out var known) ? (Math.Min(known.Start, start), Math.Max(known.End, end)) : (start, end);
            end = start;
        }
    }

    /// <summary>Returns the offset after the last record of a lineage that is in a range, or 0.</summary>
    public long EndIn(Lineage lineage)
    {
        var end = lineage.EndOffset;
        for (var i = lineage.Epochs.Count - 1; i >= 0; end = lineage.Epochs[i--].StartOffset)
        {
            var (epoch, start) = lineage.Epochs[i];
            if (_ranges.TryGetValue(epoch, out var range) && Math.Max(range.Start, start) < Math.Min(range.End, end))
                return Math.Min(range.End, end);
        }
        return 0;
    }

    public Lineage FindLatestLineage() => _ranges.Count == 0 ? new([], 0) : Extend(new([new(Last.Epoch, Last.Offset)], Last.Offset), 0);

    /// <summary>Extends a lineage, which has no epochs below its log start offset, back to an offset.</summary>
    public Lineage Extend(Lineage lineage, long startOffset)
    {
        if (lineage.Epochs is not [var own, ..])
            return lineage;
        List<EpochEntry> reversed = [_ranges.TryGetValue(own.Epoch, out var range) ? new(own.Epoch, Math.Min(own.StartOffset, range.Start)) : own];
        for (var index = _ranges.Count; reversed[^1].StartOffset > startOffset && (index = FindPredecessor(reversed[^1], index)) >= 0; )
            reversed.Add(new(_ranges.Keys[index], _ranges.Values[index].Start));
        return lineage with { Epochs = [.. Enumerable.Reverse(reversed), .. lineage.Epochs.Skip(1)] };
    }

    // If several epochs have the previous offset, the latest one was the basis. If none has, those records were deleted before their upload.
    private int FindPredecessor(EpochEntry next, int below)
    {
        var latest = -1;
        for (var i = below - 1; i >= 0; i--)
        {
            if (_ranges.Keys[i] >= next.Epoch || _ranges.Values[i].Start >= next.StartOffset)
                continue;
            if (_ranges.Values[i].End >= next.StartOffset)
                return i;
            latest = Math.Max(latest, i);
        }
        return latest;
    }
}
