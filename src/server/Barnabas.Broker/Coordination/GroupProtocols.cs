using Barnabas.Broker.Cache;

namespace Barnabas.Broker.Coordination;

/// <summary>
/// The non-classic group protocols that are enabled by both the broker configuration and the cluster's finalized features. Requests for a disabled protocol
/// fail with UNSUPPORTED_VERSION. Thread-safe.
/// </summary>
/// <param name="metadata">Provides the finalized features.</param>
/// <param name="configured">group.coordinator.rebalance.protocols.</param>
internal sealed class GroupProtocols(MetadataCache metadata, IReadOnlyList<string> configured)
{
    private const string GroupVersionFeature = "group.version";
    private const string ShareVersionFeature = "share.version";
    private const string StreamsVersionFeature = "streams.version";

    /// <summary>Whether consumer groups (KIP-848) are enabled.</summary>
    public bool ServesConsumerGroups =>
        configured.Contains("consumer", StringComparer.OrdinalIgnoreCase) && metadata.Image.Features.Level(GroupVersionFeature) >= 1;

    /// <summary>Whether streams groups (KIP-1071) are enabled.</summary>
    public bool ServesStreamsGroups =>
        configured.Contains("streams", StringComparer.OrdinalIgnoreCase) && metadata.Image.Features.Level(StreamsVersionFeature) >= 1;

    /// <summary>Whether share groups (KIP-932) are enabled. As in Kafka, this depends only on the feature level.</summary>
    public bool ServesShareGroups => metadata.Image.Features.Level(ShareVersionFeature) >= 1;
}
