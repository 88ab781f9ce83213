using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>The position and header fields of a batch in a segment file.</summary>
internal readonly record struct ScannedBatch(
    int Position,
    int Size,
    long BaseOffset,
    long LastOffset,
    int Epoch,
    long MaxTimestamp,
    long MarkerProducerId,
    long TransactionalProducerId,
    short ProducerEpoch
);

/// <summary>Bytes of a segment file that hold no valid batch, and the offsets between the valid batches around them.</summary>
/// <param name="Position">The first invalid byte.</param>
/// <param name="Length">The number of bytes up to the next valid batch or the end of the segment; 0 if only offsets are missing at the end.</param>
/// <param name="FromOffset">The offset after the previous valid batch.</param>
/// <param name="ToOffset">The base offset of the next valid batch or segment.</param>
/// <param name="Epoch">The leader epoch of the batches on both sides, if it is the same.</param>
internal readonly record struct DamagedRange(int Position, int Length, long FromOffset, long ToOffset, int? Epoch);

/// <summary>
/// Checks the framing, checksums, offset order and leader epochs of a segment's batches, and continues after damage. Its memory does not depend on the sizes
/// that the batches claim. Single-use; not thread-safe.
/// </summary>
/// <param name="file">The segment file.</param>
/// <param name="size">The expected size of the file.</param>
/// <param name="baseOffset">The segment's base offset.</param>
/// <param name="endOffset">The base offset of the next segment, or the log end offset.</param>
/// <param name="epochOf">Returns the leader epoch of an offset according to the log's checkpoint, or null if unknown.</param>
internal sealed class SegmentScan(FileWindow file, int size, long baseOffset, long endOffset, Func<long, int?> epochOf)
{
    private const int MagicPosition = 16;

    private int? _damagePosition;
    private int? _lastEpoch;

    public List<DamagedRange> Damage { get; } = [];

    /// <summary>The offset after the last valid batch.</summary>
    public long NextOffset { get; private set; } = baseOffset;

    /// <summary>Whether offsets are missing within or between adjacent valid batches, as they are after compaction.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Whether the scan stopped at a message of format v0 or v1, which is not damage.</summary>
    public bool IsOldFormat { get; private set; }

    /// <summary>Scans the file, and yields the number of bytes after each read.</summary>
    /// <param name="onBatch">Receives each valid batch, and whether damage precedes it.</param>
    public IEnumerable<int> Steps(Action<ScannedBatch, bool> onBatch)
    {
        var (position, searched) = (0, 0);
        while (position < file.Length)
        {
            var isValid = false;
            if (TryReadHeader(position, out var batch, out var expectedCrc, out var isSparse))
            {
                var (crc, at, end) = (0u, position + BatchHeader.AttributesPosition, position + batch.Size);
                while (at < end && TryAppendCrc(ref crc, ref at, end))
                {
                    if (file.TakeBytesRead() is > 0 and var read)
                        yield return read;
                }

                isValid = at == end && crc == expectedCrc && IsInOrder(batch) && HasExpectedEpoch(batch);
            }

            if (isValid)
            {
                HasGaps |= isSparse || _damagePosition is null && batch.BaseOffset > NextOffset;
                onBatch(batch, _damagePosition is not null);
                EndDamage(position, batch.BaseOffset, batch.Epoch == _lastEpoch ? batch.Epoch : null);
                (position, NextOffset, _lastEpoch) = (position + batch.Size, batch.LastOffset + 1, batch.Epoch);
            }
            else if (_damagePosition is not null)
            {
                position = searched = NextCandidate(searched + 1);
            }
            else if (IsOldFormat = IsOldMessage(position))
            {
                yield break;
            }
            else
            {
                // An intact length field skips record values that happen to contain a batch.
                (_damagePosition, searched) = (position, position);
                position += batch.Size >= BatchHeader.Size && batch.Size < file.Length - position ? batch.Size : 1;
            }

            if (file.TakeBytesRead() is > 0 and var bytes)
                yield return bytes;
        }

        if (position < size)
            _damagePosition ??= position;
        EndDamage(size, endOffset, null);
    }

