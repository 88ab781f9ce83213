using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Replication;

/// <summary>Creates the ListOffsets requests that one replica sends to another.</summary>
internal static class ListOffsetsRequests
{
    /// <summary>Requests the offset at one timestamp for each partition, in the given leader epoch.</summary>
    public static ListOffsetsRequest Create(int replicaId, IEnumerable<(TopicIdPartition Id, int LeaderEpoch)> partitions, long timestamp)
    {
        var request = new ListOffsetsRequest { ReplicaId = replicaId };
        foreach (var topic in partitions.GroupBy(partition => partition.Id.Topic))
        {
            var requested = topic.Select(partition => new ListOffsetsRequest.ListOffsetsPartition
            {
                PartitionIndex = partition.Id.Partition,
                CurrentLeaderEpoch = partition.LeaderEpoch,
                Timestamp = timestamp,
            });
            request.Topics.Add(new() { Name = topic.Key, Partitions = [.. requested] });
        }
        return request;
    }
}
