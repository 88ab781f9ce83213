using Barnabas.Protocol.Buffers;
using Barnabas.Storage.Indexes;

namespace Barnabas.Storage.Segments;

internal sealed partial class LogSegment
{
    private const int ProbeBytes = 4096;

    // The objects of a file range take about this much memory themselves.
    private const int LargestCopyToKeep = 256;

    // Below this size, copying is cheaper than the per-page overhead of sending from a file.
    private const int MinZeroCopyBytes = 256 * 1024;

    // Below this average batch size, reading all the data is cheaper than reading each header separately.
    private const int MinAverageBatchBytes = 8 * 1024;

    // The number of batches to sample for the average batch size.
    private const int BatchSampleCount = 8;

    // The read-ahead size for sequential readers, which overlaps disk and network I/O.
    private const int ReadAheadBytes = 4 * 1024 * 1024;

    /// <summary>
    /// Reads whole batches, starting with the one that contains the offset and excluding those that begin at or after <paramref name="upperOffset"/>. Returns
    /// null if the segment ends before the offset. The read ends before a batch with a corrupt base offset; see <see cref="IsInOrder"/> for the end offset.
    /// </summary>
    public SegmentRead? Read(long offset, long upperOffset, long endOffset, int maxBytes, bool minOneMessage, bool mayBeInFile)
    {
        var end = Size;
        if (FindBatch(offset, end, endOffset) is not { } found)
            return LacksRecords && offset < endOffset && endOffset != long.MaxValue ? throw NoBatchAt(end) : null;
        if (found.Offset >= upperOffset)
            return new SegmentRead(found.Offset, found.Position, [], 0, 0, offset, false);
        var bytesToRead = Math.Min(maxBytes, end - found.Position);
        if (bytesToRead < found.Size)
        {
            if (!minOneMessage)
                return new SegmentRead(found.Offset, found.Position, [], 0, 0, offset, true);
            bytesToRead = found.Size;
        }

        // A consumer that stops at a corrupt batch fetches it again, so checking the first batch after a seek finds it without slowing sequential reads.
        var isSeek = _hint?.Position != found.Position;
        var readAheadEnd = 0;
        if (bytesToRead >= MinZeroCopyBytes)
        {
            readAheadEnd = ReadAhead(found.Position, bytesToRead, end);
            // This check costs a copy, which is not worth it for the batches that this process has just written.
            if (mayBeInFile && isSeek && (IsFullyFlushed || found.Position < _sizeAtOpen))
                VerifyBatch(found);
            if (mayBeInFile && ReadFromFile(found, bytesToRead, upperOffset, endOffset, readAheadEnd) is { } inFile)
                return inFile;
        }

        var buffer = ByteArrayPool.Instance.Rent(bytesToRead);
        try
        {
            var read = LogFile().Read(buffer.AsSpan(0, bytesToRead), found.Position);
            var (length, next) = WholeBatches(buffer.AsSpan(0, read), upperOffset, (this, found.Position, endOffset));
            if (length == 0 || isSeek && !BatchScanner.IsCrcValid(buffer.AsSpan(0, found.Size)))
                throw NoBatchAt(found.Position);
            _hint = new ReadHint(next, found.Position + length, readAheadEnd);
            var result = new SegmentRead(found.Offset, found.Position, buffer, 0, length, next, false);
            buffer = null;
            return result;
        }
        finally
        {
            if (buffer is not null)
                ByteArrayPool.Instance.Return(buffer);
        }
    }

    /// <summary>
    /// Converts a buffered read to a reference to the same range of the segment file, and releases the buffer. Returns the read unchanged if the buffer is
    /// tiny or the disk does not support file ranges.
    /// </summary>
    public SegmentRead ToFileRange(SegmentRead read)
    {
        if (read.Buffer.Length <= LargestCopyToKeep || LogFile() is not { Handle: { } handle } file)
            return read;
        var range = new SegmentMemory(file, handle, read.Position, read.Length);
        ByteArrayPool.Instance.Return(read.Buffer);
        return read with { Buffer = [], File = range };
    }

