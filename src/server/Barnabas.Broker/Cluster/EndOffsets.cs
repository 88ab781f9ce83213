using Barnabas.Broker.Cache;
using Barnabas.Broker.Replication;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Cluster;

/// <summary>Looks up the consumer-visible end offsets of partitions from their local or remote leaders.</summary>
internal sealed class EndOffsets(int localId, ReplicaManager replicas, BrokerNetwork brokers, MetadataCache metadata)
{
    private const long Latest = -1;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <returns>The end offset or error for each partition.</returns>
    public async Task<IReadOnlyDictionary<TopicPartition, (ErrorCode Error, long Offset)>> ReadAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null
    )
    {
        var ends = new Dictionary<TopicPartition, (ErrorCode, long)>();
        var lookups = new List<Task<IReadOnlyList<(TopicPartition, ErrorCode, long)>>>();
        foreach (var ofLeader in partitions.GroupBy(partition => metadata.Image.Topics.FindPartition(partition.Topic, partition.Partition)?.Leader ?? -1))
        {
            if (ofLeader.Key >= 0 && ofLeader.Key != localId)
            {
                lookups.Add(ListOffsetsAsync(ofLeader.Key, [.. ofLeader], timeout ?? RequestTimeout));
                continue;
            }
            foreach (var partition in ofLeader)
            {
                var error = replicas.FindLeader(partition.Topic, partition.Partition, -1, out var led);
                ends[partition] = (error, error == ErrorCode.None ? led!.Log.HighWatermark : -1);
            }
        }
        foreach (var (partition, error, offset) in (await Task.WhenAll(lookups)).SelectMany(leaderOffsets => leaderOffsets))
            ends[partition] = (error, offset);
        return ends;
    }

    private async Task<IReadOnlyList<(TopicPartition, ErrorCode, long)>> ListOffsetsAsync(
        int leader,
        IReadOnlyList<TopicPartition> partitions,
        TimeSpan timeout
    )
    {
        var request = new ListOffsetsRequest { ReplicaId = -1 };
        foreach (var topic in partitions.GroupBy(partition => partition.Topic))
            request.Topics.Add(
                new()
                {
                    Name = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(partition => new ListOffsetsRequest.ListOffsetsPartition
                        {
                            PartitionIndex = partition.Partition,
                            CurrentLeaderEpoch = -1,
                            Timestamp = Latest,
                        }),
                    ],
                }
            );
        try
        {
            var response = await brokers.SendAsync(leader, request, timeout, CancellationToken.None);
            return
            [
                .. response.Topics.SelectMany(topic =>
                    topic.Partitions.Select(partition => (new TopicPartition(topic.Name, partition.PartitionIndex), partition.ErrorCode, partition.Offset))
                ),
            ];
        }
        catch (KafkaException e)
        {
            return [.. partitions.Select(partition => (partition, e.ErrorCode, -1L))];
        }
    }
}
