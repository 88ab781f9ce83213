using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Coordination.Runtime;

/// <summary>Replays a coordinator log and tracks the progress.</summary>
internal sealed class CoordinatorLoad(long startOffset, long startedMs)
{
    public long NextOffset { get; private set; } = startOffset;

    public long StartedMs { get; } = startedMs;

    public long RecordCount { get; private set; }

    public long ByteCount { get; private set; }

    /// <summary>The number of records that were skipped because their type is unknown.</summary>
    public long UnknownRecordCount { get; private set; }

    public long FirstUnknownOffset { get; private set; }

    /// <summary>Reads one buffer from the log and replays it.</summary>
    /// <exception cref="KafkaException">The log cannot be read.</exception>
    public void ReplayNext(ICoordinatorPartition partition, CoordinatorEnvironment environment, TopicPartition topicPartition, ICoordinatorShard shard)
    {
        var startOffset = NextOffset;
        using var slice = partition.Read(startOffset, environment.Options.LoadBufferBytes);
        if (slice.Batches.IsEmpty)
        {
            // Compaction removed the last records before an empty active segment.
            NextOffset = partition.LogEndOffset;
            return;
        }

        ByteCount += slice.Batches.Length;
        foreach (var batch in RecordBatches.Enumerate(slice.Batches))
        {
            try
            {
                if (batch.IsControl)
                    ReplayControl(batch, partition.Decompression, shard);
                else
                    ReplayRecords(batch, partition.Decompression, environment.Serde, shard);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new KafkaException(ErrorCode.CorruptMessage, $"Cannot replay the batch at offset {batch.BaseOffset} of {topicPartition}: {e.Message}", e);
            }

            NextOffset = Math.Max(NextOffset, batch.NextOffset);
        }

        if (NextOffset == startOffset)
            throw new KafkaException(ErrorCode.CorruptMessage, $"{topicPartition} has no complete batch at offset {startOffset}.");
    }

    private void ReplayRecords(RecordBatch batch, BufferPool pool, ICoordinatorRecordSerde serde, ICoordinatorShard shard)
    {
        var producerId = batch.IsTransactional ? batch.ProducerId : -1;
        foreach (var record in batch.Records(pool))
        {
            // A read may begin in the middle of a batch.
            if (record.Offset < NextOffset)
                continue;

            RecordCount++;
            if (record.HasKey && serde.Deserialize(record.KeyBytes, record.Value) is { } coordinatorRecord)
                shard.Replay(record.Offset, producerId, coordinatorRecord);
            else if (UnknownRecordCount++ == 0)
                FirstUnknownOffset = record.Offset;
        }
    }

    private void ReplayControl(RecordBatch batch, BufferPool pool, ICoordinatorShard shard)
    {
        foreach (var record in batch.Records(pool))
        {
            if (record.Offset < NextOffset)
                continue;

            RecordCount++;
            var type = ControlRecords.ReadType(record.KeyBytes.Span);
            if (type is ControlRecordType.Commit or ControlRecordType.Abort)
                shard.ReplayEndTransactionMarker(batch.ProducerId, type == ControlRecordType.Commit);
        }
    }
}
