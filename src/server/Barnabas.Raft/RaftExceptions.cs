namespace Barnabas.Raft;

/// <summary>Thrown on an append if the node is not the quorum leader in the given epoch.</summary>
public sealed class NotLeaderException(string message) : Exception(message);

/// <summary>Thrown if the quorum's files or configuration prevent this node from joining. The message describes the remedy.</summary>
public sealed class RaftConfigurationException(string message) : Exception(message);
