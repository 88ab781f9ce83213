using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>The broker's side of <see cref="Metadata.Controller.LeaderNomination"/>. Runs in the loop of <see cref="ReplicaLogComparison"/>.</summary>
internal sealed class LeaderNominator(
    int localId,
    LogManager logs,
    ReplicaLogEnds logEnds,
    ControllerChannel controller,
    MetadataCache metadata,
    TimeSpan replicaTimeout,
    TimeProvider time,
    ILogger logger
)
{
    private const int FailuresBeforeWarning = 5;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    // When the wait for each partition's replicas began.
    private Dictionary<(TopicIdPartition Id, int LeaderEpoch), long> _waitingSince = [];
    private int _nominationFailures;
    private long _warnedAt = time.GetTimestamp();

    /// <summary>
    /// Whether another replica has records that the last known leader has lost. Extra records at the log end that were never committed do not count.
    /// </summary>
    /// <param name="other">The last leader epoch and the end offset of the other replica's log.</param>
    /// <param name="local">The same for the last known leader.</param>
    /// <param name="currentEpoch">The partition's leader epoch, which began when the partition lost its leader.</param>
    public static bool IsAheadOfLastLeader(OffsetAndEpoch other, OffsetAndEpoch local, int currentEpoch)
    {
        // Apache Kafka reports the current epoch instead of the log's, so its log may have diverged.
        if (other.Epoch >= currentEpoch)
            return local.Offset == 0 && other.Offset > 0;
        return other.Offset > local.Offset ? other.Epoch >= local.Epoch : other.Epoch > local.Epoch && other.Epoch == currentEpoch - 1;
    }

    /// <summary>
    /// Returns the end offset and last leader epoch of the local log. The last epoch may be one in which this broker was the leader but appended no records.
    /// Such an epoch matters because the broker may have committed older records during it.
    /// </summary>
    private static OffsetAndEpoch EndOf(UnifiedLog log)
    {
        var (offset, epoch) = (log.LogEndOffset, log.LatestEpoch ?? -1);
        return new(offset, log.CheckpointedEpoch is { } last && last.StartOffset == offset ? Math.Max(epoch, last.Epoch) : epoch);
    }

    public async Task NominateAsync(
        List<(TopicIdPartition Id, PartitionRegistration Registration)> partitions,
        long brokerEpoch,
        CancellationToken cancellation
    )
    {
        var (cluster, now) = (metadata.Image.Cluster, time.GetTimestamp());
        partitions.RemoveAll(partition => partition.Registration.UnverifiedLeader != localId || !IsElectable(cluster, partition.Registration, localId));
        _waitingSince = partitions
            .Select(partition => (partition.Id, partition.Registration.LeaderEpoch))
            .ToDictionary(key => key, key => _waitingSince.GetValueOrDefault(key, now));
        var ends = await logEnds.ReadAsync(partitions, cluster, cancellation);
        var awaited = partitions.ToLookup(partition => AwaitedReplicas(partition.Id, partition.Registration, cluster, ends).Any());
        WarnOfWait([.. awaited[true]], cluster, ends);
        var request = new AlterPartitionRequest { BrokerId = localId, BrokerEpoch = brokerEpoch };
        foreach (var topic in awaited[false].GroupBy(partition => partition.Id.TopicId))
        {
            var nominations = new AlterPartitionRequest.TopicData { TopicId = topic.Key };
            foreach (var (id, registration) in topic)
            {
                if (ChooseNominee(id, registration, cluster, ends) is not { } nominee)
                    continue;
                nominations.Partitions.Add(
                    new()
                    {
                        PartitionIndex = id.Partition,
                        LeaderEpoch = registration.LeaderEpoch,
                        PartitionEpoch = registration.PartitionEpoch,
                        // The broker epoch invalidates the nomination if the nominee has restarted since the comparison.
                        NewIsrWithEpochs = [new() { BrokerId = nominee, BrokerEpoch = cluster.Broker(nominee)!.Epoch }],
                    }
                );
            }
            if (nominations.Partitions.Count > 0)
                request.Topics.Add(nominations);
        }
        if (request.Topics.Count > 0)
            await SendAsync(request, cancellation);
    }

    private static bool IsElectable(ClusterImage cluster, PartitionRegistration registration, int brokerId) =>
        cluster.AliveBroker(brokerId) is { InControlledShutdown: false } broker && broker.HasOnlineDirectory(registration.Directory(brokerId));

    /// <summary>Returns the brokers whose logs may still become available for the comparison, or none after the timeout.</summary>
    private IEnumerable<int> AwaitedReplicas(
        TopicIdPartition id,
        PartitionRegistration registration,
        ClusterImage cluster,
        Dictionary<(int, TopicPartition), OffsetAndEpoch> ends
    ) =>
        time.GetElapsedTime(_waitingSince[(id, registration.LeaderEpoch)]) >= replicaTimeout
            ? []
            : registration.Replicas.Where(broker =>
                broker != localId
                && cluster.Broker(broker) is not null
                // A running broker that reports its replica as lost has nothing to contribute.
                && (
                    cluster.AliveBroker(broker) is not { InControlledShutdown: false }
                    || (IsElectable(cluster, registration, broker) && !ends.ContainsKey((broker, new TopicPartition(id.Topic, id.Partition))))
                )
            );

    private void WarnOfWait(
        List<(TopicIdPartition Id, PartitionRegistration Registration)> waiting,
        ClusterImage cluster,
        Dictionary<(int, TopicPartition), OffsetAndEpoch> ends
    )
    {
        if (
            waiting is not [var (first, registration), ..]
            || time.GetElapsedTime(Math.Max(_warnedAt, _waitingSince[(first, registration.LeaderEpoch)])) < WarningInterval
        )
            return;
        _warnedAt = time.GetTimestamp();
        var brokers = string.Join(
            ',',
            waiting.SelectMany(partition => AwaitedReplicas(partition.Id, partition.Registration, cluster, ends)).Distinct().Order()
        );
        ReplicaDirectoriesLogMessages.AwaitingReplicas(
            logger,
            waiting.Count,
            new(first.Topic, first.Partition),
            brokers,
            (long)replicaTimeout.TotalMilliseconds
        );
    }

    /// <returns>Null if the local log is offline.</returns>
    private int? ChooseNominee(
        TopicIdPartition id,
        PartitionRegistration registration,
        ClusterImage cluster,
        Dictionary<(int, TopicPartition), OffsetAndEpoch> ends
    )
    {
        var partition = new TopicPartition(id.Topic, id.Partition);
        if (logs.GetLog(partition) is not { } log)
            return null;
        var others = registration.Replicas.Where(broker => ends.ContainsKey((broker, partition)) && IsElectable(cluster, registration, broker)).ToList();
        var local = EndOf(log);
        others.RemoveAll(broker => !IsAheadOfLastLeader(ends[(broker, partition)], local, registration.LeaderEpoch));
        if (others.Count == 0)
            return localId;
        var best = others[ReplicaLogEnds.FindMostComplete(others.ConvertAll(broker => ends[(broker, partition)]), registration.LeaderEpoch)];
        ReplicaDirectoriesLogMessages.OtherReplicaNominated(logger, partition, local.Offset, best, ends[(best, partition)].Offset);
        return best;
    }

    // The next metadata shows the result. A partition that is still offline is compared again.
    private async Task SendAsync(AlterPartitionRequest request, CancellationToken cancellation)
    {
        string? failure;
        try
        {
            var response = await controller.SendAsync(request, cancellation);
            var error = response
                .Topics.SelectMany(topic => topic.Partitions)
                .Select(partition => partition.ErrorCode)
                .Prepend(response.ErrorCode)
                .FirstOrDefault(code => code is not (ErrorCode.None or ErrorCode.NewLeaderElected), ErrorCode.None);
            failure = error == ErrorCode.None ? null : error.ToString();
        }
        catch (KafkaException e)
        {
            failure = e.Message;
        }
        _nominationFailures = failure is null ? 0 : _nominationFailures + 1;
        if (_nominationFailures == FailuresBeforeWarning)
            ReplicaDirectoriesLogMessages.NominationFailed(logger, failure!);
    }
}
