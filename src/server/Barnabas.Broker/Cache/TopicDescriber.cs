using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using static Barnabas.Protocol.Messages.MetadataResponse;

namespace Barnabas.Broker.Cache;

/// <summary>
/// Describes the topics of one Metadata response. Partitions are read from the image while the response is serialized, through one reused object. Not
/// thread-safe.
/// </summary>
internal sealed class TopicDescriber(MetadataImage image, string listenerName, short version)
{
    private const short LastVersionWithUnavailableReplicas = 0;

    private readonly PartitionStates _states = new(image, listenerName);
    private readonly MetadataResponsePartition _partition = new();

    public MetadataResponseTopic Describe(TopicImage topic) =>
        new()
        {
            Name = topic.Name,
            TopicId = topic.Id,
            IsInternal = TopicNames.IsInternal(topic.Name),
            StreamedPartitions = new(topic.PartitionCount, DescribePartitions(topic)),
        };

    private IEnumerable<MetadataResponsePartition> DescribePartitions(TopicImage topic)
    {
        foreach (var (index, partition) in topic.Partitions)
            yield return Describe(index, partition);
    }

    private MetadataResponsePartition Describe(int index, PartitionRegistration partition)
    {
        var described = _partition;
        described.PartitionIndex = index;
        (described.ErrorCode, described.LeaderId) = _states.FindLeader(partition);
        described.LeaderEpoch = partition.LeaderEpoch;
        var offline = described.OfflineReplicas;
        offline.Clear();
        _states.AddOfflineReplicas(partition, offline);
        // Version 0 omits offline replicas and reports REPLICA_NOT_AVAILABLE.
        var omitted = version <= LastVersionWithUnavailableReplicas && offline.Count > 0 ? offline : null;
        if (omitted is not null && described.ErrorCode == ErrorCode.None)
            described.ErrorCode = ErrorCode.ReplicaNotAvailable;
        Fill(described.ReplicaNodes, partition.Replicas, omitted);
        Fill(described.IsrNodes, partition.Isr, omitted);
        return described;
    }

    private static void Fill(List<int> target, int[] brokers, List<int>? omitted)
    {
        target.Clear();
        foreach (var broker in brokers)
        {
            if (omitted is null || !omitted.Contains(broker))
                target.Add(broker);
        }
    }
}
