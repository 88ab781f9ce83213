using Barnabas.Client.Networking;

namespace Barnabas.Client.Producer;

/// <summary>The send state of one broker. Accessed only by the sender loop, except for the connection, which a background task sets.</summary>
internal sealed class NodeSender(int nodeId)
{
    private volatile NodeConnection? _connection;
    private volatile bool _isConnecting;

    public int NodeId { get; } = nodeId;

    /// <summary>The number of requests awaiting a response.</summary>
    public int InFlightCount { get; set; }

    /// <summary>The connection of the last request, and a task that ends when its outcome is known.</summary>
    public (NodeConnection? Connection, Task Outcome) Last { get; set; } = (null, Task.CompletedTask);

    /// <summary>The time until which the broker throttles this client (KIP-219).</summary>
    public long MutedUntilMs { get; set; }

    /// <summary>The partitions that are ready to send in the current loop iteration.</summary>
    public List<PartitionQueue> Ready { get; } = [];

    public bool IsConnecting => _isConnecting;

    /// <summary>The connection, while it is open.</summary>
    public NodeConnection? OpenConnection => _connection is { IsOpen: true } connection ? connection : null;

    /// <summary>Returns the open connection to this address, or null.</summary>
    public NodeConnection? ConnectionTo(Node address) =>
        _connection is { IsOpen: true } connection && connection.Node.Host == address.Host && connection.Node.Port == address.Port ? connection : null;

    public void BeginConnecting() => _isConnecting = true;

    public void EndConnecting(NodeConnection? connection)
    {
        _connection = connection;
        _isConnecting = false;
    }
}
