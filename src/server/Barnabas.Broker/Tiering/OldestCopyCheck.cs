using Barnabas.Broker.Replication;
using Barnabas.Protocol.Threading;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Repeatedly verifies the copy of the segment that local retention deletes next, which may have been uploaded days ago. A lifecycle rule or a lost store
/// removes the oldest objects too, so the later copies are verified again only if this one is gone. Runs in one loop.
/// </summary>
internal sealed class OldestCopyCheck(Partition partition, TieringContext context, Signal lost)
{
    private long? _checkedAt;

    private TimeSpan Interval => context.Config.Current.GetInterval("log.retention.check.interval.ms");

    /// <returns>False, because the next check can wait.</returns>
    /// <exception cref="IOException">The store failed. The earlier result stands, so that an outage does not stop local retention.</exception>
    public async Task<bool> RunOnceAsync(CancellationToken cancellation)
    {
        var log = partition.Log;
        if (log.UploadedEndOffset <= log.LocalLogStartOffset || (_checkedAt is { } last && context.Time.GetElapsedTime(last) < Interval))
            return false;
        var state = await context.Workers.RunAsync(log.LocalTier.Describe);
        if (context.Segments.Find(partition.Id) is not { } remote || remote.Find(state.LocalLogStartOffset, Lineage.Of(state)) is not { } oldest)
            return false;
        if (await context.Layout.FindDamageAsync(oldest.Segment, cancellation) is not null)
        {
            // The copier names the missing objects, and on the leader uploads them again.
            remote.Readable(state.LocalLogStartOffset).ForEach(static segment => segment.IsPresent = null);
            log.SetUploadedEndOffset(0, state);
            lost.Set();
        }
        _checkedAt = context.Time.GetTimestamp();
        return false;
    }
}
