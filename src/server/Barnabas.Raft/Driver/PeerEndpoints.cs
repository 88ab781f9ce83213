using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Raft.Quorum;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Resolves the endpoints of other replicas from the configuration, the voter set and their messages. Used only on the Raft thread, except that
/// <see cref="RemoteLeader"/> and <see cref="OnAnnounced"/> are thread-safe.
/// </summary>
internal sealed class PeerEndpoints(RaftOptions options, ReplicaKey self, VoterSetHistory history, QuorumStatus status, ILogger logger)
{
    // Endpoints learned from peers, for replicas that are missing from the voter set or have a different address there.
    private readonly ConcurrentDictionary<int, VoterEndpoint> _endpoints = new();

    // Leaders whose reported endpoint has failed, so that the one in the voter set is used instead.
    private readonly ConcurrentDictionary<int, VoterEndpoint> _failedEndpoints = new();

    // Voters that were found at another address. An entry applies until the voter's entry in the voter set changes.
    private readonly ConcurrentDictionary<int, (Voter Stored, VoterEndpoint Found)> _located = new();

    // Unverified addresses that voters have announced. They are only searched.
    private readonly ConcurrentDictionary<int, VoterEndpoint> _announced = new();
    private int _nextBootstrapServer;
    private bool _isAddressConflictLogged;
    private int _leaderWithoutAddress = -1;

    internal VoterEndpoint? RemoteLeader => status.Leader.LeaderId is { } leader && leader != options.NodeId ? EndpointOf(leader) : null;

    /// <summary>Whether the voter set of a dynamic quorum lists this node at an address that it does not advertise.</summary>
    internal bool HasMoved =>
        history.KRaftVersion > 0 && RecordedEndpointOf(self.Id) is { } recorded && !options.Endpoints.Any(own => IsSameAddress(own, recorded));

    internal VoterEndpoint? EndpointOf(int nodeId)
    {
        if (ConfiguredOnlyVoter(nodeId) is { } configured)
            return configured;
        // A former leader may have moved since it announced its address; the voter set then has the new one.
        if (_endpoints.TryGetValue(nodeId, out var reported) && nodeId == status.Leader.LeaderId && _failedEndpoints.GetValueOrDefault(nodeId) != reported)
            return reported;
        return StoredEndpointOf(nodeId) ?? reported;
    }

    /// <summary>Selects the other of a leader's reported and stored endpoints after a failed fetch, because either one may be wrong.</summary>
    /// <returns>Whether the stored endpoint remains to be tried.</returns>
    internal bool OnFetchFailed(int leaderId, VoterEndpoint used, bool isUnreachable)
    {
        if (used == _endpoints.GetValueOrDefault(leaderId) && StoredEndpointOf(leaderId) is { } stored && (stored.Host, stored.Port) != (used.Host, used.Port))
        {
            _failedEndpoints[leaderId] = used;
            return true;
        }
        if (isUnreachable)
            _failedEndpoints.TryRemove(leaderId, out _);
        return false;
    }

    /// <summary>Returns the leader's endpoint to include in a response on the given listener, if there is one.</summary>
    internal IEnumerable<(int Id, string Host, ushort Port)> AdvertisedEndpoint(int? leaderId, string? listener)
    {
        if (listener is null || leaderId is not { } leader)
            yield break;
        var endpoints =
            leader == options.NodeId ? options.Endpoints
            : history.Latest.Voters.TryGetValue(leader, out var voter) ? voter.Endpoints
            : [];
        // controller.quorum.voters has one address per voter. It can replace another listener's only if the caller needs no other security settings.
        var plaintext = options.PlaintextListeners;
        var found = endpoints.FirstOrDefault(endpoint => endpoint.Listener == listener)
            ?? endpoints.FirstOrDefault(endpoint => plaintext.Contains(listener) && plaintext.Contains(endpoint.Listener));
        if (found is null)
            yield break;
        // The leader's stored address is outdated until the leader has updated it.
        if (leader != options.NodeId && found == RecordedEndpointOf(leader) && LocatedEndpointOf(leader) is { } located)
            found = located;
        yield return (leader, found.Host, (ushort)found.Port);
    }

    /// <summary>Records an endpoint that a peer has reported.</summary>
    internal void Update(int nodeId, string host, int port)
    {
        if (nodeId == options.NodeId && !options.Endpoints.Any(own => own.Host == host && own.Port == port) && !_isAddressConflictLogged)
        {
            var isFormerAddress =
                history.Latest.Voters.TryGetValue(nodeId, out var stored)
                && stored.Key == self
                && stored.Endpoints.Any(endpoint => endpoint.Host == host && endpoint.Port == port);
            if (isFormerAddress)
                RaftDriverLogMessages.FormerAddressStored(logger, nodeId, host, port);
            else
                RaftDriverLogMessages.IdTaken(logger, nodeId, host, port);
            _isAddressConflictLogged = true;
        }
        if (ConfiguredOnlyVoter(nodeId) is not null)
            return;
        var reported = new VoterEndpoint("", host, port);
        if (nodeId == options.NodeId || host.Length == 0 || (_endpoints.TryGetValue(nodeId, out var known) && known == reported))
            return;
        _endpoints[nodeId] = reported;
        // Nodes on one machine must have distinct ports, so this address points to this node, unless this node's own address is the wrong one.
        if (host is "localhost" or "127.0.0.1" && (StoredEndpointOf(options.NodeId)?.Port ?? port) == port && options.Endpoints.Any(own => own.Port == port))
            RaftDriverLogMessages.AdvertisedHere(logger, nodeId, host, port);
    }

