using Barnabas.Protocol;
using Barnabas.Tiering;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Restore;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Searches the store for the offsets of a leader that are neither local nor in <c>__remote_log_metadata</c>, and records the segments that it finds. That
/// topic can lose records to its own retention, an unclean election or an Apache Kafka controller, so absent metadata does not prove a deletion.
/// </summary>
internal sealed class MetadataRecovery(TopicIdPartition partition, TieringContext context)
{
    private const int RecordsPerBatch = 256;

    /// <returns>Whether the store has a segment with offsets of the gap.</returns>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<bool> RecoverAsync(RemotePartition remote, OffsetGap gap, CancellationToken cancellation)
    {
        var found = await FindAsync(remote, cancellation);
        var needed = found.FindAll(segment => segment.StartOffset < gap.EndOffset && segment.NextOffset > gap.StartOffset);
        // The others may belong to an abandoned history. As unfinished copies they are never read, and are deleted once they are redundant.
        await AppendAsync(found.Where(segment => needed.Count > 0 && remote.Find(segment.Id) is null).Select(Started), cancellation);
        await AppendAsync(needed.Select(Finished), cancellation);
        if (needed.Count > 0)
            TieringLogMessages.MetadataRecovered(context.Logger, gap.StartOffset, gap.EndOffset - 1, partition.TopicPartition, needed.Count);
        return needed.Count > 0;
    }

    private async Task<List<RemoteSegment>> FindAsync(RemotePartition remote, CancellationToken cancellation)
    {
        try
        {
            var discovery = new SegmentDiscovery(context.Layout, partition);
            var stored = await discovery.ListAsync(id => remote.Find(id) is { State: not RemoteSegmentState.CopyStarted }, cancellation);
            return
            [
                .. stored
                    .Where(static upload => upload.MissingObject is null)
                    .Select(static upload => upload.Segment!)
                    .OrderBy(static segment => segment.StartOffset),
            ];
        }
        catch (RestoreException error) when (error.InnerException is { } damage)
        {
            throw new InvalidDataException(damage.Message, damage);
        }
    }

    private async Task AppendAsync(IEnumerable<byte[]> records, CancellationToken cancellation)
    {
        foreach (var batch in records.Chunk(RecordsPerBatch))
            await context.Segments.AppendAsync(partition, batch, cancellation);
    }

    private byte[] Started(RemoteSegment segment) => RemoteLogRecords.CopyStarted(segment, context.LocalId, context.NowMs);

    private byte[] Finished(RemoteSegment segment) => RemoteLogRecords.StateChanged(segment, RemoteSegmentState.CopyFinished, context.LocalId, context.NowMs);
}
