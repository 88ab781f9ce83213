using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Cache;

/// <summary>Looks up broker endpoints by the name of the listener that received a request.</summary>
internal static class BrokerEndpoints
{
    /// <summary>
    /// Returns the unfenced brokers, or the local broker if there are none, as while the last broker stops. librdkafka drops each broker that a Metadata
    /// response omits, and may never bootstrap again after an empty list.
    /// </summary>
    public static List<(BrokerRegistration Broker, NodeEndpoint Endpoint)> ForMetadata(MetadataImage image, int localId, string listenerName)
    {
        List<(BrokerRegistration Broker, NodeEndpoint Endpoint)> brokers = [];
        foreach (var broker in image.Cluster.Brokers.Values)
        {
            if (!broker.Fenced && broker.Endpoint(listenerName) is { } endpoint)
                brokers.Add((broker, endpoint));
        }
        if (brokers.Count == 0 && image.Cluster.Broker(localId) is { } local && local.Endpoint(listenerName) is { } localEndpoint)
            brokers.Add((local, localEndpoint));
        return brokers;
    }

    public static (BrokerRegistration Broker, NodeEndpoint Endpoint)? Find(MetadataImage image, int brokerId, string listenerName) =>
        image.Cluster.AliveBroker(brokerId) is { } broker && broker.Endpoint(listenerName) is { } endpoint ? (broker, endpoint) : null;
}
