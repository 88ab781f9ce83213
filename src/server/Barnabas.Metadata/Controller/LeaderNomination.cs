using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// An extension of KIP-966 for offline partitions with an empty ISR. A broker that registers <see cref="Feature"/> compares the replicas' logs, so the
/// controller does not elect it at once if it is the last known leader. The broker sends a <see cref="LogReport"/> in an AlterPartition request. Apache
/// Kafka's controllers ignore the feature.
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
