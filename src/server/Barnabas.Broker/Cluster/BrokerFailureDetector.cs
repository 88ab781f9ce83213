using System.Collections.Concurrent;
using Barnabas.Broker.Cache;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Transport;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Cluster;

/// <summary>
/// Detects that a broker's process has ended: its heartbeat connection is closed, and its listeners refuse a connection and still accept none a moment later.
/// The controller then fences it without waiting for the session timeout. A refused connection counts only if the address is known to be reachable from this
/// node. Some advertised addresses, such as a published container port, can refuse this node even while the broker is running. A hung or unreachable broker is
/// not detected. Thread-safe.
/// </summary>
internal sealed class BrokerFailureDetector : IMetadataPublisher
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxVerificationPause = TimeSpan.FromSeconds(5);

    private readonly QuorumController _controller;
    private readonly MetadataCache _metadata;
    private readonly int _localId;
    private readonly string? _interBrokerListener;
    private readonly ITransport _transport;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<int, long> _connections = new();
    private readonly ConcurrentDictionary<int, bool> _lost = new();
    private readonly ConcurrentDictionary<int, VerifiedListeners> _verified = new();

    public BrokerFailureDetector(BrokerConfig config, QuorumController controller, MetadataCache metadata, ITransport transport, TimeProvider time)
    {
        _localId = config.NodeId;
        // A combined node replicates through this listener. A dedicated controller's configuration need not name the right one.
        _interBrokerListener = config.IsBroker ? config.InterBrokerListenerName : null;
        _controller = controller;
        _metadata = metadata;
        _transport = transport;
        _time = time;
        // The previous active controller may have crashed together with its broker, and no heartbeats have reached this controller yet.
        controller.Activated += () =>
        {
            foreach (var broker in metadata.Image.Cluster.Brokers.Values)
            {
                if (!broker.Fenced && broker.Id != config.NodeId)
                    _ = ProbeAsync(broker);
            }
        };
    }

    private enum ProbeResult
    {
        Accepted,
        Refused,
        Unreachable,
    }

    /// <summary>
    /// Checks which listeners of each unfenced broker accept connections from this node. Standby controllers also run this check, to be ready for a failover.
    /// </summary>
    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        if (delta.Cluster is not { } cluster)
            return;
        foreach (var (id, broker) in cluster.ChangedBrokers)
        {
            if (broker is not { Fenced: false })
            {
                _verified.TryRemove(id, out _);
            }
            else if (id != _localId && InterBrokerEndpoint(broker) is null && _verified.GetValueOrDefault(id)?.BrokerEpoch != broker.Epoch)
            {
                var verified = _verified[id] = new VerifiedListeners(broker.Epoch, []);
                foreach (var listener in broker.Listeners)
                    _ = VerifyAsync(id, listener, verified);
            }
        }
    }

    /// <summary>Records the connection on which a broker sent a heartbeat.</summary>
    public void OnHeartbeat(int brokerId, ServerConnection connection)
    {
        if (_connections.TryGetValue(brokerId, out var known) && known == connection.Id)
            return;
        _connections[brokerId] = connection.Id;
        _lost.TryRemove(brokerId, out _);
        var id = connection.Id;
        connection.Closed.UnsafeRegister(_ => Lost(brokerId, id), null);
    }

    /// <summary>Handles a broker registration. If the previous incarnation's connection has closed, its session is expired immediately.</summary>
    public void OnRegistration(int brokerId)
    {
        if (_lost.TryRemove(brokerId, out _) && _metadata.Image.Cluster.Broker(brokerId) is { } before)
            _controller.BrokerGone(brokerId, before.Epoch);
    }

    private void Lost(int brokerId, long connectionId)
    {
        if (!_connections.TryRemove(new KeyValuePair<int, long>(brokerId, connectionId)))
            return;
        _lost[brokerId] = true;
        if (_controller.IsActive && _metadata.Image.Cluster.AliveBroker(brokerId) is { } broker)
            _ = ProbeAsync(broker);
    }

    private NodeEndpoint? InterBrokerEndpoint(BrokerRegistration broker) => _interBrokerListener is null ? null : broker.Endpoint(_interBrokerListener);

    /// <summary>
    /// Records a broker's listener as verified if it accepts a connection from this node. A broker opens its listeners shortly after it is unfenced, so a
    /// refused connection is retried for a few seconds.
    /// </summary>
    private async Task VerifyAsync(int brokerId, NodeEndpoint listener, VerifiedListeners verified)
    {
        for (var pause = FirstPause; pause < MaxVerificationPause && ReferenceEquals(_verified.GetValueOrDefault(brokerId), verified); pause *= 2)
        {
            await Task.Delay(pause, _time);
            var result = await ConnectAsync(listener);
            if (result == ProbeResult.Accepted)
                verified.Endpoints.Enqueue(listener);
            if (result != ProbeResult.Refused)
                return;
        }
    }

    private async Task ProbeAsync(BrokerRegistration broker)
    {
        NodeEndpoint[] endpoints =
            InterBrokerEndpoint(broker) is { } interBroker ? [interBroker]
            : _verified.GetValueOrDefault(broker.Id) is { } verified && verified.BrokerEpoch == broker.Epoch ? [.. verified.Endpoints]
            : [];
        if (endpoints.Length == 0)
            return;
        // The process may take a moment to end after its connection did.
        for (var pause = FirstPause; pause < ProbeTimeout && !_connections.ContainsKey(broker.Id); pause *= 2)
        {
            var results = await Task.WhenAll(endpoints.Select(ConnectAsync));
            if (results.Contains(ProbeResult.Unreachable))
                return;
            if (!results.Contains(ProbeResult.Accepted))
            {
                await ConfirmAsync(broker, endpoints);
                return;
            }
            await Task.Delay(pause, _time);
        }
    }

    /// <summary>
    /// Repeats a refused probe, because a firewall that is being reloaded also refuses connections. The second attempt may also time out: the address of a
    /// container disappears shortly after its process.
    /// </summary>
    private async Task ConfirmAsync(BrokerRegistration broker, NodeEndpoint[] endpoints)
    {
        await Task.Delay(ConfirmationDelay, _time);
        var results = await Task.WhenAll(endpoints.Select(ConnectAsync));
        if (!results.Contains(ProbeResult.Accepted) && !_connections.ContainsKey(broker.Id))
            _controller.BrokerGone(broker.Id, broker.Epoch);
    }

    private async Task<ProbeResult> ConnectAsync(NodeEndpoint endpoint)
    {
        try
        {
            using var timeout = new CancellationTokenSource(ProbeTimeout, _time);
            await using var connection = await _transport.ConnectAsync(endpoint.Host, endpoint.Port, timeout.Token);
            return ProbeResult.Accepted;
        }
        catch (TransportException e)
        {
            return e.IsRefused ? ProbeResult.Refused : ProbeResult.Unreachable;
        }
        catch (OperationCanceledException)
        {
            return ProbeResult.Unreachable;
        }
    }

    /// <summary>The listeners of one broker incarnation that have accepted a connection from this node.</summary>
    private sealed record VerifiedListeners(long BrokerEpoch, ConcurrentQueue<NodeEndpoint> Endpoints);
}
