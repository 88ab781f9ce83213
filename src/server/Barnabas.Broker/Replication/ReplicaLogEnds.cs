using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>Requests the last leader epoch and the end offset of other brokers' replicas. Not thread-safe.</summary>
internal sealed class ReplicaLogEnds(int localId, BrokerNetwork brokers, ILogger logger)
{
    // Lets ListOffsets read from a replica that is not the leader.
    private const int DebuggingReplicaId = -2;
    private const int FailuresBeforeWarning = 5;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<int, int> _failures = [];

    /// <summary>Reads the log ends of the other replicas on unfenced brokers. The result omits those that fail to respond.</summary>
    public async Task<Dictionary<(int BrokerId, TopicPartition Partition), OffsetAndEpoch>> ReadAsync(
        List<(TopicIdPartition Id, PartitionRegistration Registration)> partitions,
        ClusterImage cluster,
        CancellationToken cancellation
    )
    {
        var ends = new Dictionary<(int BrokerId, TopicPartition Partition), OffsetAndEpoch>();
        var byBroker = partitions
            .SelectMany(partition => partition.Registration.Replicas, (partition, broker) => (Partition: partition, Broker: broker))
            .Where(replica => replica.Broker != localId && cluster.AliveBroker(replica.Broker) is not null)
            .GroupBy(replica => replica.Broker, replica => (replica.Partition.Id, replica.Partition.Registration.LeaderEpoch));
        foreach (var replicas in byBroker)
            await ReadAsync(replicas.Key, replicas, ends, cancellation);
        return ends;
    }

    private async Task ReadAsync(
        int brokerId,
        IEnumerable<(TopicIdPartition Id, int LeaderEpoch)> partitions,
        Dictionary<(int, TopicPartition), OffsetAndEpoch> ends,
        CancellationToken cancellation
    )
    {
        var request = ListOffsetsRequests.Create(DebuggingReplicaId, partitions, UnifiedLog.LatestTimestamp);
        string? failure = null;
        try
        {
            foreach (var topic in (await brokers.SendAsync(brokerId, request, RequestTimeout, cancellation)).Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    var topicPartition = new TopicPartition(topic.Name, partition.PartitionIndex);
                    if (partition.ErrorCode == ErrorCode.None)
                        ends[(brokerId, topicPartition)] = new OffsetAndEpoch(partition.Offset, partition.LeaderEpoch);
                    else
                        failure = $"{partition.ErrorCode} for {topicPartition}";
                }
            }
        }
        catch (KafkaException e)
        {
            failure = e.Message;
        }
        _failures[brokerId] = failure is null ? 0 : _failures.GetValueOrDefault(brokerId) + 1;
        if (_failures[brokerId] == FailuresBeforeWarning)
            ReplicaDirectoriesLogMessages.ComparisonFailed(logger, brokerId, failure!);
    }
}
