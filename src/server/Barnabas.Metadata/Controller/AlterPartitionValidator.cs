using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>Validates one partition of an AlterPartition request, in which a leader changes its ISR.</summary>
internal static class AlterPartitionValidator
{
    public static ErrorCode Check(
        ClusterImage cluster,
        int brokerId,
        PartitionRegistration? partition,
        AlterPartitionRequest.PartitionData data,
        List<AlterPartitionRequest.BrokerState> newIsr
    )
    {
        if (partition is null)
            return ErrorCode.UnknownTopicOrPartition;
        // A higher epoch means that a newer controller exists.
        if (data.LeaderEpoch > partition.LeaderEpoch || data.PartitionEpoch > partition.PartitionEpoch)
            return ErrorCode.NotController;
        if (data.LeaderEpoch < partition.LeaderEpoch)
            return ErrorCode.FencedLeaderEpoch;
        if (brokerId != partition.Leader)
            return ErrorCode.InvalidRequest;
        if (data.PartitionEpoch < partition.PartitionEpoch)
            return ErrorCode.InvalidUpdateVersion;
        var ids = newIsr.ConvertAll(b => b.BrokerId);
        if (ids.Count == 0 || ids.Distinct().Count() != ids.Count || ids.Exists(id => !partition.Replicas.Contains(id)))
            return ErrorCode.InvalidRequest;
        if (!ids.Contains(partition.Leader))
            return ErrorCode.InvalidRequest;
        if (data.LeaderRecoveryState is not (0 or 1))
            return ErrorCode.InvalidRequest;
        var recovery = (LeaderRecoveryState)data.LeaderRecoveryState;
        if (recovery == LeaderRecoveryState.Recovering && ids.Count > 1)
            return ErrorCode.InvalidRequest;
        if (recovery == LeaderRecoveryState.Recovering && partition.LeaderRecoveryState == LeaderRecoveryState.Recovered)
        {
            return ErrorCode.InvalidRequest;
        }
        foreach (var replica in newIsr)
        {
            var broker = cluster.Broker(replica.BrokerId);
            if (broker is null || broker.Fenced || broker.InControlledShutdown)
                return ErrorCode.IneligibleReplica;
            if (replica.BrokerEpoch != -1 && replica.BrokerEpoch != broker.Epoch)
                return ErrorCode.IneligibleReplica;
        }
        return ErrorCode.None;
    }
}
