using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Segments;

/// <summary>Finds records by timestamp in a log's segments, starting at an offset. The caller retries if the segment files change meanwhile.</summary>
internal readonly struct TimestampSearch(LogSegment[] segments, long start, BufferPool decompression)
{
    public TimestampedOffset? OffsetOfMaxTimestamp()
    {
        LogSegment? holder = null;
        foreach (var segment in segments)
        {
            if (segment.MaxTimestamp.Timestamp > (holder?.MaxTimestamp.Timestamp ?? -1))
                holder = segment;
        }

        return holder is null ? null : FindIn(holder, holder.MaxTimestamp.Timestamp);
    }

    public TimestampedOffset? FirstAtOrAfter(long timestamp)
    {
        foreach (var segment in segments)
        {
            if (segment.MaxTimestamp.Timestamp >= timestamp && FindIn(segment, timestamp) is { } found)
                return found;
        }

        return null;
    }

    private TimestampedOffset? FindIn(LogSegment segment, long timestamp)
    {
        var indexed = segment.Times.Lookup(timestamp);
        // The time index has no checksum, so trust an entry only if its batch has that timestamp.
        var isValid = indexed.Timestamp >= 0 && segment.HasMaxTimestamp(indexed);
        using var scanner = segment.Scan(segment.PositionOf(isValid ? Math.Max(indexed.Offset, start) : start));
        while (scanner.MoveNext())
        {
            var header = scanner.Header;
            if (header.MaxTimestamp < timestamp || header.LastOffset < start)
                continue;
            var batch = new RecordBatch(scanner.ReadBatch());
            foreach (ref readonly var record in batch.Records(decompression))
            {
                if (record.Timestamp >= timestamp && record.Offset >= start)
                    return new TimestampedOffset(record.Timestamp, record.Offset, batch.PartitionLeaderEpoch);
            }
        }

        return null;
    }
}
