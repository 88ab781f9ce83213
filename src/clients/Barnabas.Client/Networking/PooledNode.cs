using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Networking;

/// <summary>The connection and reconnect state for one node and role. Thread-safe.</summary>
internal sealed class PooledNode(ConnectionRole role, Backoff backoff, TimeProvider time)
{
    private const int MaxRetirementSteps = 600;
    private static readonly TimeSpan RetirementStep = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private Task<NodeConnection>? _opening;
    private Node? _node;
    private int _failures;
    private long _retryTimestamp;

    public int? Load => _opening is { IsCompletedSuccessfully: true, Result: { IsOpen: true } connection } ? connection.Requests.InFlightCount : null;

    /// <summary>Returns the node if a request has been waiting for at least this time, and nothing has arrived.</summary>
    public Node? FindSilentNode(TimeSpan limit) =>
        _opening is { IsCompletedSuccessfully: true, Result: { IsOpen: true } connection } && connection.Requests.SilentTime >= limit ? connection.Node : null;

    public bool IsBackingOff(TimeProvider clock) => _failures > 0 && clock.GetTimestamp() < Volatile.Read(ref _retryTimestamp);

    public Task<NodeConnection> OpenAsync(Node node, NodeConnector connector, CancellationToken stopping)
    {
        lock (_gate)
        {
            CloseIfExpired();
            var moved = _node is not null && (_node.Host != node.Host || _node.Port != node.Port);
            if (_opening is { IsCompleted: false } && !moved)
                return _opening;
            if (_opening is { IsCompletedSuccessfully: true, Result: var connection })
            {
                if (connection.IsOpen && !moved && !connection.IsWornOut)
                    return _opening;
                // A share session ends with its connection. Fetch connections carry one request at a time, so none can interrupt the SASL exchange.
                if (connection.IsOpen && !moved && role == ConnectionRole.Fetch && connection.Requests.InFlightCount == 0)
                    return _opening = ReauthenticateAsync(connection, connector, stopping);
                if (connection.IsOpen && !moved)
                    _ = RetireAsync(connection);
                else
                    _ = DropAsync(connection, $"node {node.Id} moved to {node.Host}:{node.Port}");
            }

            if (moved && _opening is { IsCompleted: false } late)
                _ = DropWhenOpenAsync(late);
            if (moved)
                _failures = 0;
            _node = node;
            return _opening = RunAsync(node, connector, stopping);
        }
    }

    public void CloseIfExpired()
    {
        lock (_gate)
        {
            if (_opening is not { IsCompletedSuccessfully: true, Result: { HasExpired: true } connection })
                return;
            _opening = null;
            _ = DropAsync(connection, "idle for connections.max.idle.ms");
        }
    }

    public async ValueTask CloseAsync()
    {
        Task<NodeConnection>? opening;
        lock (_gate)
            (opening, _opening) = (_opening, null);
        if (opening is null)
            return;
        try
        {
            await DropAsync(await opening, "closed by this client");
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The connection never opened, and its callers already received the error.
        }
    }

    private async Task<NodeConnection> RunAsync(Node node, NodeConnector connector, CancellationToken stopping)
    {
        OneThread.LeaveCallersContext();
        var failures = _failures;
        if (failures > 0)
        {
            var wait = time.GetElapsedTime(time.GetTimestamp(), Volatile.Read(ref _retryTimestamp));
            if (wait > TimeSpan.Zero)
                await Task.Delay(wait, time, stopping);
        }

        try
        {
            var connection = await connector.ConnectAsync(node, failures, stopping);
            _failures = 0;
            return connection;
        }
        catch
        {
            _failures = failures + 1;
            Volatile.Write(ref _retryTimestamp, time.GetTimestamp() + (long)(backoff.After(_failures).TotalSeconds * time.TimestampFrequency));
            throw;
        }
    }

    private async Task<NodeConnection> ReauthenticateAsync(NodeConnection connection, NodeConnector connector, CancellationToken stopping)
    {
        OneThread.LeaveCallersContext();
        return await connector.ReauthenticateAsync(connection, stopping) ?? await RunAsync(connection.Node, connector, stopping);
    }

    private static async Task DropWhenOpenAsync(Task<NodeConnection> opening)
    {
        await ((Task)opening).Ended();
        if (opening.IsCompletedSuccessfully)
            await DropAsync(opening.Result, "the node moved");
    }

    /// <summary>Closes a connection after its in-flight requests complete.</summary>
    private async Task RetireAsync(NodeConnection connection)
    {
        for (var wait = 0; wait < MaxRetirementSteps && connection.IsOpen && connection.Requests.InFlightCount > 0; wait++)
            await Task.Delay(RetirementStep, time);
        await DropAsync(connection, "replaced for re-authentication");
    }

    private static async Task DropAsync(NodeConnection connection, string reason)
    {
        connection.Requests.Close(reason);
        await connection.Requests.DisposeAsync();
    }
}
