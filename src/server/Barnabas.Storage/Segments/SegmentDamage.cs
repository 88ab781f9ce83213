using System.Numerics;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Segments;

/// <summary>The bytes of a segment file that follow its last valid batch.</summary>
/// <param name="Position">The first invalid byte.</param>
/// <param name="End">The end of the inspected bytes. Only unwritten, preallocated space follows it.</param>
/// <param name="IsBlank">Whether all inspected bytes are zero.</param>
/// <param name="NextValidPosition">The position of the next valid batch in this file, or null.</param>
/// <param name="IsAltered">Whether the first invalid batch was changed in a way that a lost write, which leaves zeros, cannot explain.</param>
internal sealed record SegmentDamage(int Position, int End, bool IsBlank, int? NextValidPosition, bool IsAltered)
{
    private const int WindowBytes = 256 * 1024;
    private const int SectorBytes = 512;
    private const int MagicPosition = 16;
    private const int MaxInspectedBatchBytes = 64 * 1024 * 1024;

    // A preallocated segment ends in up to a gigabyte of zeros, which a start should not have to read.
    private const int MaxUnflushedZeroBytes = 8 * 1024 * 1024;

    /// <summary>Inspects the bytes from a position to the end of the file.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="position">The end of the valid batches.</param>
    /// <param name="nextOffset">The offset after the valid batches.</param>
    /// <param name="wasFlushed">Whether the bytes at the position are known to have been flushed.</param>
    public static SegmentDamage Inspect(LogSegment segment, int position, long nextOffset, bool wasFlushed)
    {
        var (end, isBlank) = FindEnd(segment, position, wasFlushed ? int.MaxValue : MaxUnflushedZeroBytes);
        var next = isBlank ? null : FindValidBatch(segment, position, end, nextOffset);
        return new SegmentDamage(position, end, isBlank, next, !isBlank && IsAlteredBatch(segment, position, next, nextOffset));
    }

    /// <summary>
    /// Searches after a damaged batch for the first valid batch at or above the given offset. Returns its file position, or null if there is none.
    /// </summary>
    public static int? FindValidBatch(LogSegment segment, int damagedPosition, int end, long minOffset)
    {
        var window = new byte[Math.Min(WindowBytes, end - damagedPosition)];
        for (var start = damagedPosition; end - start > BatchHeader.Size; )
        {
            var bytes = window.AsSpan(0, segment.LogFile().Read(window.AsSpan(0, Math.Min(window.Length, end - start)), start));
            if (bytes.Length <= BatchHeader.Size)
                break;
            // An intact length field skips record values that happen to contain a batch.
            if (
                start == damagedPosition
                && new BatchHeader(bytes).SizeInBytes is >= BatchHeader.Size and var size
                && size < end - start
                && IsValidBatchAt(segment, start + size, minOffset)
            )
                return start + size;
            var magics = bytes.Slice(MagicPosition, bytes.Length - BatchHeader.Size + 1);
            for (var at = 1; magics[at..].IndexOf((byte)RecordBatchLayout.CurrentMagic) is >= 0 and var skipped; at++)
            {
                at += skipped;
                if (IsPlausible(new BatchHeader(bytes[at..]), segment.Size - start - at, minOffset) && IsValidBatchAt(segment, start + at, minOffset))
                    return start + at;
            }

            start += magics.Length - 1;
        }

        return null;
    }

    /// <summary>Whether a batch after damaged bytes can have a base offset. No batch precedes offset 0, so zeros have overwritten that value.</summary>
    public static bool CanFollowDamage(long baseOffset) => baseOffset > 0;

    /// <summary>Returns a new name for a file that keeps the bytes of a segment from a position.</summary>
    public static string UnusedPath(IDisk disk, LogSegment segment, int position)
    {
        for (var number = 0; ; number++)
        {
            var path = FormattableString.Invariant($"{segment.LogPath}.{position}-{number}{LogFileNames.DamagedSuffix}");
            if (!disk.FileExists(path))
                return path;
        }
    }

