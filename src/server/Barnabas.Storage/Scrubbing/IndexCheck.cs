using System.Buffers.Binary;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Compares the index files of a closed, flushed segment with its batches, which it receives in order. Single-use; not thread-safe.</summary>
internal sealed class IndexCheck(LogSegment segment, long endOffset, Func<Func<string>, FileReader> open) : IDisposable
{
    private const int WindowBytes = 32 * 1024;

    private readonly long _offsetsLength = (long)segment.Offsets.Count * OffsetIndex.EntrySize;
    private readonly long _timesLength = (long)segment.Times.Count * TimeIndex.EntrySize;
    private readonly FileWindow _offsets = new(open(() => segment.Offsets.Path), (long)segment.Offsets.Count * OffsetIndex.EntrySize, WindowBytes);
    private readonly FileWindow _times = new(open(() => segment.Times.Path), (long)segment.Times.Count * TimeIndex.EntrySize, WindowBytes);
    private (long Position, long Offset) _lastOffsetEntry = (0, -1);
    private (long Position, long Timestamp) _lastTimeEntry = (0, -1);
    private long _maxTimestamp = -1;
    private bool _hasMismatch;

    /// <summary>Whether each entry has matched a batch, and the time index ends with the largest timestamp, which retention relies on.</summary>
    public bool IsValid =>
        !_hasMismatch && _lastOffsetEntry.Position == _offsetsLength && _lastTimeEntry.Position == _timesLength && _lastTimeEntry.Timestamp == _maxTimestamp;

    public void Add(ScannedBatch batch)
    {
        _maxTimestamp = Math.Max(_maxTimestamp, batch.MaxTimestamp);
        _hasMismatch = _hasMismatch || !MatchesOffsetEntry(batch) || !MatchesTimeEntry(batch);
    }

    public void Dispose()
    {
        _offsets.Dispose();
        _times.Dispose();
    }

    private bool MatchesOffsetEntry(ScannedBatch batch)
    {
        if (_offsets.At(_lastOffsetEntry.Position, OffsetIndex.EntrySize) is not { Length: >= OffsetIndex.EntrySize } entry)
            return _lastOffsetEntry.Position == _offsetsLength;
        var (offset, position) = (segment.BaseOffset + BinaryPrimitives.ReadInt32BigEndian(entry), BinaryPrimitives.ReadInt32BigEndian(entry[4..]));
        if (position > batch.Position)
            return true;
        // Older versions of Apache Kafka index the last offset of a whole fetch at the position of its first batch.
        var matches = position == batch.Position && offset >= batch.BaseOffset && offset > _lastOffsetEntry.Offset && offset < endOffset;
        _lastOffsetEntry = (_lastOffsetEntry.Position + OffsetIndex.EntrySize, offset);
        return matches;
    }

    private bool MatchesTimeEntry(ScannedBatch batch)
    {
        if (_times.At(_lastTimeEntry.Position, TimeIndex.EntrySize) is not { Length: >= TimeIndex.EntrySize } entry)
            return _lastTimeEntry.Position == _timesLength;
        var offset = segment.BaseOffset + BinaryPrimitives.ReadInt32BigEndian(entry[8..]);
        if (offset > batch.LastOffset)
            return true;
        _lastTimeEntry = (_lastTimeEntry.Position + TimeIndex.EntrySize, BinaryPrimitives.ReadInt64BigEndian(entry));
        return offset >= batch.BaseOffset && _lastTimeEntry.Timestamp == _maxTimestamp;
    }
}

/// <summary>Collects new offset and time index entries from the valid batches of a segment. Not thread-safe.</summary>
internal sealed class IndexBuilder(LogSegment segment, int intervalBytes)
{
    private int _indexedPosition;

    public List<OffsetPosition> Offsets { get; } = [];

    public List<TimestampOffset> Times { get; } = [];

    public TimestampOffset Largest { get; private set; } = TimestampOffset.Unknown with { Offset = segment.BaseOffset };

    public void Add(ScannedBatch batch, bool followsDamage)
    {
        if (batch.MaxTimestamp > Largest.Timestamp)
            Largest = new(batch.MaxTimestamp, batch.LastOffset);
        // A read of the first batch after the damage must not have to cross it.
        if (!followsDamage && batch.Position - _indexedPosition <= intervalBytes || !segment.Offsets.CanAppendOffset(batch.LastOffset))
            return;
        Offsets.Add(new(followsDamage ? batch.BaseOffset : batch.LastOffset, _indexedPosition = batch.Position));
        Times.Add(Largest);
    }
}
