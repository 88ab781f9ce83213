using System.Runtime.InteropServices;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Cache;

/// <summary>Derives the leaders and offline replicas that one response reports to a client. Looks up each broker only once. Not thread-safe.</summary>
internal sealed class PartitionStates(MetadataImage image, string listenerName)
{
    private readonly Dictionary<int, BrokerRegistration?> _reachable = [];

    /// <summary>Returns NONE and the leader, or else LEADER_NOT_AVAILABLE or LISTENER_NOT_FOUND and -1.</summary>
    public (ErrorCode Error, int LeaderId) FindLeader(PartitionRegistration partition)
    {
        if (partition.HasLeader && FindReachable(partition.Leader) is not null)
            return (ErrorCode.None, partition.Leader);
        var error = partition.HasLeader && image.Cluster.AliveBroker(partition.Leader) is not null ? ErrorCode.ListenerNotFound : ErrorCode.LeaderNotAvailable;
        return (error, PartitionRegistration.NoLeader);
    }

    /// <summary>Adds the replicas that are on fenced brokers, on brokers without the listener, or in a failed directory.</summary>
    public void AddOfflineReplicas(PartitionRegistration partition, List<int> offline)
    {
        for (var i = 0; i < partition.Replicas.Length; i++)
        {
            var directory = partition.Directories[i];
            if (FindReachable(partition.Replicas[i]) is not { } broker || directory == DirectoryId.Lost || !broker.HasOnlineDirectory(directory))
                offline.Add(partition.Replicas[i]);
        }
    }

    private BrokerRegistration? FindReachable(int brokerId)
    {
        ref var broker = ref CollectionsMarshal.GetValueRefOrAddDefault(_reachable, brokerId, out var isKnown);
        if (!isKnown)
            broker = BrokerEndpoints.Find(image, brokerId, listenerName)?.Broker;
        return broker;
    }
}
