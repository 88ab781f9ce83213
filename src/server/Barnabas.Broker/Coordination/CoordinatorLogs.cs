using Barnabas.Broker.Replication;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Broker.Coordination;

/// <summary>Opens this broker's replicas for a coordinator.</summary>
/// <param name="replicas">The replicas.</param>
/// <param name="minInSyncReplicas">The minimum ISR size for the coordinator's writes, or 0 if the leader is sufficient, as for groups.</param>
internal sealed class CoordinatorLogs(ReplicaManager replicas, Func<int> minInSyncReplicas) : ICoordinatorLogs
{
    public ICoordinatorPartition Open(TopicPartition topicPartition, Action<long> onHighWatermark) =>
        new CoordinatorPartition(replicas.GetLeader(topicPartition), minInSyncReplicas, onHighWatermark, replicas.SuspendCorrupt);
}
