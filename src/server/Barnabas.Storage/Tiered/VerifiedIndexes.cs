using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tiered;

/// <summary>
/// Verifies every batch of a segment before its upload, after which all replicas delete their copies. The same pass builds the offset and time indexes,
/// because the local index files have no checksums.
/// </summary>
internal static class VerifiedIndexes
{
    /// <exception cref="InvalidDataException">A batch is corrupt.</exception>
    public static (byte[] Offsets, byte[] Times) Build(LogSegment segment, long endOffset, int intervalBytes, CancellationToken cancellation)
    {
        var (offsets, times) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var (next, indexedPosition, indexedTimestamp, largest) = (segment.BaseOffset, 0L, -1L, TimestampOffset.Unknown);
        using var scanner = segment.Scan();
        while (scanner.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            if (!scanner.IsCrcValid() || scanner.Header.BaseOffset < next || scanner.Header.NextOffset > endOffset)
                throw Corrupt(scanner.Position);
            var header = scanner.Header;
            if (header.MaxTimestamp > largest.Timestamp)
                largest = new(header.MaxTimestamp, header.LastOffset);
            if (scanner.Position - indexedPosition > intervalBytes && header.LastOffset - segment.BaseOffset <= int.MaxValue)
            {
                var entry = offsets.GetSpan(OffsetIndex.EntrySize);
                BinaryPrimitives.WriteInt32BigEndian(entry, (int)(header.LastOffset - segment.BaseOffset));
                BinaryPrimitives.WriteInt32BigEndian(entry[4..], (int)scanner.Position);
                offsets.Advance(OffsetIndex.EntrySize);
                indexedPosition = scanner.Position;
                IndexLargestTimestamp();
            }
            next = header.NextOffset;
        }

        if (scanner.NextPosition != segment.Size)
            throw Corrupt(scanner.NextPosition);
        IndexLargestTimestamp();
        return (offsets.WrittenSpan.ToArray(), times.WrittenSpan.ToArray());

        void IndexLargestTimestamp()
        {
            if (largest.Timestamp <= indexedTimestamp)
                return;
            var entry = times.GetSpan(TimeIndex.EntrySize);
            BinaryPrimitives.WriteInt64BigEndian(entry, indexedTimestamp = largest.Timestamp);
            BinaryPrimitives.WriteInt32BigEndian(entry[8..], (int)Math.Min(largest.Offset - segment.BaseOffset, int.MaxValue));
            times.Advance(TimeIndex.EntrySize);
        }

        InvalidDataException Corrupt(long position) => new($"{segment.LogPath} has no valid batch at position {position}");
    }
}
