using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>
/// A batch whose acquired records stay compressed until the first of them is needed. A fetch limits only compressed bytes, and acquired records cannot be
/// dropped and fetched again, because that uses up a delivery. Thread-safe once its deliveries were added.
/// </summary>
internal sealed class DeferredBatch(RecordBatch batch)
{
    private readonly Lock _gate = new();

    /// <summary>The deliveries that wait for their keys and values, in offset order.</summary>
    public Queue<ShareDelivery> Deliveries { get; } = new();

    public static ConsumeResult<byte[]?, byte[]?> Copy(SharedPartition partition, in RecordBatch batch, in RecordView record) =>
        new(partition.Partition, in record, batch.TimestampType, batch.PartitionLeaderEpoch, record.Key?.ToArray(), record.Value?.ToArray(), null);

    public void Load()
    {
        lock (_gate)
        {
            if (Deliveries.Count == 0)
                return;
            foreach (ref readonly var record in batch.Records())
            {
                if (record.Offset == Deliveries.Peek().Offset)
                {
                    Deliveries.Peek().Fill(Copy(Deliveries.Peek().Partition, batch, record));
                    Deliveries.Dequeue();
                }

                // The rest of the batch may be corrupt.
                if (Deliveries.Count == 0)
                    return;
            }
        }
    }
}
