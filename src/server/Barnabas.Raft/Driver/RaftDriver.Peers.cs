using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>Peer endpoints and outgoing requests.</content>
public sealed partial class RaftDriver
{
    private readonly CancellationTokenSource _stopping = new();

    // Endpoints learned from peers, for replicas that are missing from the voter set or have a different address there.
    private readonly ConcurrentDictionary<int, VoterEndpoint> _endpoints = new();
    private int _nextBootstrapServer;
    private bool _isIdTaken;
    private int _leaderWithoutAddress = -1;

    /// <summary>The remote leader's controller endpoint, or null if there is no remote leader or its endpoint is unknown.</summary>
    public VoterEndpoint? LeaderEndpointNow => _leader.Leader.LeaderId is { } leader && leader != _options.NodeId ? EndpointOf(leader) : null;

    /// <summary>Sends a request and handles its response or error on the Raft thread.</summary>
    private void SendRequest<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, Action<TResponse?, KafkaException?> answered)
        where TResponse : class, IResponse, new()
    {
        _ = AskAsync();

        async Task AskAsync()
        {
            TResponse? response = null;
            KafkaException? error = null;
            try
            {
                response = await _options.Network.SendAsync(to, request, timeout, _stopping.Token);
            }
            catch (KafkaException e)
            {
                error = e;
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            _loop.Post(() => answered(response, error));
        }
    }

    private VoterEndpoint? EndpointOf(int nodeId)
    {
        if (ConfiguredOnlyVoter(nodeId) is { } configured)
            return configured;
        // A former leader may have moved since it announced its address; the voter set then has the new one.
        if (_endpoints.TryGetValue(nodeId, out var told) && nodeId == _leader.Leader.LeaderId)
            return told;
        if (!_history.Latest.Voters.TryGetValue(nodeId, out var voter) || voter.Endpoints.Count == 0)
            return told;
        return voter.Endpoints.FirstOrDefault(endpoint => _options.Endpoints.Any(own => own.Listener == endpoint.Listener)) ?? voter.Endpoints[0];
    }

    /// <summary>
    /// The configured address of the only voter, if controller.quorum.voters lists just that node. It also applies after an upgrade to kraft.version 1,
    /// because the name that the voter advertises may not resolve here.
    /// </summary>
    private VoterEndpoint? ConfiguredOnlyVoter(int nodeId)
    {
        var key = new ReplicaKey(nodeId, Uuid.Zero);
        return
            _options.BootstrapServers.Count == 0
            && _options.StaticVoters.IsOnlyVoter(key)
            && _history.Latest.IsOnlyVoter(key)
            && _options.StaticVoters.Voters[nodeId].Endpoints is [var endpoint, ..]
            ? endpoint
            : null;
    }

    private void Learn(int nodeId, string host, int port)
    {
        if (nodeId == _options.NodeId && !_options.Endpoints.Any(own => own.Host == host && own.Port == port) && !_isIdTaken)
        {
            var isFormerAddress =
                _history.Latest.Voters.TryGetValue(nodeId, out var stored)
                && stored.Key == _node.Self
                && stored.Endpoints.Any(endpoint => endpoint.Host == host && endpoint.Port == port);
            if (isFormerAddress)
                RaftDriverLogMessages.FormerAddressStored(_logger, nodeId, host, port);
            else
                RaftDriverLogMessages.IdTaken(_logger, nodeId, host, port);
            _isIdTaken = true;
        }
        if (ConfiguredOnlyVoter(nodeId) is not null)
            return;
        var told = new VoterEndpoint("", host, port);
        if (nodeId == _options.NodeId || host.Length == 0 || (_endpoints.TryGetValue(nodeId, out var known) && known == told))
            return;
        _endpoints[nodeId] = told;
        // Nodes on one machine must have distinct ports, so this address points to this node.
        if (host is "localhost" or "127.0.0.1" && _options.Endpoints.Any(own => own.Port == port))
            RaftDriverLogMessages.AdvertisedHere(_logger, nodeId, host, port);
    }

    private void WarnIfAddressIsUnknown(int leaderId)
    {
        if (leaderId < 0 || leaderId == _options.NodeId || leaderId == _leaderWithoutAddress || EndpointOf(leaderId) is not null)
            return;
        _leaderWithoutAddress = leaderId;
        RaftDriverLogMessages.LeaderAddressUnknown(_logger, leaderId);
    }

    /// <summary>The next node to ask for the leader: the bootstrap servers and the voters of the log, in turn.</summary>
    private VoterEndpoint? NextBootstrapServer()
    {
        var voters = _history.Latest.Voters.Keys.Where(id => id != _options.NodeId).Select(EndpointOf).OfType<VoterEndpoint>();
        // As in Apache Kafka, a dynamic quorum without bootstrap servers uses the addresses in controller.quorum.voters instead.
        var configured =
            _options.BootstrapServers.Count > 0 || _history.KRaftVersion == 0
                ? _options.BootstrapServers
                : _options.StaticVoters.Voters.Values.Where(voter => voter.Key.Id != _options.NodeId).SelectMany(voter => voter.Endpoints);
        VoterEndpoint[] servers =
        [
            .. configured
                .Concat(voters)
                .DistinctBy(server => (server.Host, server.Port))
                .Where(server => !_options.Endpoints.Any(own => own.Host == server.Host && own.Port == server.Port)),
        ];
        if (servers.Length == 0)
            return null;
        var index = _nextBootstrapServer % servers.Length;
        _nextBootstrapServer = index + 1;
        return servers[index];
    }
}
