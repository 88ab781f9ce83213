using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Archives the offsets of an acquisition that hold no records: transaction markers, and batches that compaction has emptied or removed. Otherwise a consumer
/// that does not acknowledge them would stall the partition. The response still lists them as acquired, as Apache Kafka's does, so the Java consumer reports
/// them to its acknowledgement commit callback.
/// </summary>
internal static class ShareGaps
{
    /// <summary>Archives the gaps from <paramref name="first"/> to <paramref name="last"/>.</summary>
    public static void Archive(ReadOnlyMemory<byte> read, long first, long last, SharePartitionState state)
    {
        var next = first;
        foreach (var batch in RecordBatches.Enumerate(read))
        {
            if (batch.BaseOffset > last)
                break;
            if (batch.IsControl || batch.RecordCount == 0)
                continue;
            if (batch.BaseOffset > next)
                state.ArchiveAcquired(next, batch.BaseOffset - 1, isGap: true);
            next = Math.Max(next, batch.LastOffset + 1);
        }

        if (next <= last)
            state.ArchiveAcquired(next, last, isGap: true);
    }
}
