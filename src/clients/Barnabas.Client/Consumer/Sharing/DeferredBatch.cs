using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>
/// A batch whose acquired records stay compressed until each is needed. A fetch limits only compressed bytes, and acquired records cannot be
/// dropped and fetched again, because that uses up a delivery. Thread-safe once its deliveries were added.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The last record disposes the cursor. An abandoned cursor is left to the garbage collector.")]
internal sealed class DeferredBatch(RecordBatch batch)
{
    private readonly Lock _gate = new();
    private BatchCursor? _cursor;

    /// <summary>The deliveries that wait for their keys and values, in offset order.</summary>
    public Queue<ShareDelivery> Deliveries { get; } = new();

    public static ConsumeResult<byte[]?, byte[]?> Copy(SharedPartition partition, in RecordBatch batch, in RecordView record) =>
        new(partition.Partition, in record, batch.TimestampType, batch.PartitionLeaderEpoch, record.Key?.ToArray(), record.Value?.ToArray(), null);

    /// <summary>Fills the deliveries up to and including an offset.</summary>
    public void LoadThrough(long offset)
    {
        lock (_gate)
        {
            // The decoder has read these records, so they are intact. The rest of the batch may be corrupt.
            while (Deliveries.TryPeek(out var next) && next.Offset <= offset && (_cursor ??= new(batch)).MoveNext())
            {
                if (_cursor.Current.Offset == next.Offset)
                    Deliveries.Dequeue().Fill(Copy(next.Partition, batch, _cursor.Current));
            }

            if (Deliveries.Count > 0)
                return;
            _cursor?.Dispose();
            _cursor = null;
        }
    }
}
