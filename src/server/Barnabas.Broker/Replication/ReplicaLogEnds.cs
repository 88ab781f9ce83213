using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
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

    // A broker that does not respond must not delay this broker's report beyond the wait of an automatic unclean election.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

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
        var requests = byBroker.Select(replicas => (BrokerId: replicas.Key, Response: SendAsync(replicas.Key, replicas, cancellation))).ToList();
        foreach (var (brokerId, response) in requests)
            await AddEndsAsync(brokerId, response, ends);
        return ends;
    }

    private async Task<ListOffsetsResponse> SendAsync(
        int brokerId,
        IEnumerable<(TopicIdPartition Id, int LeaderEpoch)> partitions,
        CancellationToken cancellation
    ) =>
        await brokers.SendAsync(brokerId, ListOffsetsRequests.Create(DebuggingReplicaId, partitions, UnifiedLog.LatestTimestamp), RequestTimeout, cancellation);

    private async Task AddEndsAsync(int brokerId, Task<ListOffsetsResponse> response, Dictionary<(int, TopicPartition), OffsetAndEpoch> ends)
    {
        string? failure = null;
        try
        {
            foreach (var topic in (await response).Topics)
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