    private void VerifyBatch(BatchLocation batch)
    {
        using var scanner = Scan(batch.Position, batch.Size);
        if (!scanner.MoveNext() || !scanner.IsCrcValid())
            throw NoBatchAt(batch.Position);
    }

    private InvalidDataException NoBatchAt(int position) => new($"{LogPath} has no valid batch at position {position}");

    // Requests read-ahead explicitly, because interleaved header reads defeat the kernel's heuristic. Returns the end of the requested range.
    private int ReadAhead(int position, int bytesToRead, int end)
    {
        var hint = _hint;
        var isSequential = hint?.Position == position;
        long from = isSequential ? Math.Max(hint!.ReadAheadEnd, position) : position;
        var needed = (long)position + bytesToRead + (isSequential ? ReadAheadBytes / 2 : 0);
        if (needed <= from)
            return (int)from;
        var to = Math.Min(end, isSequential ? Math.Max(needed, from + ReadAheadBytes) : needed);
        if (to > from)
            LogFile().WillNeed(from, to - from);
        return (int)Math.Max(from, to);
    }

    // Returns null if a zero-copy read is unsupported or would be slower than a copy.
    private SegmentRead? ReadFromFile(BatchLocation found, int bytesToRead, long upperOffset, long endOffset, int readAheadEnd)
    {
        var file = LogFile();
        if (file.Handle is not { } handle)
            return null;
        var (length, next, batches) = (0, -1L, 0);
        using var scanner = Scan(found.Position, BatchHeader.Size);
        while (scanner.MoveNext() && scanner.NextPosition - found.Position <= bytesToRead && scanner.Header.BaseOffset < upperOffset)
        {
            if (length > 0 && !IsInOrder(scanner.Header, (int)scanner.NextPosition, next, endOffset))
                break;
            next = scanner.Header.NextOffset;
            length = (int)(scanner.NextPosition - found.Position);
            if (++batches >= BatchSampleCount && length / batches < MinAverageBatchBytes)
                return null;
        }

        if (length < MinZeroCopyBytes)
            return null;
        _hint = new ReadHint(next, found.Position + length, readAheadEnd);
        return new SegmentRead(found.Offset, found.Position, [], 0, length, next, false, new SegmentMemory(file, handle, found.Position, length));
    }

    /// <summary>Finds the first batch whose last offset is at or above the given offset.</summary>
    /// <param name="offset">The offset.</param>
    /// <param name="end">The position at which the search ends.</param>
    /// <param name="endOffset">The end offset for <see cref="IsInOrder"/>, or null to trust the base offsets.</param>
    /// <exception cref="InvalidDataException">The batch with that offset is corrupt.</exception>
    public BatchLocation? FindBatch(long offset, int end, long? endOffset = null)
    {
        var hint = _hint;
        if (hint is not null && hint.Offset == offset && hint.Position < end)
            return FindBatch(offset, end, endOffset, hint.Position, expectedOffset: offset);
        var entry = EntryOf(offset);
        // If the indexed batch does not confirm its entry, the batches before it show where it starts.
        if (endOffset is not null && entry.Position > 0 && !entry.IsConfirmed)
            entry = EntryOf(entry.Offset - 1);
        return FindBatch(offset, end, endOffset, entry.Position, expectedOffset: entry.Position == 0 ? BaseOffset : null);
    }

