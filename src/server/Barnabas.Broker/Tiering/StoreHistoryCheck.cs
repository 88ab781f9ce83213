using Barnabas.Broker.Replication;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Keeps a replica from uploading to a store that lacks the earlier segments, such as an unmounted directory or another bucket. Its history would otherwise be
/// split between two stores. A replica without remote records relies on those of this broker's other replicas. Runs in one loop.
/// </summary>
internal sealed class StoreHistoryCheck(Partition partition, TieringContext context)
{
    private const int MaxSamples = 8;

    private bool _hasPassed;

    /// <exception cref="IOException">The store failed, or has none of the sampled segments.</exception>
    public async Task EnsureAsync(CancellationToken cancellation)
    {
        if (_hasPassed)
            return;
        MissingObjectException? missing = null;
        foreach (var segment in ChooseSamples())
        {
            if ((missing = await FindMissingAsync(segment, cancellation)) is null)
                break;
        }
        if (missing is not null)
        {
            throw new IOException(
                $"the store lacks earlier segments ({missing.Message.TrimEnd('.')}). Mount or correct its location, or copy the objects to it. "
                    + "If they are lost, skip their records with kafka-delete-records.sh",
                missing
            );
        }
        _hasPassed = true;
    }

    private List<RemoteSegment> ChooseSamples() =>
        SamplesOf(partition) is { Count: > 0 } own
            ? own
            :
            [
                .. context
                    .LocalPartitions()
                    .Where(static other => other.Log.LocalLogStartOffset > other.Log.LogStartOffset)
                    .OrderBy(static other => (other.TopicId, other.TopicPartition.Partition))
                    .SelectMany(SamplesOf)
                    .Take(MaxSamples),
            ];

    // The newest and the oldest segment with records that the replica no longer has.
    private List<RemoteSegment> SamplesOf(Partition replica)
    {
        var (start, localStart) = (replica.Log.LogStartOffset, replica.Log.LocalLogStartOffset);
        return start < localStart && context.Segments.Find(replica.Id)?.Readable(start, localStart) is [_, ..] segments ? [segments[^1], segments[0]] : [];
    }

    private async Task<MissingObjectException?> FindMissingAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            await context.Layout.VerifyAsync(segment, cancellation);
            return null;
        }
        catch (Exception error) when (error is MissingObjectException or InvalidDataException)
        {
            // A damaged segment also shows that this is the right store. Its readers report it.
            return error as MissingObjectException;
        }
    }
}
