using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Networking;

/// <summary>
/// Holds one connection per node and role, opened on demand and reopened with backoff. Thread-safe. Concurrent callers share a connection attempt, and a
/// caller's cancellation does not abort it.
/// </summary>
internal sealed class ConnectionPool : IAsyncDisposable
{
    private const int IdleChecksPerLimit = 8;
    private const int MinIdleCheckMs = 50;

    private readonly Lock _gate = new();
    private readonly Dictionary<(int NodeId, ConnectionRole Role), PooledNode> _nodes = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly NodeConnector _connector;
    private readonly ClientOptions _options;
    private readonly TimeProvider _time;
    private readonly ITimer? _idleTimer;
    private readonly ITimer? _stallTimer;
    private bool _disposed;

    public ConnectionPool(ClientOptions options, ClientEnvironment environment, ILogger logger)
    {
        _options = options;
        _time = environment.Time;
        _connector = new NodeConnector(options, environment, logger);
        if (environment.StallWarningDelay is { } delay && options is ConsumerOptions or ProducerOptions)
            _stallTimer = _time.CreateTimer(_ => WarnOfSilence(delay, logger), null, delay, delay / 8);
        if (_connector.IdleLimit is not { } limit)
            return;
        // The timer only releases sockets. It can fire late, so the limit is also checked before each use.
        var period = Timeouts.Limit(TimeSpan.FromMilliseconds(Math.Max(MinIdleCheckMs, limit.TotalMilliseconds / IdleChecksPerLimit)));
        _idleTimer = _time.CreateTimer(static state => ((ConnectionPool)state!).CloseIdle(), this, period, period);
    }

    /// <inheritdoc cref="NodeConnector.PersistentLoginFailure"/>
    public Exception? PersistentLoginFailure => _connector.PersistentLoginFailure;

    /// <summary>Gets a ready connection, waiting for the reconnect backoff if necessary.</summary>
    public async Task<NodeConnection> GetAsync(Node node, ConnectionRole role, CancellationToken cancellationToken)
    {
        var pooled = Pooled(node, role);
        var opening = pooled.OpenAsync(node, _connector, _stopping.Token);
        if (opening.IsCompletedSuccessfully)
            return opening.Result;
        return await opening.WaitAsync(cancellationToken);
    }

    /// <summary>Returns the number of in-flight requests to a node, or null if it is not connected.</summary>
    public int? Load(int nodeId, ConnectionRole role)
    {
        lock (_gate)
            return _nodes.TryGetValue((nodeId, role), out var pooled) ? pooled.Load : null;
    }

    /// <summary>Whether a node is in its reconnect backoff.</summary>
    public bool IsBackingOff(int nodeId, ConnectionRole role)
    {
        lock (_gate)
            return _nodes.TryGetValue((nodeId, role), out var pooled) && pooled.IsBackingOff(_time);
    }

    public async ValueTask DisposeAsync()
    {
        PooledNode[] nodes;
        lock (_gate)
        {
            if (_disposed)
                return;
            _disposed = true;
            nodes = [.. _nodes.Values];
        }

        if (_idleTimer is not null)
            await _idleTimer.DisposeAsync();
        if (_stallTimer is not null)
            await _stallTimer.DisposeAsync();
        await _stopping.CancelLaterAsync();
        foreach (var node in nodes)
            await node.CloseAsync();
        _stopping.Dispose();
    }

    private PooledNode Pooled(Node node, ConnectionRole role)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (!_nodes.TryGetValue((node.Id, role), out var pooled))
                _nodes[(node.Id, role)] = pooled = new PooledNode(
                    role,
                    new Backoff(_options.ReconnectBackoff, _options.ReconnectBackoffMax, _connector.Random),
                    _time
                );
            return pooled;
        }
    }

    private void CloseIdle()
    {
        PooledNode[] nodes;
        lock (_gate)
            nodes = [.. _nodes.Values];
        foreach (var node in nodes)
            node.CloseIfExpired();
    }

    // A coordinator's response can take a whole rebalance, so its silence means nothing.
    private void WarnOfSilence(TimeSpan delay, ILogger logger)
    {
        List<PooledNode> nodes;
        lock (_gate)
            nodes = [.. _nodes.Where(entry => entry.Key.Role != ConnectionRole.Coordinator).Select(entry => entry.Value)];
        var limit = delay + ((_options as ConsumerOptions)?.FetchMaxWait ?? TimeSpan.Zero);
        foreach (var node in nodes.Select(pooled => pooled.FindSilentNode(limit)).OfType<Node>())
            ClientLogMessages.NodeSilent(logger, node, limit.TotalSeconds);
    }
}