    private BatchLocation? FindBatch(long offset, int end, long? endOffset, int position, long? expectedOffset)
    {
        int? corruptPosition = null;
        var probe = ByteArrayPool.Instance.Rent(ProbeBytes);
        try
        {
            var probeStart = position;
            var probeLength = 0;
            while (end - position >= BatchHeader.Size)
            {
                if (position + BatchHeader.Size > probeStart + probeLength)
                {
                    probeStart = position;
                    probeLength = LogFile().Read(probe.AsSpan(0, Math.Min(ProbeBytes, end - position)), position);
                    if (probeLength < BatchHeader.Size)
                        throw NoBatchAt(position);
                }

                var header = new BatchHeader(probe.AsSpan(position - probeStart));
                var size = header.SizeInBytes;
                if (!header.IsWellFormed(end - position))
                    throw NoBatchAt(position);
                if (endOffset is { } bound && expectedOffset is { } expected && !IsInOrder(header, position + size, expected, bound))
                    corruptPosition ??= position;
                else if (corruptPosition is { } corrupt && offset < header.BaseOffset)
                    throw NoBatchAt(corrupt);
                else if (header.LastOffset >= offset)
                    return new BatchLocation(header.BaseOffset, header.LastOffset, position, size, header.MaxTimestamp, header.PartitionLeaderEpoch);
                else
                    (corruptPosition, expectedOffset) = (null, header.NextOffset);
                position += size;
            }

            return corruptPosition is { } last ? throw NoBatchAt(last) : null;
        }
        finally
        {
            ByteArrayPool.Instance.Return(probe);
        }
    }

    /// <summary>The offset after the segment's last batch; the base offset when it is empty.</summary>
    public long ReadNextOffset()
    {
        var next = BaseOffset;
        using var scanner = Scan(PositionOf(long.MaxValue), ProbeBytes);
        while (scanner.MoveNext())
            next = scanner.Header.NextOffset;
        return next;
    }

    /// <summary>Returns a scanner over the batches, starting at a file position.</summary>
    public BatchScanner Scan(int position = 0, int windowBytes = 256 * 1024) => new(LogFile(), position, Size, windowBytes);

    /// <summary>Recomputes the largest timestamp by scanning past the last time index entry, for an index that was not closed cleanly.</summary>
    public void LoadLargestTimestamp()
    {
        var last = Times.LastEntry;
        var largest = last;
        using (var scanner = Scan(PositionOf(last.Offset), ProbeBytes))
        {
            while (scanner.MoveNext())
            {
                if (scanner.Header.MaxTimestamp > largest.Timestamp)
                    largest = new TimestampOffset(scanner.Header.MaxTimestamp, scanner.Header.LastOffset);
            }
        }

        _maxTimestamp = largest;
    }

    /// <summary>
    /// Returns the total size of the leading complete batches whose base offset is below the upper offset, and the offset that follows those batches.
    /// If the bytes were read from a file, the batches also end before one that is out of order.
    /// </summary>
    internal static (int Length, long NextOffset) WholeBatches(
        ReadOnlySpan<byte> bytes,
        long upperOffset,
        (LogSegment Segment, int Position, long EndOffset)? source = null
    )
    {
        var at = 0;
        long next = -1;
        while (bytes.Length - at >= BatchHeader.Size)
        {
            var header = new BatchHeader(bytes[at..]);
            var size = header.SizeInBytes;
            if (!header.IsWellFormed(bytes.Length - at) || header.BaseOffset >= upperOffset)
                break;
            if (
                at > 0
                && header.BaseOffset != next
                && source is var (segment, position, endOffset)
                && !segment.IsInOrder(header, position + at + size, next, endOffset, bytes[(at + size)..])
            )
                break;
            next = header.NextOffset;
            at += size;
        }

        return (at, next);
    }
}

/// <summary>The file position and header fields of a batch.</summary>
internal readonly record struct BatchLocation(long Offset, long LastOffset, int Position, int Size, long MaxTimestamp, int LeaderEpoch);

/// <summary>The result of a segment read: either a range of a pooled buffer (empty if no batch fits) or a range of the file.</summary>
internal readonly record struct SegmentRead(
    long FirstOffset,
    int Position,
    byte[] Buffer,
    int Start,
    int Length,
    long NextOffset,
    bool FirstEntryIncomplete,
    SegmentMemory? File = null
);
