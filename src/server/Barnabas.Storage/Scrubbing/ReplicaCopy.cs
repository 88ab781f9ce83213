using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Committed batches that another replica has returned, of which the last may be incomplete, and that replica's high watermark.</summary>
internal readonly record struct ReplicaRecords(ReadOnlyMemory<byte> Records, long HighWatermark);

/// <summary>
/// Verifies the batches that other replicas return for a range of offsets: their checksums, that they continue each other and end exactly at the end of the
/// range, and that the same leaders wrote them as the local ones. Performs no I/O. Not thread-safe.
/// </summary>
/// <param name="range">The offsets.</param>
/// <param name="logStartOffset">The offset below which no batch is needed.</param>
/// <param name="allowsGaps">Whether compaction may have removed records.</param>
/// <param name="epochOf">Returns the leader epoch of an offset in the local log, or null if unknown.</param>
internal sealed class ReplicaCopy(DamagedRange range, long logStartOffset, bool allowsGaps, Func<long, int?> epochOf)
{
    /// <summary>The offset to fetch next.</summary>
    public long NextOffset { get; private set; } = Math.Max(range.FromOffset, logStartOffset);

    public bool IsComplete => NextOffset >= range.ToOffset;

    /// <summary>The total size of the accepted batches.</summary>
    public long Bytes { get; private set; }

    /// <summary>Why the last response did not advance <see cref="NextOffset"/>, or null if it did.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the last response skipped the whole range, although the log is not compacted.</summary>
    public bool IsAbsent { get; private set; }

    /// <summary>Returns the leading batches of a response that continue the copy.</summary>
    public ReadOnlyMemory<byte> Accept(ReplicaRecords response)
    {
        var (start, length) = (NextOffset, 0);
        (Problem, IsAbsent) = (null, false);
        while (!IsComplete && Problem is null)
            Problem = AcceptBatch(response.Records.Span, response.HighWatermark, ref length);
        if (NextOffset > start)
            Problem = null;
        return response.Records[..length];
    }

    private string? AcceptBatch(ReadOnlySpan<byte> records, long highWatermark, ref int position)
    {
        var rest = records[position..];
        var batch = new BatchHeader(rest);
        if (rest.Length < BatchHeader.Size)
            return "returned no committed batch";
        if (!batch.IsWellFormed(rest.Length) || !BatchScanner.IsCrcValid(rest[..batch.SizeInBytes]))
            return "has a corrupt batch";
        // Only the log start offset can be inside a batch.
        if (batch.BaseOffset < (Bytes == 0 ? range.FromOffset : NextOffset) || batch.LastOffset < NextOffset || batch.LastOffset >= highWatermark)
            return "has a batch with other offsets";
        if (!allowsGaps && batch.LeavesGapAfter(NextOffset))
        {
            IsAbsent = Bytes == 0 && batch.BaseOffset >= range.ToOffset;
            return "lacks records";
        }

        if (batch.BaseOffset > NextOffset)
        {
            // The checksum does not cover the base offset, so the next batch must confirm a gap. The last batch of a response is fetched again to see it.
            var following = rest[batch.SizeInBytes..];
            if (following.Length >= BatchHeader.Size ? new BatchHeader(following).BaseOffset <= batch.LastOffset : position > 0)
                return "has batches that are out of order";
            if (batch.BaseOffset >= range.ToOffset)
            {
                NextOffset = range.ToOffset;
                return null;
            }
        }

        if (batch.NextOffset > range.ToOffset)
            return "has a batch with other offsets";
        if (batch.PartitionLeaderEpoch != range.Epoch && (epochOf(batch.LastOffset) ?? range.Epoch ?? batch.PartitionLeaderEpoch) != batch.PartitionLeaderEpoch)
            return "has a batch of another leader epoch";
        (NextOffset, Bytes, position) = (batch.NextOffset, Bytes + batch.SizeInBytes, position + batch.SizeInBytes);
        return null;
    }
}
