using System.Collections.Concurrent;
using Barnabas.Broker.Cluster;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Finds out whether other brokers can connect to this one. A broker that leads nothing receives no fetches, so it sends a probe: an empty replica fetch that
/// asks the peer to send an empty fetch back. Apache Kafka treats a probe as an ordinary fetch, which proves nothing. Thread-safe, except
/// that one loop calls <see cref="Probe"/>.
/// </summary>
internal sealed class PeerReachability(ReplicationContext context, BrokerEpoch epoch, BrokerNetwork brokers)
{
    // Marks a probe. Leaders ignore the rack of a follower.
    private const string ProbeRack = "barnabas-connect-back";

    // Selects a connection that no replica fetcher uses.
    private const int FetcherId = int.MaxValue - 1;
    private const long ProbeIntervalMs = 3000;
    private static readonly TimeSpan ConnectBackTimeout = TimeSpan.FromSeconds(3);

    // Only the brokers that have been probed.
    private readonly ConcurrentDictionary<int, Peer> _peers = new();

    public static bool IsProbe(FetchRequest request) => request.RackId == ProbeRack;

    /// <summary>Records that a broker's fetch has reached this one.</summary>
    public void OnFetch(int brokerId)
    {
        if (_peers.TryGetValue(brokerId, out var peer))
            Volatile.Write(ref peer.ConnectedAtMs, context.NowMs);
    }

    /// <summary>The last time at which a probed broker connected to this one.</summary>
    public long ConnectedAtMs(int brokerId) => _peers.TryGetValue(brokerId, out var peer) ? Volatile.Read(ref peer.ConnectedAtMs) : -1;

    /// <summary>The last time at which a probed broker reported that it could not connect to this one.</summary>
    public long FailedAtMs(int brokerId) => _peers.TryGetValue(brokerId, out var peer) ? Volatile.Read(ref peer.FailedAtMs) : -1;

    /// <summary>Sends a probe in the background, unless one is in flight or was sent recently.</summary>
    public void Probe(int brokerId, CancellationToken stopping)
    {
        var peer = _peers.GetOrAdd(brokerId, static _ => new Peer());
        var previous = peer.Probe;
        if (!previous.IsCompleted || context.NowMs < peer.NextProbeMs)
            return;
        (peer.Probe, peer.NextProbeMs) = (ProbeAsync(brokerId, peer, stopping), context.NowMs + ProbeIntervalMs);
        // Passes an unexpected exception to the caller's loop, which logs it.
        previous.GetAwaiter().GetResult();
    }

    /// <summary>Handles another broker's probe. Connects only to the endpoint that the broker has registered.</summary>
    public async ValueTask<FetchResponse?> ConnectBackAsync(int brokerId, CancellationToken cancellation)
    {
        try
        {
            await brokers.SendAsFetcherAsync(brokerId, FetcherId, EmptyFetch(rack: ""), ConnectBackTimeout, cancellation);
            return new FetchResponse();
        }
        catch (KafkaException)
        {
            return new FetchResponse { ErrorCode = ErrorCode.NetworkException };
        }
    }

    private async Task ProbeAsync(int brokerId, Peer peer, CancellationToken stopping)
    {
        try
        {
            var response = await brokers.SendAsFetcherAsync(brokerId, FetcherId, EmptyFetch(ProbeRack), 2 * ConnectBackTimeout, stopping);
            if (response.ErrorCode == ErrorCode.NetworkException)
                Volatile.Write(ref peer.FailedAtMs, context.NowMs);
        }
        catch (KafkaException)
        {
            // The probe proves nothing, and is repeated. NodeNetwork logs a failed connection.
        }
    }

    private FetchRequest EmptyFetch(string rack) =>
        new()
        {
            ReplicaState = new() { ReplicaId = context.LocalId, ReplicaEpoch = epoch.Value },
            RackId = rack,
        };

    private sealed class Peer
    {
        public long ConnectedAtMs = -1;
        public long FailedAtMs = -1;

        public Task Probe { get; set; } = Task.CompletedTask;

        public long NextProbeMs { get; set; }
    }
}
