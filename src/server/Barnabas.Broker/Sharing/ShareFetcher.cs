using Barnabas.Broker.Fetching;
using Barnabas.Broker.Purgatory;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Storage;

namespace Barnabas.Broker.Sharing;

/// <summary>The parameters of a share fetch.</summary>
internal sealed record ShareFetchParameters(string GroupId, string MemberId, int MaxWaitMs, int MinBytes, int MaxBytes, ShareAcquisition Acquisition);

/// <summary>The result of a share fetch for one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error">The error, or null on success.</param>
/// <param name="Records">The complete batches that contain the acquired records.</param>
/// <param name="Acquired">The acquired offset ranges.</param>
internal readonly record struct ShareFetchOutcome(
    SharedPartition Partition,
    KafkaException? Error,
    ReadOnlyMemory<byte> Records,
    IReadOnlyList<AcquiredRange> Acquired
);

/// <summary>Acquires records for share group members. If none are available, waits asynchronously for appended or released records. Stateless.</summary>
internal sealed class ShareFetcher(SharePartitionManager manager, TimeProvider time)
{
    // The number of passes that can skip records after the maximum wait time.
    private const int MaxLatePasses = 64;

    private enum Pass
    {
        /// <summary>The fetch has records or read errors, or no partition is left.</summary>
        Complete,

        /// <summary>All records that were read are aborted or compacted, and others may follow them.</summary>
        Skipped,

        /// <summary>The fetch must wait for records.</summary>
        Idle,
    }

    /// <summary>Acquires the available records, waiting up to the request's maximum wait time.</summary>
    public async ValueTask<List<ShareFetchOutcome>> FetchAsync(RequestContext context, ShareFetchParameters fetch, IReadOnlyList<SharedPartition> requested)
    {
        var outcomes = new List<ShareFetchOutcome>();
        var partitions = Find(context, fetch.GroupId, requested, outcomes);
        if (partitions.Count == 0 || fetch.Acquisition.MaxRecords <= 0 || fetch.MaxBytes <= 0)
            return outcomes;

        var startedAt = time.GetTimestamp();
        var maxWait = TimeSpan.FromMilliseconds(fetch.MaxWaitMs);
        // With a backlog, the fetch needs no timer and watches no partition.
        if (maxWait > TimeSpan.Zero && await AcquireAsync(context, fetch, partitions, outcomes, takesAnything: false) == Pass.Complete)
            return outcomes;
        while (maxWait - time.GetElapsedTime(startedAt) is var left && left > TimeSpan.Zero)
        {
            using var wait = new ShareWait(partitions.ConvertAll(one => one.Share), left, time, context.Cancellation);
            // Records may have arrived before the wait began.
            var pass = await AcquireAsync(context, fetch, partitions, outcomes, takesAnything: false);
            if (pass == Pass.Complete)
                return outcomes;
            context.ReleaseFrame();
            if (pass == Pass.Idle)
                await wait.Completion;
            else
                await YieldAsync(context);
        }

        for (var passes = 0; passes < MaxLatePasses; passes++)
        {
            if (await AcquireAsync(context, fetch, partitions, outcomes, takesAnything: true) != Pass.Skipped)
                break;
            await YieldAsync(context);
        }

        return outcomes;
    }

    // A long aborted transaction must not occupy a request thread.
    private static async Task YieldAsync(RequestContext context)
    {
        await Task.Yield();
        context.Cancellation.ThrowIfCancellationRequested();
    }

    private List<Target> Find(RequestContext context, string groupId, IReadOnlyList<SharedPartition> requested, List<ShareFetchOutcome> outcomes)
    {
        var partitions = new List<Target>(requested.Count);
        foreach (var one in requested)
        {
            var error = manager.TryGet(groupId, one, topic => context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic), out var share);
            if (error == ErrorCode.None)
                partitions.Add(new(one, share!, manager.InitializeAsync(share!)));
            else
                outcomes.Add(new ShareFetchOutcome(one, new KafkaException(error, ErrorCodes.Message(error)), default, []));
        }

