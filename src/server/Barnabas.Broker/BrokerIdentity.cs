namespace Barnabas.Broker;

/// <summary>The node id and cluster id of a node. Immutable.</summary>
/// <param name="NodeId">node.id.</param>
/// <param name="ClusterId">The id in meta.properties.</param>
public sealed record BrokerIdentity(int NodeId, string ClusterId);
