using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Asks the leader whether it needs replicas on a full disk for a transaction marker, and starts their <see cref="ReserveLease"/>. Runs in the loop of one
/// <see cref="ReplicaFetcher"/>.
/// </summary>
internal sealed class ReserveLeasePoller(int leaderId, int fetcherId, ReplicaFetcherContext context)
{
    private const long DefaultRecordBytes = 1024;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _polledAt = context.Time.GetTimestamp();

    /// <summary>Does nothing if the last poll was recent.</summary>
    /// <exception cref="KafkaException">The leader did not respond.</exception>
    public async ValueTask PollAsync(List<ReplicaFetchTarget> targets, TimeSpan timeout, CancellationToken cancellation)
    {
        if (context.Time.GetElapsedTime(_polledAt) < Interval)
            return;
        _polledAt = context.Time.GetTimestamp();
        // An ISR member polls so that the leader rejects writes until the member has left.
        var polled = targets.FindAll(target =>
            !target.Partition.Log.LogDirectory.IsExhausted && (target.Partition.IsUnderMinIsr || target.Partition.Registration.Isr.Contains(context.LocalId))
        );
        if (polled.Count == 0)
            return;
        var request = ListOffsetsRequests.Create(
            context.LocalId,
            polled.Select(target => (target.Partition.Id, target.LeaderEpoch)),
            ReserveLease.PollTimestamp
        );
        var response = await context.Network.SendAsFetcherAsync(leaderId, fetcherId, request, timeout, cancellation);
        var byPartition = polled.ToDictionary(target => target.Partition.TopicPartition, target => target.Partition);
        foreach (var topic in response.Topics)
        {
            foreach (var found in topic.Partitions)
            {
                if (
                    found is { ErrorCode: ErrorCode.None, Timestamp: ReserveLease.PollTimestamp }
                    && byPartition.TryGetValue(new(topic.Name, found.PartitionIndex), out var partition)
                    && partition.Log.LogDirectory.CanSpare(EstimateBacklog(partition.Log, found.Offset))
                )
                    partition.ReserveLease.Renew();
            }
        }
    }

    /// <summary>Estimates the bytes that the log lacks, from the average size of its records.</summary>
    private static double EstimateBacklog(UnifiedLog log, long leaderEndOffset)
    {
        var records = log.LogEndOffset - log.FirstSegmentBaseOffset;
        return (leaderEndOffset - log.LogEndOffset) * (records > 0 ? (double)log.SizeInBytes / records : DefaultRecordBytes);
    }
}