        return partitions;
    }

    private static void RemoveFailed(List<Target> partitions, List<ShareFetchOutcome> outcomes)
    {
        for (var i = partitions.Count - 1; i >= 0; i--)
        {
            if (!partitions[i].Ready.IsCompletedSuccessfully || partitions[i].Ready.Result is not { } error)
                continue;
            outcomes.Add(new ShareFetchOutcome(partitions[i].Requested, error, default, []));
            partitions.RemoveAt(i);
        }
    }

    /// <summary>One pass over the partitions, which ends as soon as the fetch has reached one of its limits.</summary>
    private async ValueTask<Pass> AcquireAsync(
        RequestContext context,
        ShareFetchParameters fetch,
        List<Target> partitions,
        List<ShareFetchOutcome> outcomes,
        bool takesAnything
    )
    {
        RemoveFailed(partitions, outcomes);
        var reads = new Queue<PendingRead>();
        var isolation = manager.Settings.IsolationOf(fetch.GroupId);
        var (recordsLeft, bytes, outcomesBefore, hasAdvanced) = (fetch.Acquisition.MaxRecords, 0L, outcomes.Count, false);
        try
        {
            for (var i = 0; i < partitions.Count && recordsLeft > 0 && bytes < fetch.MaxBytes; i++)
            {
                var (requested, share, _) = partitions[i];
                if (!share.TryBeginFetch(out var fetchOffset, out var newRecords))
                    continue;
                ShareRead? data = null;
                try
                {
                    // Released records can be anywhere in the window. Whole reads are also needed to tell when a larger minimum size is reached.
                    var records = newRecords is { } capacity && fetch.MinBytes <= 1 ? Math.Min(capacity, recordsLeft) : int.MaxValue;
                    var size = new ShareReadSize(records, share.BytesPerRecord, (int)(fetch.MaxBytes - bytes));
                    (fetchOffset, data) = await ReadAsync(share, fetchOffset, size, isolation, context.Cancellation);
                }
                catch (KafkaException e)
                {
                    outcomes.Add(new ShareFetchOutcome(requested, e, default, []));
                }
                finally
                {
                    reads.Enqueue(new(requested, share, fetchOffset, data));
                }

                bytes += data?.Records.Length ?? 0;
                takesAnything |= newRecords is null || bytes >= fetch.MinBytes;
                while (takesAnything && reads.TryDequeue(out var read))
                {
                    var taken = Take(context, fetch.MemberId, fetch.Acquisition with { MaxRecords = recordsLeft }, read, outcomes);
                    (recordsLeft, bytes, hasAdvanced) = (recordsLeft - taken.Records, bytes - taken.UnusedBytes, hasAdvanced || taken.HasAdvanced);
                }
            }

            return outcomes.Count > outcomesBefore || partitions.Count == 0 ? Pass.Complete
                : hasAdvanced ? Pass.Skipped
                : Pass.Idle;
        }
        finally
        {
            foreach (var (_, share, _, data) in reads)
            {
                data?.Dispose();
                share.EndFetch();
            }
        }
    }

    /// <summary>Acquires records from a read, and ends the partition's fetch.</summary>
    private static (int Records, int UnusedBytes, bool HasAdvanced) Take(
        RequestContext context,
        string memberId,
        ShareAcquisition acquisition,
        PendingRead read,
        List<ShareFetchOutcome> outcomes
    )
    {
        var (requested, share, fetchOffset, data) = read;
        try
        {
            if (data is not { Records.Length: > 0 and var readBytes })
                return default;
            var (acquired, hasAdvanced) = share.Acquire(memberId, acquisition, fetchOffset, data);
            if (acquired.Count == 0)
                return (0, readBytes, hasAdvanced);
            var records = ShareFetchRecords.Slice(data.Records, acquired[0].First, acquired[^1].Last);
            outcomes.Add(new ShareFetchOutcome(requested, null, records, acquired));
            share.Partition.TopicTraffic.CountOut(records.Length);
            context.Evidence?.Traffic.CountConsumed(context, share.Partition.TopicId, records.Length);
            // The response now owns the records.
            context.DisposeWhenSent(data);
            data = null;
            return ((int)Math.Min(acquisition.MaxRecords, acquired.Sum(static range => range.Count)), readBytes - records.Length, true);
        }
        finally
        {
            data?.Dispose();
            share.EndFetch();
        }
    }

    /// <summary>Reads one partition. If the fetch offset has been deleted, reads from the log start offset instead.</summary>
    private async ValueTask<(long FetchOffset, ShareRead? Data)> ReadAsync(
        SharePartition share,
        long fetchOffset,
        ShareReadSize size,
        FetchIsolation isolation,
        CancellationToken cancellation
    )
    {
        ShareRead? data;
        try
        {
            data = await ReadEitherTierAsync(share, fetchOffset, size, isolation, cancellation);
        }
        catch (KafkaException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            var next = share.MoveStart(share.Partition.Log.LogStartOffset);
            (fetchOffset, data) = next > fetchOffset ? (next, await ReadEitherTierAsync(share, next, size, isolation, cancellation)) : (fetchOffset, null);
        }

        // A waiting fetch can outlive the leadership. The log may then hold records that the new leader has already delivered.
        if (share.Partition.IsLeader && share.Partition.LeaderEpoch == share.LeaderEpoch)
            return (fetchOffset, data);
        data?.Dispose();
        throw new KafkaException(ErrorCode.NotLeaderOrFollower, ErrorCodes.Message(ErrorCode.NotLeaderOrFollower));
    }

    /// <returns>Null if the records are being read from remote storage. The share partition's fetches are woken afterwards.</returns>
    private async ValueTask<ShareRead?> ReadEitherTierAsync(
        SharePartition share,
        long offset,
        ShareReadSize size,
        FetchIsolation isolation,
        CancellationToken cancellation
    )
    {
        var log = share.Partition.Log;
        while (manager.RemoteReads is null || !log.IsRemote(offset, FetchReader.ReadableEndOffset(log, isolation)))
        {
            try
            {
                return await ShareRead.OfAsync(log, offset, size, isolation, cancellation);
            }
            catch (KafkaException e) when (e.ErrorCode == ErrorCode.OffsetMovedToTieredStorage)
            {
                // The segment has just left the local log.
            }
        }

        var (data, pending) = manager.RemoteReads.Poll(share.Partition, log, offset, ShareRead.SizesOf(log, size).Expected, isolation, minOneMessage: true);
        if (pending is not null)
            _ = share.WakeAfterAsync(pending);
        return data is null ? null : ShareRead.Of(data);
    }

    /// <summary>A requested partition, and the result of its initialization.</summary>
    private readonly record struct Target(SharedPartition Requested, SharePartition Share, Task<KafkaException?> Ready);

    /// <summary>A partition that was read, and waits for the fetch to reach its minimum size.</summary>
    private readonly record struct PendingRead(SharedPartition Requested, SharePartition Share, long FetchOffset, ShareRead? Data);
}
