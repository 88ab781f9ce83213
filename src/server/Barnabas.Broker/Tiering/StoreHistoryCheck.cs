using Barnabas.Broker.Replication;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Detects a store that lacks the earlier segments, such as an unmounted directory or another bucket. An upload to it would split a partition's history
/// between two stores, and a deletion would leave the objects in the other. A directory can be unmounted at any time, so no result is cached. The methods
/// throw an <see cref="IOException"/> if the store failed, or has not shown any of the earlier segments. Thread-safe.
/// </summary>
internal sealed class StoreHistoryCheck(TieringContext context)
{
    public const string Remedy = "Mount or correct its location, or copy the objects to it. If they are lost, skip their records with kafka-delete-records.sh";

    private const int MaxSamples = 8;

    /// <summary>A replica without remote records relies on those of this broker's other replicas.</summary>
    public Task BeforeUploadAsync(Partition partition, CancellationToken cancellation) =>
        EnsureAnyAsync(HasRemoteRecords(partition) ? [partition] : AllWitnesses(), cancellation);

    /// <summary>An earlier attempt may have deleted the segment's objects, so their absence alone proves nothing.</summary>
    public async Task BeforeDeletionAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        if (await FindMissingAsync(segment, cancellation) is not null)
            await EnsureAnyAsync(AllWitnesses(), cancellation);
    }

    /// <summary>Precedes the replacement of a missing owner marker, which can happen before any metadata is loaded.</summary>
    public Task BeforeClaimAsync(CancellationToken cancellation) =>
        AllWitnesses() is var witnesses && witnesses.Count == 0 && context.LocalPartitions().Any(MayHaveRemoteRecords)
            ? throw new IOException("the remote log metadata is not loaded yet")
            : EnsureAnyAsync(witnesses, cancellation);

    private bool MayHaveRemoteRecords(Partition replica) =>
        replica.Log is var log && log.LogStartOffset < log.LocalLogStartOffset && context.Segments.Find(replica.Id) is null;

    private async Task EnsureAnyAsync(List<Partition> witnesses, CancellationToken cancellation)
    {
        // The newest segments are the least likely to have been removed by a lifecycle rule.
        var samples =
            from replica in witnesses
            from segment in SamplesOf(replica)
            orderby IsDamaged(replica, segment), segment.MaxTimestamp descending
            select segment;
        var problem = witnesses.Count == 0 ? null : $"__remote_log_metadata lists none of {witnesses[0].TopicPartition}";
        foreach (var segment in samples.Take(MaxSamples))
        {
            if ((problem = (await FindMissingAsync(segment, cancellation))?.Message.TrimEnd('.')) is null)
                break;
        }
        if (problem is not null)
            throw new IOException($"the store lacks earlier segments ({problem}). {Remedy}");
    }

    private List<Partition> AllWitnesses() =>
        [.. context.LocalPartitions().Where(HasRemoteRecords).OrderBy(static replica => (replica.TopicId, replica.TopicPartition.Partition))];

    private bool HasRemoteRecords(Partition replica) =>
        replica.Log is var log
        && log.LogStartOffset < log.LocalLogStartOffset
        && context.Segments.Find(replica.Id) is { } remote
        && remote.DeletedEndOffset < log.LocalLogStartOffset;

    // The newest and the oldest segment with records that the replica no longer has. Those that are known to be damaged are the last resort.
    private List<RemoteSegment> SamplesOf(Partition replica)
    {
        var segments = context.Segments.Find(replica.Id)?.Readable(replica.Log.LogStartOffset, replica.Log.LocalLogStartOffset) ?? [];
        if (context.FindPlanner(replica) is { } planner && segments.FindAll(segment => !planner.IsDamaged(segment)) is [_, ..] usable)
            segments = usable;
        return segments is [_, ..] ? [segments[^1], segments[0]] : [];
    }

    private bool IsDamaged(Partition replica, RemoteSegment segment) => context.FindPlanner(replica)?.IsDamaged(segment) == true;

    // A corrupt segment also shows that this is the right store. Its readers report it.
    private async Task<MissingObjectException?> FindMissingAsync(RemoteSegment segment, CancellationToken cancellation) =>
        await context.Layout.FindDamageAsync(segment, cancellation) as MissingObjectException;
}