    private static (int End, bool IsBlank) FindEnd(LogSegment segment, int position, int maxZeroBytes)
    {
        var window = new byte[Math.Min(WindowBytes, segment.Size - position)];
        var (end, contentEnd) = (position, position);
        while (
            end - contentEnd < maxZeroBytes && segment.LogFile().Read(window.AsSpan(0, Math.Min(window.Length, segment.Size - end)), end) is > 0 and var read
        )
        {
            if (window.AsSpan(0, read).LastIndexOfAnyExcept((byte)0) is >= 0 and var last)
                contentEnd = end + last + 1;
            end += read;
        }

        return (end, contentEnd == position);
    }

    // The damage can extend into the base offset, which the checksum does not cover. The offsets of one segment are never that far apart.
    private static bool IsPlausible(BatchHeader header, int bytesLeft, long minOffset) =>
        header.IsWellFormed(bytesLeft)
        && CanFollowDamage(header.BaseOffset)
        && header.BaseOffset >= minOffset
        && header.BaseOffset - minOffset <= int.MaxValue
        && header.RecordCount >= 0
        && header.RecordCount - 1 <= header.LastOffsetDelta;

    private static bool IsValidBatchAt(LogSegment segment, int position, long minOffset)
    {
        Span<byte> header = stackalloc byte[BatchHeader.Size];
        if (!segment.TryReadHeader(position, header) || !IsPlausible(new BatchHeader(header), segment.Size - position, minOffset))
            return false;
        using var scanner = segment.Scan(position, BatchHeader.Size);
        return scanner.MoveNext() && scanner.IsCrcValid();
    }

    /// <summary>
    /// Whether an invalid batch was corrupted after being fully written, as opposed to being a torn write. A batch counts as fully written if its start, its
    /// end and all of its disk sectors are present and not zero-filled.
    /// </summary>
    private static bool IsAlteredBatch(LogSegment segment, int position, int? nextValidPosition, long nextOffset)
    {
        Span<byte> bytes = stackalloc byte[BatchHeader.Size];
        var header = new BatchHeader(bytes);
        if (!segment.TryReadHeader(position, bytes) || bytes[^1] == 0)
            return false;
        var available = (nextValidPosition ?? segment.Size) - position;
        // Leading zeros lower the base offset. If that is zero anyway, only an exact length shows that the beginning was written.
        if (header.BaseOffset >= 0 && header.BaseOffset < nextOffset || header.BaseOffset == 0 && header.SizeInBytes != available)
            return false;
        if (header.IsWellFormed(available) && header.SizeInBytes <= MaxInspectedBatchBytes)
        {
            var batch = new byte[header.SizeInBytes];
            segment.LogFile().Read(batch, position);
            return !HasLostEnd(batch) && batch.AsSpan().IndexOf(new byte[SectorBytes]) < 0;
        }

        Span<byte> following = stackalloc byte[BatchHeader.Size];
        if (nextValidPosition is not { } valid || !segment.TryReadHeader(valid, following))
            return false;
        // A batch that is merely too long may be a torn write, and the valid batch one of its record values.
        return !header.IsWellFormed(int.MaxValue) || header.NextOffset == new BatchHeader(following).BaseOffset;
    }

    private static bool HasLostEnd(ReadOnlySpan<byte> batch)
    {
        if (batch[^1] != 0)
            return false;
        if (batch[^2] == 0)
            return true;
        // Most intact batches end in one zero, the header count of the last record. It was lost only if another value fits the checksum.
        var state = ~Crc32C.Compute(batch[BatchHeader.AttributesPosition..^1]);
        for (var value = 1; value <= byte.MaxValue; value++)
        {
            if (~BitOperations.Crc32C(state, (byte)value) == new BatchHeader(batch).Crc)
                return true;
        }

        return false;
    }
}
