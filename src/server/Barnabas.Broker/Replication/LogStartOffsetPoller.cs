using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Follows the leader's log start offsets for replicas that do not fetch because their disk is full, so that DeleteRecords frees their space too. Runs in the
/// loop of one <see cref="ReplicaFetcher"/>.
/// </summary>
internal sealed class LogStartOffsetPoller(int leaderId, int fetcherId, ReplicaFetcherContext context)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _polledAt = context.Time.GetTimestamp();

    /// <summary>Does nothing if the last poll was recent. A partition with an error is polled again next time.</summary>
    /// <exception cref="KafkaException">The leader did not respond.</exception>
    public async ValueTask PollAsync(List<ReplicaFetchTarget> targets, TimeSpan timeout, CancellationToken cancellation)
    {
        if (context.Time.GetElapsedTime(_polledAt) < Interval)
            return;
        _polledAt = context.Time.GetTimestamp();
        var request = ListOffsetsRequests.Create(
            context.LocalId,
            targets.Select(target => (target.Partition.Id, target.LeaderEpoch)),
            UnifiedLog.EarliestTimestamp
        );
        var response = await context.Network.SendAsFetcherAsync(leaderId, fetcherId, request, timeout, cancellation);
        var byPartition = targets.ToDictionary(target => target.Partition.TopicPartition);
        foreach (var topic in response.Topics)
        {
            foreach (var found in topic.Partitions)
            {
                if (found.ErrorCode == ErrorCode.None && byPartition.TryGetValue(new(topic.Name, found.PartitionIndex), out var target))
                    Advance(target, found.Offset);
            }
        }
    }

    private static void Advance(ReplicaFetchTarget target, long leaderStartOffset)
    {
        lock (target.Followed.Gate)
        {
            if (!target.Followed.IsRevoked && target.Partition.Log is var log)
                log.MaybeIncrementLogStartOffset(Math.Min(leaderStartOffset, log.HighWatermark), "leader offset increment");
        }
    }
}
