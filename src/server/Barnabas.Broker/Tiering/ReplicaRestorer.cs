using Barnabas.Broker.Cluster;
using Barnabas.Broker.Replication;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Reading;
using Barnabas.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Handles OFFSET_MOVED_TO_TIERED_STORAGE on a follower. It takes the leader epochs and the producer state from a remote segment that reaches the leader's
/// local log, and then replicates only the records after that segment. After an unclean election, the leader may have only the beginning of that segment.
/// No snapshot describes such an offset, so the follower restores an earlier one and copies the rest from remote storage. Stateless.
/// </summary>
internal sealed class ReplicaRestorer(TieringContext context, SegmentReader segments, BrokerNetwork brokers)
{
    private const int CopyBytes = 4 * 1024 * 1024;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public SegmentReader Segments => segments;

    /// <param name="target">The fetch that failed.</param>
    /// <param name="leader">The leader.</param>
    /// <param name="logStartOffset">The leader's log start offset.</param>
    /// <param name="apply">Changes the follower's log, unless it no longer follows this leader.</param>
    /// <param name="cancellation">Cancelled when the fetcher stops.</param>
    /// <exception cref="KafkaException">The attempt failed and can be repeated.</exception>
    public async Task RestoreAsync(ReplicaFetchTarget target, int leader, long logStartOffset, Action<Action<UnifiedLog>> apply, CancellationToken cancellation)
    {
        var partition = target.Partition;
        context.Traffic.Add(partition.TopicId, RemoteCounter.BuildAuxStateRequests);
        try
        {
            var (prefix, range) = await FindSourceAsync(target, leader, logStartOffset, cancellation);
            if (prefix is null)
                await CopyAsync(range, target.LeaderEpoch, apply);
            else if (await TryApplyAsync(apply, target.Offset, log => log.RestartAfter(prefix)))
                TieringLogMessages.ReplicaRestored(context.Logger, partition.TopicPartition, prefix.EndOffset);
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            context.Traffic.Add(partition.TopicId, RemoteCounter.BuildAuxStateErrors);
            throw error as KafkaException ?? new KafkaException(ErrorCode.OffsetMovedToTieredStorage, error.Message, error);
        }
    }

    private async Task CopyAsync(RemoteRange range, int leaderEpoch, Action<Action<UnifiedLog>> apply)
    {
        for (var isFollowing = true; isFollowing && range.StartOffset < range.EndOffset; )
        {
            using var data = (await segments.ReadAsync(range, CopyBytes, []))?.Data ?? throw new IOException($"{range.Segment} has no further records");
            isFollowing = await TryApplyAsync(apply, range.StartOffset, log =>
            {
                log.AppendAsFollower(data.Records, leaderEpoch);
                log.Flush();
            });
            range = range with { StartOffset = data.NextOffset };
        }
    }

    private Task<bool> TryApplyAsync(Action<Action<UnifiedLog>> apply, long logEndOffset, Action<UnifiedLog> change) =>
        context.Workers.RunAsync(() =>
        {
            var isApplied = false;
            apply(log =>
            {
                isApplied = log.LogEndOffset == logEndOffset && log.Config.Tiering is not null;
                if (isApplied)
                    change(log);
            });
            return isApplied;
        });

    /// <returns>The state to restore or, if that is null, the remote records that continue the follower's log.</returns>
    private async Task<(RemotePrefix? Prefix, RemoteRange Range)> FindSourceAsync(
        ReplicaFetchTarget target,
        int leader,
        long logStartOffset,
        CancellationToken cancellation
    )
    {
        var partition = target.Partition;
        if (partition.Log.Config.Tiering is null || context.Segments.Find(partition.Id) is not { } remote)
            throw new IOException("The topic's configuration or its remote log metadata has not arrived yet");
        var request = ListOffsetsRequests.Create(context.LocalId, [(partition.Id, target.LeaderEpoch)], UnifiedLog.EarliestLocalTimestamp);
        var listed = (await brokers.SendAsync(leader, request, RequestTimeout, cancellation)).Topics[0].Partitions[0];
        var localStart = listed.ErrorCode == ErrorCode.None ? listed.Offset : throw new KafkaException(listed.ErrorCode);
        var prefersLast = context.Config.Current.GetBoolean("follower.fetch.last.tiered.offset.enable");
        Exception failure = new IOException($"No remote segment reaches the leader's local log, which starts at offset {localStart}");
        for (var required = localStart; ; )
        {
            RemoteRange? partial = null;
            var candidates = remote.Readable(from: Math.Max(required - 1, Math.Max(target.Offset, logStartOffset)));
            foreach (var segment in candidates.OrderBy(segment => prefersLast ? -segment.NextOffset : segment.NextOffset))
            {
                try
                {
                    var end = await FindAgreedEndAsync(target, leader, segment, cancellation);
                    if (end == segment.NextOffset)
                        return (await segments.ReadPrefixAsync(segment, logStartOffset), default);
                    if (end >= required && end > target.Offset && segment.StartOffset < (partial?.StartOffset ?? required))
                        partial = new(segment, segment.StartOffset, end);
                }
                catch (Exception error) when (error is MissingObjectException or InvalidDataException)
                {
                    segments.Discard(segment);
                    failure = error;
                }
            }
            var range = partial ?? throw failure;
            if (range.StartOffset <= target.Offset)
                return (null, range with { StartOffset = target.Offset });
            required = range.StartOffset;
        }
    }

    /// <summary>Returns the offset up to which a segment has the leader's records. A record in the same epoch implies all earlier ones.</summary>
    private async Task<long> FindAgreedEndAsync(ReplicaFetchTarget target, int leader, RemoteSegment segment, CancellationToken cancellation)
    {
        var end = segment.NextOffset;
        foreach (var (epoch, startOffset) in Enumerable.Reverse(segment.Epochs))
        {
            if (await FindEpochEndAsync(target, leader, epoch, cancellation) is { } leaderEnd && leaderEnd > startOffset)
                return Math.Min(end, leaderEnd);
            end = startOffset;
        }
        return segment.StartOffset;
    }

    /// <returns>Null if the leader does not have the epoch.</returns>
    private async Task<long?> FindEpochEndAsync(ReplicaFetchTarget target, int leader, int epoch, CancellationToken cancellation)
    {
        var id = target.Partition.Id;
        var request = new OffsetForLeaderEpochRequest
        {
            ReplicaId = context.LocalId,
            Topics =
            [
                new()
                {
                    Topic = id.Topic,
                    Partitions =
                    [
                        new()
                        {
                            Partition = id.Partition,
                            CurrentLeaderEpoch = target.LeaderEpoch,
                            LeaderEpoch = epoch,
                        },
                    ],
                },
            ],
        };
        var end = (await brokers.SendAsync(leader, request, RequestTimeout, cancellation)).Topics[0].Partitions[0];
        if (end.ErrorCode != ErrorCode.None)
            throw new KafkaException(end.ErrorCode);
        return end.LeaderEpoch == epoch ? end.EndOffset : null;
    }
}
