using Barnabas.Protocol;
using Barnabas.Storage.Epochs;

namespace Barnabas.Tiering.Metadata;

/// <summary>The offsets [StartOffset, EndOffset) of a replica that a remote segment holds.</summary>
internal readonly record struct RemoteRange(RemoteSegment Segment, long StartOffset, long EndOffset);

/// <summary>The remote segments of one partition, as replayed from <c>__remote_log_metadata</c>. Performs no I/O. Thread-safe.</summary>
internal sealed class RemotePartition(TopicIdPartition id)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Uuid, RemoteSegment> _byId = [];

    // The segments whose copy has finished, by start offset, and all others.
    private readonly List<RemoteSegment> _readable = [];
    private readonly List<RemoteSegment> _unreadable = [];

    // Of all segments that have ever been recorded, and of those that were readable and have been deleted.
    private readonly EpochRanges _recordedEpochs = new();
    private readonly EpochRanges _deletedEpochs = new();
    private long _largestSpan;
    private long _readableBytes;
    private long? _deletedEndOffset;

    public TopicIdPartition Id => id;

    /// <summary>The number of segments in any state, and the size of the readable ones.</summary>
    public (int Count, long Bytes) Usage
    {
        get
        {
            lock (_lock)
                return (_byId.Count, _readableBytes);
        }
    }

    /// <summary>The result of <see cref="DeletedUntil"/> for the lineage of the latest upload.</summary>
    public long DeletedEndOffset
    {
        get
        {
            lock (_lock)
                return _deletedEndOffset ??= _deletedEpochs.EndIn(_recordedEpochs.FindLatestLineage());
        }
    }

    /// <summary>The end of the deleted segment with the latest leader epoch.</summary>
    public OffsetAndEpoch LastDeleted
    {
        get
        {
            lock (_lock)
                return _deletedEpochs.Last;
        }
    }

    /// <summary>Returns the offset after the last record of a lineage that was readable and has been deleted, or 0.</summary>
    public long DeletedUntil(Lineage lineage)
    {
        lock (_lock)
            return _deletedEpochs.EndIn(lineage);
    }

    /// <summary>Adds the epochs below the log start offset to a lineage, so that it also identifies its segments there.</summary>
    public Lineage Extend(Lineage lineage)
    {
        lock (_lock)
            return _recordedEpochs.Extend(lineage, _unreadable.Concat(_readable.Take(1)).Min(static segment => (long?)segment.StartOffset) ?? long.MaxValue);
    }

    /// <summary>Adds a segment whose copy has started. A duplicate record changes nothing.</summary>
    public void Add(RemoteSegment segment)
    {
        lock (_lock)
        {
            if (!_byId.TryAdd(segment.Id, segment))
                return;
            _unreadable.Add(segment);
            _recordedEpochs.Add(segment);
            _deletedEndOffset = null;
        }
    }

    /// <summary>Changes the state of a segment. Like Kafka, ignores an invalid transition, such as the end of a copy whose deletion has started.</summary>
    public void Update(Uuid segmentId, RemoteSegmentState state, byte[]? customMetadata)
    {
        lock (_lock)
        {
            if (!_byId.TryGetValue(segmentId, out var segment))
                return;
            switch (segment.State, state)
            {
                case (RemoteSegmentState.CopyStarted, RemoteSegmentState.CopyFinished):
                    _unreadable.RemoveAt(_unreadable.LastIndexOf(segment));
                    _readable.Insert(CountUpTo(segment.StartOffset), segment);
                    _largestSpan = Math.Max(_largestSpan, segment.NextOffset - segment.StartOffset);
                    _readableBytes += segment.Size;
                    break;
                case (RemoteSegmentState.CopyFinished, RemoteSegmentState.DeleteStarted):
                    _readable.RemoveAt(_readable.LastIndexOf(segment, CountUpTo(segment.StartOffset) - 1));
                    _unreadable.Add(segment);
                    _readableBytes -= segment.Size;
                    _deletedEpochs.Add(segment);
                    _deletedEndOffset = null;
                    break;
                case (RemoteSegmentState.DeleteStarted, RemoteSegmentState.DeleteFinished):
                    _unreadable.Remove(segment);
                    _byId.Remove(segmentId);
                    break;
                case (RemoteSegmentState.CopyStarted, RemoteSegmentState.DeleteStarted):
                    break;
                default:
                    return;
            }
            (segment.State, segment.CustomMetadata) = (state, customMetadata ?? segment.CustomMetadata);
        }
    }

    /// <summary>Returns a segment in any state, or null if it is unknown or its deletion has finished.</summary>
    public RemoteSegment? Find(Uuid segmentId)
    {
        lock (_lock)
            return _byId.GetValueOrDefault(segmentId);
    }

    /// <summary>Returns the readable segments that overlap [from, to), by start offset, regardless of their lineage.</summary>
    public List<RemoteSegment> Readable(long from = 0, long to = long.MaxValue)
    {
        lock (_lock)
            return _readable[CountUpTo(from - _largestSpan)..CountUpTo(Math.Max(from, to) - 1)].FindAll(segment => segment.NextOffset > from);
    }

    /// <summary>Returns the segments whose copy or deletion has started but not finished.</summary>
    public List<RemoteSegment> Unreadable()
    {
        lock (_lock)
            return [.. _unreadable];
    }

    /// <summary>Finds the readable segment that has a replica's record at an offset. Prefers one that is not damaged, then the longest range.</summary>
    public RemoteRange? Find(long offset, Lineage lineage, Func<RemoteSegment, bool>? isDamaged = null)
    {
        lock (_lock)
        {
            RemoteRange? best = null;
            for (var i = CountUpTo(offset) - 1; i >= 0 && _readable[i].StartOffset + _largestSpan > offset; i--)
            {
                var range = new RemoteRange(_readable[i], offset, lineage.AgreesUntil(_readable[i], offset));
                if (range.EndOffset > offset && (best is not { } other || Rank(range).CompareTo(Rank(other)) > 0))
                    best = range;
            }
            return best;
        }

        (bool, long) Rank(RemoteRange range) => (isDamaged?.Invoke(range.Segment) != true, range.EndOffset);
    }

    /// <summary>Returns the offset up to which undamaged segments have a replica's records without a gap, starting at an offset.</summary>
    public long CoveredUntil(long offset, Lineage lineage, Func<RemoteSegment, bool>? isDamaged, long limit = long.MaxValue)
    {
        while (offset < limit && Find(offset, lineage, isDamaged) is { } range && isDamaged?.Invoke(range.Segment) != true)
            offset = range.EndOffset;
        return offset;
    }

    /// <summary>Enumerates the ranges that have a replica's records in [from, to), in order and without overlap. Skips gaps.</summary>
    public IEnumerable<RemoteRange> Ranges(long from, long to, Lineage lineage, Func<RemoteSegment, bool>? isDamaged = null)
    {
        while (from < to)
        {
            if (Find(from, lineage, isDamaged) is { } range)
            {
                // Another segment may have the rest of a damaged one.
                var end = isDamaged?.Invoke(range.Segment) == true ? Math.Min(range.EndOffset, NextStartOffset(from)) : range.EndOffset;
                yield return new(range.Segment, from, Math.Min(end, to));
                from = end;
                continue;
            }

            // The lineage can only be rejoined where a segment or an epoch starts.
            var epoch = Lineage.IndexAt(lineage.Epochs, from) + 1;
            from = Math.Min(NextStartOffset(from), epoch < lineage.Epochs.Count ? lineage.Epochs[epoch].StartOffset : to);
        }
    }

    private long NextStartOffset(long offset)
    {
        lock (_lock)
            return CountUpTo(offset) is var index && index < _readable.Count ? _readable[index].StartOffset : long.MaxValue;
    }

    // The number of readable segments that start at or before the offset.
    private int CountUpTo(long offset)
    {
        var (low, high) = (0, _readable.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_readable[middle].StartOffset <= offset)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
}