    private void EndDamage(int position, long offset, int? epoch)
    {
        if (_damagePosition is { } start)
            Damage.Add(new(start, position - start, NextOffset, offset, epoch));
        _damagePosition = null;
    }

    /// <returns>Whether the header is plausible.</returns>
    private bool TryReadHeader(int position, out ScannedBatch batch, out uint crc, out bool isSparse)
    {
        (batch, crc, isSparse) = (default, 0, false);
        if (file.At(position, BatchHeader.Size) is not { Length: >= BatchHeader.Size } bytes)
            return false;
        var header = new BatchHeader(bytes);
        var marker = header.IsControl ? header.ProducerId : -1;
        var transactional = header.IsTransactional ? header.ProducerId : -1;
        batch = new(
            position,
            header.SizeInBytes,
            header.BaseOffset,
            header.LastOffset,
            header.PartitionLeaderEpoch,
            header.MaxTimestamp,
            marker,
            transactional,
            header.ProducerEpoch
        );
        (crc, isSparse) = (header.Crc, header.LeavesGapAfter(header.BaseOffset));
        return header.IsWellFormed(size - position) && header.BaseOffset >= NextOffset && header.BaseOffset < endOffset - header.LastOffsetDelta;
    }

    private bool TryAppendCrc(ref uint crc, ref int position, int end)
    {
        var bytes = file.At(position, 1);
        var count = Math.Min(bytes.Length, end - position);
        crc = Crc32C.Append(crc, bytes[..count]);
        position += count;
        return count > 0;
    }

    // The checksum does not cover the base offset. After a gap, the batch must not overlap the next one, unless that one leaves it no offsets and is corrupt.
    private bool IsInOrder(ScannedBatch batch) =>
        (_damagePosition is null || SegmentDamage.CanFollowDamage(batch.BaseOffset))
        && (
            batch.BaseOffset == NextOffset
            || !TryReadHeader(batch.Position + batch.Size, out var next, out _, out _)
            || next.BaseOffset > batch.LastOffset
            || next.BaseOffset <= NextOffset + batch.LastOffset - batch.BaseOffset
        );

    // Nor does it cover the leader epoch. The checkpoint can be wrong too, so a neighbor's agreement suffices.
    private bool HasExpectedEpoch(ScannedBatch batch) =>
        batch.Epoch == _lastEpoch
        || (epochOf(batch.BaseOffset) ?? batch.Epoch) == batch.Epoch
        || TryReadHeader(batch.Position + batch.Size, out var next, out _, out _) && next.Epoch == batch.Epoch;

    private bool IsOldMessage(int position)
    {
        if (file.At(position, OldFormat.SmallestMessage) is not { Length: >= OldFormat.SmallestMessage } bytes)
            return false;
        var length = new BatchHeader(bytes).SizeInBytes;
        if (new BatchHeader(bytes).Magic >= RecordBatchLayout.CurrentMagic || length < OldFormat.SmallestMessage || length > size - position)
            return false;
        // A message that exceeds the window is recognized by its successor.
        return (bytes = file.At(position, length)).Length >= length
            ? OldFormat.IsMessage(bytes[..length])
            : file.At(position + length, OldFormat.SmallestMessage) is { Length: >= OldFormat.SmallestMessage } next
                && next[MagicPosition] < RecordBatchLayout.CurrentMagic
                && new BatchHeader(next).BaseOffset > NextOffset
                && new BatchHeader(next).BaseOffset < endOffset;
    }

    /// <summary>Returns the next position with a batch's magic byte, or a position from which to continue the search.</summary>
    private int NextCandidate(int from)
    {
        var bytes = file.At(from, BatchHeader.Size);
        if (bytes.Length < BatchHeader.Size)
            return (int)Math.Min(size, (((long)from + bytes.Length) / FileWindow.BlockBytes * FileWindow.BlockBytes) + FileWindow.BlockBytes);
        var found = bytes[MagicPosition..].IndexOf((byte)RecordBatchLayout.CurrentMagic);
        return from + (found >= 0 ? found : bytes.Length - MagicPosition);
    }
}