    /// <summary>Records the address at which a voter has proved its identity.</summary>
    internal void OnLocated(ReplicaKey voter, VoterEndpoint found)
    {
        if (!history.Latest.Voters.TryGetValue(voter.Id, out var stored) || stored.Key != voter || IsSameAddress(found, StoredEndpointOf(voter.Id)))
            return;
        _located[voter.Id] = (stored, found);
        RaftDriverLogMessages.VoterLocated(logger, voter.Id, found.Host, found.Port);
    }

    internal void OnAnnounced(ReplicaKey voter, VoterEndpoint endpoint)
    {
        if (history.Latest.IsVoter(voter))
            _announced[voter.Id] = endpoint;
    }

    /// <summary>Returns the addresses at which a voter may be running, other than the one in use.</summary>
    internal List<VoterEndpoint> OtherAddressesFor(int voterId)
    {
        var used = EndpointOf(voterId);
        VoterEndpoint?[] known =
        [
            .. history.Latest.Voters.Keys.Select(RecordedEndpointOf),
            _endpoints.GetValueOrDefault(voterId),
            _announced.GetValueOrDefault(voterId),
        ];
        return [.. KnownServers(known).Where(server => !IsSameAddress(server, used))];
    }

    internal void WarnIfAddressIsUnknown(int leaderId)
    {
        if (leaderId < 0 || leaderId == options.NodeId || leaderId == _leaderWithoutAddress || EndpointOf(leaderId) is not null)
            return;
        _leaderWithoutAddress = leaderId;
        RaftDriverLogMessages.LeaderAddressUnknown(logger, leaderId);
    }

    /// <summary>The next node to ask for the leader: the bootstrap servers and the voters of the log, in turn.</summary>
    internal VoterEndpoint? NextBootstrapServer()
    {
        VoterEndpoint[] servers = [.. KnownServers(history.Latest.Voters.Keys.Where(id => id != options.NodeId).Select(EndpointOf))];
        if (servers.Length == 0)
            return null;
        var index = _nextBootstrapServer % servers.Length;
        _nextBootstrapServer = index + 1;
        return servers[index];
    }

    /// <summary>Returns the configured servers and then the given ones, without repetitions and without this node.</summary>
    private IEnumerable<VoterEndpoint> KnownServers(IEnumerable<VoterEndpoint?> voters)
    {
        // As in Apache Kafka, a dynamic quorum without bootstrap servers uses the addresses in controller.quorum.voters instead.
        var configured =
            options.BootstrapServers.Count > 0 || history.KRaftVersion == 0
                ? options.BootstrapServers
                : options.StaticVoters.Voters.Values.Where(voter => voter.Key.Id != options.NodeId).SelectMany(voter => voter.Endpoints);
        return configured
            .Concat(voters.OfType<VoterEndpoint>())
            .DistinctBy(server => (server.Host, server.Port))
            .Where(server => !options.Endpoints.Any(own => IsSameAddress(own, server)));
    }

    private static bool IsSameAddress(VoterEndpoint one, VoterEndpoint? other) => one.Host == other?.Host && one.Port == other.Port;

    private VoterEndpoint? StoredEndpointOf(int nodeId) => LocatedEndpointOf(nodeId) ?? RecordedEndpointOf(nodeId);

    private VoterEndpoint? LocatedEndpointOf(int nodeId) =>
        _located.TryGetValue(nodeId, out var located)
        && history.Latest.Voters.TryGetValue(nodeId, out var voter)
        && voter.Key == located.Stored.Key
        && voter.Endpoints.SequenceEqual(located.Stored.Endpoints)
            ? located.Found
            : null;

    private VoterEndpoint? RecordedEndpointOf(int nodeId) =>
        history.Latest.Voters.TryGetValue(nodeId, out var voter) && voter.Endpoints is [var first, ..]
            ? voter.Endpoints.FirstOrDefault(endpoint => options.Endpoints.Any(own => own.Listener == endpoint.Listener)) ?? first
            : null;

    /// <summary>
    /// Returns a node's address from controller.quorum.voters if that node is the only voter; otherwise null. The configured address is used even after an
    /// upgrade to kraft.version 1, because this node may be unable to resolve the voter's advertised host name.
    /// </summary>
    private VoterEndpoint? ConfiguredOnlyVoter(int nodeId)
    {
        var key = new ReplicaKey(nodeId, Uuid.Zero);
        return
            options.BootstrapServers.Count == 0
            && options.StaticVoters.IsOnlyVoter(key)
            && history.Latest.IsOnlyVoter(key)
            && options.StaticVoters.Voters[nodeId].Endpoints is [var endpoint, ..]
            ? endpoint
            : null;
    }
}
