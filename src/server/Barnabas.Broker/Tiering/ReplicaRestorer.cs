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
/// local log, and then replicates only the records after that segment. Stateless.
/// </summary>
internal sealed class ReplicaRestorer(TieringContext context, SegmentReader segments, BrokerNetwork brokers)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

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
            var prefix = await FindPrefixAsync(target, leader, logStartOffset, cancellation);
            await context.Workers.RunAsync(() =>
                apply(log =>
                {
                    if (log.LogEndOffset != target.Offset || log.Config.Tiering is null)
                        return;
                    log.RestartAfter(prefix);
                    TieringLogMessages.ReplicaRestored(context.Logger, partition.TopicPartition, prefix.EndOffset);
                })
            );
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            context.Traffic.Add(partition.TopicId, RemoteCounter.BuildAuxStateErrors);
            throw error as KafkaException ?? new KafkaException(ErrorCode.OffsetMovedToTieredStorage, error.Message, error);
        }
    }

    private async Task<RemotePrefix> FindPrefixAsync(ReplicaFetchTarget target, int leader, long logStartOffset, CancellationToken cancellation)
    {
        var partition = target.Partition;
        if (partition.Log.Config.Tiering is null || context.Segments.Find(partition.Id) is not { } remote)
            throw new IOException("The topic's configuration or its remote log metadata has not arrived yet");
        var request = ListOffsetsRequests.Create(context.LocalId, [(partition.Id, target.LeaderEpoch)], UnifiedLog.EarliestLocalTimestamp);
        var listed = (await brokers.SendAsync(leader, request, RequestTimeout, cancellation)).Topics[0].Partitions[0];
        var localStart = listed.ErrorCode == ErrorCode.None ? listed.Offset : throw new KafkaException(listed.ErrorCode);
        var candidates = remote.Readable(from: Math.Max(localStart - 1, Math.Max(target.Offset, logStartOffset)));
        var prefersLast = context.Config.Current.GetBoolean("follower.fetch.last.tiered.offset.enable");
        Exception failure = new IOException($"No remote segment reaches the leader's local log, which starts at offset {localStart}");
        foreach (var segment in candidates.OrderBy(segment => prefersLast ? -segment.NextOffset : segment.NextOffset))
        {
            try
            {
                if (!await IsInLeaderLogAsync(target, leader, segment, cancellation))
                    continue;
                return await segments.ReadPrefixAsync(segment, logStartOffset);
            }
            catch (Exception error) when (error is MissingObjectException or InvalidDataException)
            {
                segments.Discard(segment);
                failure = error;
            }
        }
        throw failure;
    }

    // If the leader has the segment's last record in the same epoch, it has all earlier ones too.
    private async Task<bool> IsInLeaderLogAsync(ReplicaFetchTarget target, int leader, RemoteSegment segment, CancellationToken cancellation)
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
                            LeaderEpoch = segment.LastEpoch,
                        },
                    ],
                },
            ],
        };
        var end = (await brokers.SendAsync(leader, request, RequestTimeout, cancellation)).Topics[0].Partitions[0];
        return end.ErrorCode == ErrorCode.None
            ? end.LeaderEpoch == segment.LastEpoch && end.EndOffset >= segment.NextOffset
            : throw new KafkaException(end.ErrorCode);
    }
}
