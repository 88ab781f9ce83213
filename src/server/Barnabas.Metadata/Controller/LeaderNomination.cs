using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// An extension of KIP-966 for offline partitions with an empty ISR. A broker that has registered with <see cref="Feature"/> compares the replicas' logs and
/// names the new leader as the only ISR member of an AlterPartition request. If the last known leader has the feature, the controller does not elect it at
/// once. Controllers without this extension ignore the feature. A last known leader that has not registered the feature is elected as in Apache Kafka.
/// </summary>
internal static class LeaderNomination
{
    /// <summary>
    /// The name of the feature with which a broker advertises support for leader nomination. The feature appears only in broker registrations and is never
    /// finalized.
    /// </summary>
    public const string Feature = "barnabas.leader.nomination";

    public static bool IsSupportedBy(BrokerRegistration? broker) => broker?.SupportedFeatures.ContainsKey(Feature) == true;
}
