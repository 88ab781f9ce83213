using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Producers;

/// <summary>
/// Searches a log for a batch that a producer retries, newest batches first. A snapshot has only each producer's last batch, but producers resend up to five
/// after a restart. Without the search, they would get OUT_OF_ORDER_SEQUENCE_NUMBER, bump their epoch and write duplicates. The caller holds the append lock,
/// so the search reads only batch headers, and is limited.
/// </summary>
internal static class DuplicateSearch
{
    private const int OffsetsPerStep = 256;
    private const int WindowBytes = 4096;
    private const int MaxBatches = 20_000;
    private const long MaxBytes = 128 * 1024 * 1024;

    /// <summary>Returns the stored copy of a batch in the offset range [start, end), or null if it is not found.</summary>
    /// <exception cref="InvalidDataException">A batch is corrupt.</exception>
    public static BatchMetadata? Find(LogSegment[] segments, BatchHeader retried, long start, long end)
    {
        var (batches, bytes, hasPassed) = (0, 0L, false);
        while (end > start && !hasPassed && batches < MaxBatches && bytes < MaxBytes && LocalLog.IndexOfFloor(segments, end - 1) is >= 0 and var index)
        {
            var segment = segments[index];
            var from = Math.Max(segment.BaseOffset, end - OffsetsPerStep);
            // A step counts even if compaction has removed all its batches.
            batches++;
            if (segment.FindBatch(from, segment.Size) is { } first)
            {
                using var scanner = new BatchScanner(segment.LogFile(), first.Position, segment.Size, WindowBytes);
                while (scanner.MoveNext() && scanner.Header is var header && header.BaseOffset < end)
                {
                    (batches, bytes) = (batches + 1, bytes + header.SizeInBytes);
                    if (header.ProducerId != retried.ProducerId || header.ProducerEpoch != retried.ProducerEpoch || header.IsControl)
                        continue;
                    if (header.BaseSequence == retried.BaseSequence && header.LastSequence == retried.LastSequence)
                        return new BatchMetadata(header.LastSequence, header.LastOffset, header.LastOffsetDelta, header.MaxTimestamp);
                    hasPassed |= ((retried.BaseSequence - header.BaseSequence) & int.MaxValue) < int.MaxValue / 2;
                }

                from = Math.Min(from, first.Offset);
            }

            end = from;
        }

        return null;
    }
}
