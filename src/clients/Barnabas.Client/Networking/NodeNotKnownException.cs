using Barnabas.Protocol;

namespace Barnabas.Client.Networking;

/// <summary>The cluster has no live node with this id. Like the Java client, <see cref="Retrier"/> waits for the node to appear.</summary>
public sealed class NodeNotKnownException(int nodeId) : KafkaException(ErrorCode.BrokerNotAvailable, $"Node {nodeId} is not known to the cluster.")
{
    /// <summary>The id.</summary>
    public int NodeId { get; } = nodeId;
}
