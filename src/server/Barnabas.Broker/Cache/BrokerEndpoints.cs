using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Cache;

/// <summary>Looks up broker endpoints by the name of the listener that received a request.</summary>
internal static class BrokerEndpoints
{
    public static IEnumerable<(BrokerRegistration Broker, NodeEndpoint Endpoint)> Alive(MetadataImage image, string listenerName)
    {
        foreach (var broker in image.Cluster.Brokers.Values)
        {
            if (!broker.Fenced && broker.Endpoint(listenerName) is { } endpoint)
                yield return (broker, endpoint);
        }
    }

    public static (BrokerRegistration Broker, NodeEndpoint Endpoint)? Find(MetadataImage image, int brokerId, string listenerName) =>
        image.Cluster.AliveBroker(brokerId) is { } broker && broker.Endpoint(listenerName) is { } endpoint ? (broker, endpoint) : null;
}
