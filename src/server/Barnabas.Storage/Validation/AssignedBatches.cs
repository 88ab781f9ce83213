using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Validation;

/// <summary>Checks and divides batches that already have their offsets: those of a follower and of the Raft leader.</summary>
internal static class AssignedBatches
{
    /// <summary>Returns the length of the leading batches that are complete, valid and in offset order.</summary>
    public static int Check(ReadOnlySpan<byte> bytes, TopicPartition partition, AppendOrigin origin, int leaderEpoch)
    {
        var at = 0;
        var last = -1L;
        while (bytes.Length - at >= BatchHeader.Size)
        {
            var header = new BatchHeader(bytes[at..]);
            var size = header.SizeInBytes;
            if (size < BatchHeader.Size || header.Magic != RecordBatchLayout.CurrentMagic || header.LastOffsetDelta < 0)
                throw new CorruptRecordException($"Record batch at byte {at} of the append to {partition} is malformed");
            if (size > bytes.Length - at)
                break;
            // A fetch may end with a partial batch, which the next fetch returns in full.
            if (!BatchScanner.IsCrcValid(bytes.Slice(at, size)))
            {
                // The next fetch then starts at the corrupt batch, which makes the leader verify it.
                if (at > 0 && origin == AppendOrigin.Replication)
                    break;
                throw new CorruptRecordException($"Record is corrupt (stored crc = {header.Crc}) in topic partition {partition}.");
            }
            if (origin == AppendOrigin.RaftLeader && header.PartitionLeaderEpoch != leaderEpoch)
                throw new InvalidRecordException("Append from Raft leader did not set the batch epoch correctly");
            // The batch is from a newer leader epoch than this replica knows, so the replica may have to truncate first.
            if (origin == AppendOrigin.Replication && leaderEpoch >= 0 && header.PartitionLeaderEpoch > leaderEpoch)
                break;
            if (header.BaseOffset <= last)
                throw new KafkaException(ErrorCode.CorruptMessage, $"Out of order offsets found in append to {partition}: {header.BaseOffset} after {last}");
            last = header.LastOffset;
            at += size;
        }

        return at;
    }

    /// <summary>
    /// Returns the total size in bytes of the leading batches that fit into one segment. The first batch is included regardless of its size, because the leader
    /// has already accepted it.
    /// </summary>
    public static int LengthForOneSegment(ReadOnlySpan<byte> bytes, long logEndOffset, int segmentBytes, out bool hasGap)
    {
        hasGap = false;
        var (length, next) = (0, logEndOffset);
        while (length < bytes.Length)
        {
            var header = new BatchHeader(bytes[length..]);
            if (length > 0 && (header.SizeInBytes > segmentBytes - length || header.LastOffset - logEndOffset > int.MaxValue))
                break;
            hasGap |= header.LeavesGapAfter(next);
            next = header.NextOffset;
            length += header.SizeInBytes;
        }

        return length;
    }
}
