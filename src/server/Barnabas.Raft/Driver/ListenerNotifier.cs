using Barnabas.Protocol.Records;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <summary>Delivers snapshots, committed batches and leader changes to listeners, in log order. Used only on the Raft thread.</summary>
internal sealed class ListenerNotifier(RaftNode node, ReplicaStorage storage, QuorumStatus status)
{
    private readonly List<ListenerContext> _listeners = [];

    internal void Register(IRaftListener listener)
    {
        var context = new ListenerContext(listener);
        _listeners.Add(context);
        Deliver(context, []);
    }

    internal void NotifyAll(List<CommittedBatch>? written = null)
    {
        foreach (var listener in _listeners)
            Deliver(listener, written ?? []);
    }

    /// <summary>
    /// Delivers the records below the high watermark to a listener. If the listener's next records are in the batches that were just written, those batches are
    /// delivered without reading the log.
    /// </summary>
    private void Deliver(ListenerContext context, List<CommittedBatch> written)
    {
        if (status.HighWatermark is { } highWatermark)
            DeliverCommitted(context, written, highWatermark);
        var leader = status.Leader;
        // Notify a listener of local leadership only after it has received all records committed in earlier epochs.
        if (context.LastLeader == leader || (leader.IsLeader(node.Self.Id) && context.NextOffset <= node.EpochStartOffset))
            return;
        context.LastLeader = leader;
        context.Listener.HandleLeaderChange(leader);
    }

    private void DeliverCommitted(ListenerContext context, List<CommittedBatch> written, long highWatermark)
    {
        if (written.Count > 0 && written[0].BaseOffset == context.NextOffset && written[^1].LastOffset < highWatermark)
        {
            context.NextOffset = written[^1].LastOffset + 1;
            context.Listener.HandleCommit(written);
        }
        if ((context.NextOffset == 0 || context.NextOffset < storage.Log.StartOffset) && storage.Snapshots.Latest is { } id && id.Offset > context.NextOffset)
        {
            context.NextOffset = id.Offset;
            context.Listener.HandleLoadSnapshot(storage.Snapshots.Read(id));
        }
        while (context.NextOffset < highWatermark)
        {
            var batches = ReadCommitted(context.NextOffset, highWatermark);
            context.NextOffset = batches[^1].LastOffset + 1;
            context.Listener.HandleCommit(batches);
        }
    }

    private List<CommittedBatch> ReadCommitted(long from, long highWatermark)
    {
        var bytes = storage.Log.Read(from, MetadataPartition.MaxReadBytes);
        List<CommittedBatch> batches = [];
        foreach (var batch in RecordBatches.EnumerateComplete(bytes))
        {
            if (batch.BaseOffset >= highWatermark)
                break;
            if (batch.LastOffset < from)
                continue;
            batch.EnsureValid();
            List<ReadOnlyMemory<byte>> records = [];
            if (!batch.IsControl)
            {
                foreach (var record in batch.Records(storage.Decompression))
                {
                    // A snapshot may end inside a batch.
                    if (record.Offset >= from)
                        records.Add(record.ValueBytes);
                }
            }
            batches.Add(
                new CommittedBatch(
                    Math.Max(batch.BaseOffset, from),
                    batch.LastOffset,
                    batch.PartitionLeaderEpoch,
                    batch.MaxTimestamp,
                    batch.SizeInBytes,
                    records
                )
            );
        }
        return batches.Count > 0
            ? batches
            : throw new InvalidDataException($"The metadata log has no batch at offset {from}, though records up to {highWatermark} are committed.");
    }
}
