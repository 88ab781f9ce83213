using Barnabas.Protocol;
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

    /// <summary>Returns the stored copy of a batch, from the producer state or else from the log. Returns null if there is none.</summary>
    /// <exception cref="KafkaException">CORRUPT_MESSAGE or KAFKA_STORAGE_ERROR.</exception>
    public static BatchMetadata? Find(LocalLog log, ProducerStateManager producers, BatchHeader batch, long localStartOffset)
    {
        if (!batch.HasProducerId || producers.Find(batch.ProducerId) is not { } producer)
            return null;
        var cached = producer.FindDuplicate(batch.ProducerEpoch, batch.BaseSequence, batch.LastSequence);
        if (cached is not null || !producer.MayBeUncachedDuplicate(batch.ProducerEpoch, batch.BaseSequence))
            return cached;
        try
        {
            return Search(log.Segments, batch, localStartOffset, producer.FirstDataOffset);
        }
        catch (InvalidDataException e)
        {
            throw new KafkaException(
                ErrorCode.CorruptMessage,
                $"Found a corrupt batch in {log.TopicPartition} while searching for a duplicate: {e.Message}",
                e
            );
        }
        catch (IOException e)
        {
            throw log.Failed("reading", e);
        }
    }

    private static BatchMetadata? Search(LogSegment[] segments, BatchHeader retried, long start, long end)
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
