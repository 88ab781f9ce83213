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
internal sealed class LeaderNominator(int localId, ControllerChannel controller, TimeSpan replicaTimeout, TimeProvider time, ILogger logger)
{
    private const int FailuresBeforeWarning = 5;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    // When the wait for each partition's replicas began.
    private Dictionary<(TopicIdPartition Id, int LeaderEpoch), long> _waitingSince = [];
    private int _nominationFailures;
    private long _warnedAt = time.GetTimestamp();

    /// <summary>Sends the nominees of the given partitions, unless a replica is still awaited. The cluster image predates the log ends.</summary>
    public async Task NominateAsync(List<OfflinePartition> partitions, ClusterImage cluster, long brokerEpoch, CancellationToken cancellation)
    {
        var now = time.GetTimestamp();
        if (!IsActive(cluster, localId))
            return;
        _waitingSince = partitions.Select(KeyOf).ToDictionary(key => key, key => _waitingSince.GetValueOrDefault(key, now));
        var isWaiting = partitions.ToLookup(partition => AwaitedReplicas(partition, cluster).Any());
        WarnOfWait([.. isWaiting[true]], cluster);
        var request = new AlterPartitionRequest { BrokerId = localId, BrokerEpoch = brokerEpoch };
        foreach (var topic in isWaiting[false].GroupBy(partition => partition.Id.TopicId))
        {
            var nominations = new AlterPartitionRequest.TopicData { TopicId = topic.Key };
            foreach (var partition in topic)
            {
                if (partition.Nominee is not { } nominee || !IsElectable(cluster, partition.Registration, nominee))
                    continue;
                if (nominee != localId && partition.Registration.UnverifiedLeader == localId)
                {
                    var ends = partition.Ends;
                    ReplicaDirectoriesLogMessages.OtherReplicaNominated(logger, partition.TopicPartition, ends[localId].Offset, nominee, ends[nominee].Offset);
                }
                nominations.Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition.Id.Partition,
                        LeaderEpoch = partition.Registration.LeaderEpoch,
                        PartitionEpoch = partition.Registration.PartitionEpoch,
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

    private static (TopicIdPartition, int) KeyOf(OfflinePartition partition) => (partition.Id, partition.Registration.LeaderEpoch);

    private static bool IsActive(ClusterImage cluster, int brokerId) => cluster.AliveBroker(brokerId) is { InControlledShutdown: false };

    internal static bool IsElectable(ClusterImage cluster, PartitionRegistration registration, int brokerId) =>
        IsActive(cluster, brokerId) && cluster.Broker(brokerId)!.HasOnlineDirectory(registration.Directory(brokerId));

    /// <summary>Returns the brokers whose logs may still become available for the comparison, or none after the timeout.</summary>
    private IEnumerable<int> AwaitedReplicas(OfflinePartition partition, ClusterImage cluster) =>
        time.GetElapsedTime(_waitingSince[KeyOf(partition)]) >= replicaTimeout
            ? []
            : partition.Registration.Replicas.Where(broker => cluster.Broker(broker) is not null && IsAwaited(partition, cluster, broker));

    internal static bool IsAwaited(OfflinePartition partition, ClusterImage cluster, int broker) =>
        partition.HasLogOfLastLeader
            // A running broker that does not respond and reports its replica as lost has nothing to contribute.
            ? !partition.Ends.ContainsKey(broker) && (!IsActive(cluster, broker) || IsElectable(cluster, partition.Registration, broker))
            // A disk that has failed or is not mounted may have the only flushed copy, and may return.
            : !partition.IsIntact(broker);

    private void WarnOfWait(List<OfflinePartition> waiting, ClusterImage cluster)
    {
        if (waiting is not [var first, ..] || time.GetElapsedTime(Math.Max(_warnedAt, _waitingSince[KeyOf(first)])) < WarningInterval)
            return;
        _warnedAt = time.GetTimestamp();
        var brokers = string.Join(',', waiting.SelectMany(partition => AwaitedReplicas(partition, cluster)).Distinct().Order());
        ReplicaDirectoriesLogMessages.AwaitingReplicas(logger, waiting.Count, first.TopicPartition, brokers, (long)replicaTimeout.TotalMilliseconds);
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
