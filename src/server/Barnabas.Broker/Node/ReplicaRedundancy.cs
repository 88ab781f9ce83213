using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage.Loading;

namespace Barnabas.Broker.Node;

/// <summary>Tells log recovery whether a corrupt replica can be fetched again.</summary>
internal static class ReplicaRedundancy
{
    /// <summary>
    /// Returns this broker's replica assignment for a partition, or null if the broker is not a replica. The image must already contain the broker's new
    /// registration.
    /// </summary>
    public static ReplicaAssignment? AssignmentOf(MetadataImage image, TopicPartition partition, int localId) =>
        image.Topics.Find(partition.Topic) is { } topic && topic.Partition(partition.Partition) is { } registration && registration.Replicas.Contains(localId)
            ? new ReplicaAssignment(topic.Id, Of(registration, localId), registration.Directory(localId))
            : null;

    private static Redundancy Of(PartitionRegistration registration, int localId)
    {
        if (registration.Replicas.Length == 1)
            return Redundancy.None;
        // An eligible leader replica can win a clean election at any time, so it must keep its records.
        if (registration.Elr.Contains(localId))
            return Redundancy.Followers;
        // Registration removes a restarted broker from the ISR unless it is the last member.
        int[] electable = registration.Isr.Length > 0 ? registration.Isr : registration.Elr;
        return electable.Length > 0 && !electable.Contains(localId) ? Redundancy.InSyncReplica : Redundancy.Followers;
    }
}
