using Barnabas.Storage.Segments;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Reading;

/// <summary>The position of a batch in a segment.</summary>
/// <param name="Position">The position in bytes.</param>
/// <param name="ExpectedOffset">The offset after the previous batch, or null if the position comes from an index.</param>
internal readonly record struct BatchCursor(int Position, long? ExpectedOffset);

/// <summary>
/// The verified batches in a range of a remote segment. Every checksum is checked, and so is the order of the base offsets, which no checksum covers.
/// </summary>
/// <param name="SkippedBytes">The size of the batches below the requested offset.</param>
/// <param name="Length">The size of the requested batches after them.</param>
/// <param name="Next">The batch after those.</param>
/// <param name="RequiredBytes">The size of a range that would suffice for that batch; 0 if it is not requested, and -1 if it is corrupt.</param>
/// <param name="HasTransactions">Whether a requested batch is transactional.</param>
internal readonly record struct BatchWindow(int SkippedBytes, int Length, BatchCursor Next, int RequiredBytes, bool HasTransactions)
{
    private const int MaxBatchBytes = 128 * 1024 * 1024;

    /// <summary>Finds the batches that have offsets in [offset, upperOffset), as far as they are within the size limit or come first.</summary>
    public static BatchWindow Scan(ReadOnlySpan<byte> bytes, RemoteSegment segment, BatchCursor cursor, long offset, long upperOffset, int maxBytes)
    {
        var window = new BatchWindow(0, 0, cursor, 0, false);
        while (window.Next.Position < segment.Size)
        {
            var rest = bytes[(window.SkippedBytes + window.Length)..];
            if (Check(rest, segment, window.Next, offset) is not 0 and var required)
                return window with { RequiredBytes = required };
            var header = new BatchHeader(rest);
            if (header.BaseOffset >= upperOffset || (window.Length > 0 && window.Length + header.SizeInBytes > maxBytes))
                break;
            window = window with { Next = new(window.Next.Position + header.SizeInBytes, header.NextOffset) };
            window =
                header.LastOffset < offset
                    ? window with
                    {
                        SkippedBytes = window.SkippedBytes + header.SizeInBytes,
                    }
                    : window with
                    {
                        Length = window.Length + header.SizeInBytes,
                        HasTransactions = window.HasTransactions || header.IsTransactional,
                    };
        }
        return window;
    }

    /// <returns>0 if the first batch is valid, -1 if it is corrupt, or else the number of bytes that are needed to decide.</returns>
    private static int Check(ReadOnlySpan<byte> bytes, RemoteSegment segment, BatchCursor cursor, long offset)
    {
        var left = segment.Size - cursor.Position;
        if (bytes.Length < BatchHeader.Size)
            return left < BatchHeader.Size ? -1 : BatchHeader.Size;
        var header = new BatchHeader(bytes);
        var size = header.SizeInBytes;
        if (!header.IsWellFormed(Math.Min(left, MaxBatchBytes)) || header.NextOffset > segment.NextOffset)
            return -1;
        // An index entry must not lead past the requested offset.
        if (cursor.ExpectedOffset is { } expected ? header.BaseOffset < expected : header.BaseOffset > offset)
            return -1;
        // A topic that was compacted has gaps. Otherwise, the next batch shows that the base offset is too high or too low.
        var checksNext = header.BaseOffset != cursor.ExpectedOffset && left - size >= BatchHeader.Size;
        var required = checksNext ? size + BatchHeader.Size : size;
        if (bytes.Length < required)
            return required;
        return BatchScanner.IsCrcValid(bytes[..size]) && (!checksNext || new BatchHeader(bytes[size..]).BaseOffset >= header.NextOffset) ? 0 : -1;
    }
}
