using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Decides whether a node is ready, so that a rolling restart may continue. Each method returns the reason why the node is not ready, or null if it is ready.
/// </summary>
internal static class Readiness
{
    private const int MaxListedPartitions = 5;

    /// <param name="sinceContact">The time since the last response from the quorum's leader; null if there was none.</param>
    /// <param name="timeout">How long contact may be missing. It must outlast an election, or every failover would make all nodes unready.</param>
    public static string? OfQuorum(TimeSpan? sinceContact, TimeSpan timeout) =>
        sinceContact switch
        {
            null => "no contact with the controller quorum yet",
            { } elapsed when elapsed > timeout => $"no contact with the controller quorum for {(long)elapsed.TotalSeconds} s",
            _ => null,
        };

    /// <summary>
    /// A broker is ready if it is unfenced and in the ISR of its partitions. Replicas that cannot be expected to catch up soon do not count: those
    /// without a leader, those that a reassignment is adding, and those that are offline. A replica that a reassignment is removing does count:
    /// the partition needs it for <c>min.insync.replicas</c> until its replacement has caught up.
    /// </summary>
    public static string? OfBroker(MetadataImage image, int brokerId, IEnumerable<TopicPartition> onlineReplicas)
    {
        if (image.Cluster.AliveBroker(brokerId) is not { } broker)
            return "the controller has fenced this broker";
        if (broker.InControlledShutdown)
            return "shutting down";
        List<string> lagging =
        [
            .. from replica in onlineReplicas
            where image.Topics.FindPartition(replica.Topic, replica.Partition) is { } partition && IsCatchingUp(partition, brokerId)
            select $"{replica.Topic}-{replica.Partition}",
        ];
        return lagging.Count == 0 ? null : $"replicas not in the ISR: {Summarize(lagging)}";
    }

    /// <summary>Lists the first few partitions, and counts the others.</summary>
    public static string Summarize(List<string> partitions)
    {
        var listed = string.Join(", ", partitions.Order(StringComparer.Ordinal).Take(MaxListedPartitions));
        return partitions.Count > MaxListedPartitions ? $"{listed} and {partitions.Count - MaxListedPartitions} more" : listed;
    }

    private static bool IsCatchingUp(PartitionRegistration partition, int brokerId) =>
        partition.HasLeader && partition.Replicas.Contains(brokerId) && !partition.Isr.Contains(brokerId) && !partition.AddingReplicas.Contains(brokerId);
}
