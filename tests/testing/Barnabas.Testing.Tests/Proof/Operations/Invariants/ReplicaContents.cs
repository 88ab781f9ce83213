using System.Text;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Indexes;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>The records of one replica, except those of aborted transactions, read directly from its log.</summary>
internal sealed record ReplicaContents(int Broker, long LogStartOffset, SortedList<long, (string Key, string? Value)> Records)
{
    private const int ReadBytes = 1024 * 1024;

    /// <summary>Reads every in-sync replica of a partition. The cluster must be healthy.</summary>
    internal static List<ReplicaContents> ReadAll(Trial trial, TopicPartition partition)
    {
        List<ReplicaContents> replicas = [];
        foreach (var id in trial.Cluster.Image!.Topics.FindPartition(partition.Topic, partition.Partition)!.Isr.Order())
        {
            var node = trial.Cluster.Nodes[id - 1];
            // No job runs during the read, so the log cannot change.
            trial.World.Jobs!.Drain(node.Process);
            var log = node.Node!.Replicas.Find(partition)?.Log;
            trial.Hold(log is not null, $"Broker {id} is in the ISR of {partition} but has no log");
            replicas.Add(Read(trial, id, log));
        }
        return replicas;
    }

    private static ReplicaContents Read(Trial trial, int broker, UnifiedLog log)
    {
        var contents = new ReplicaContents(broker, log.LogStartOffset, []);
        var aborted = log.AbortedTransactionsIn(log.LogStartOffset, log.LogEndOffset);
        for (var offset = contents.LogStartOffset; offset < log.LogEndOffset; )
        {
            using var data = log.Read(offset, ReadBytes, FetchIsolation.LogEnd, minOneMessage: true);
            trial.Hold(data.Records.Length > 0, $"{log.TopicPartition} on broker {broker} ends at {log.LogEndOffset}, but a read at {offset} is empty");
            foreach (var batch in RecordBatches.Enumerate(data.Records))
            {
                batch.EnsureValid();
                var isVisible = !batch.IsControl && !(batch.IsTransactional && aborted.Any(transaction => Contains(transaction, batch)));
                foreach (ref readonly var record in batch.Records())
                {
                    if (!isVisible || record.Offset < offset)
                        continue;
                    var value = record.HasValue ? Encoding.UTF8.GetString(record.ValueBytes.Span) : null;
                    contents.Records.Add(record.Offset, (Encoding.UTF8.GetString(record.KeyBytes.Span), value));
                }
                offset = batch.NextOffset;
            }
        }
        return contents;
    }

    private static bool Contains(AbortedTransaction transaction, RecordBatch batch) =>
        transaction.ProducerId == batch.ProducerId && batch.LastOffset >= transaction.FirstOffset && batch.LastOffset < transaction.LastOffset;
}
