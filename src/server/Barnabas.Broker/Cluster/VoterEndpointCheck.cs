using Barnabas.Metadata;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Cluster;

/// <summary>
/// Connects to a voter's new endpoint before the leader stores it. With unreachable endpoints in the voter set, the quorum could not elect a leader to correct
/// them (KAFKA-20661). Requests that the controller rejects anyway are not checked. Thread-safe.
/// </summary>
internal sealed class VoterEndpointCheck(MetadataNode quorum, NodeNetwork network, string listenerName, ILogger logger)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // The voter retries every second.
    private VoterEndpoint? _lastLogged;

    /// <exception cref="KafkaException">REQUEST_TIMED_OUT: the endpoint is unreachable.</exception>
    public Task CheckAsync(AddRaftVoterRequest request, CancellationToken cancellation) =>
        quorum.Raft.Describe() is var described
        && !described.VoterNodes.Voters.ContainsKey(request.VoterId)
        && described.Observers.Any(observer => observer.Key == new ReplicaKey(request.VoterId, request.VoterDirectoryId))
        && request.Listeners.Find(listener => listener.Name == listenerName) is { } endpoint
            ? ConnectAsync(request.VoterId, new(listenerName, endpoint.Host, endpoint.Port), cancellation)
            : Task.CompletedTask;

    /// <exception cref="KafkaException">REQUEST_TIMED_OUT: the endpoint is unreachable.</exception>
    public Task CheckAsync(UpdateRaftVoterRequest request, CancellationToken cancellation) =>
        quorum.Raft.Describe().VoterNodes is var voters
        && voters.Voters.Count > 1
        && voters.IsVoter(new ReplicaKey(request.VoterId, request.VoterDirectoryId))
        && request.Listeners.Find(listener => listener.Name == listenerName) is { } listener
        && new VoterEndpoint(listenerName, listener.Host, listener.Port) is var endpoint
        && !voters.Voters[request.VoterId].Endpoints.Contains(endpoint)
            ? ConnectAsync(request.VoterId, endpoint, cancellation)
            : Task.CompletedTask;

    /// <summary>Passes a voter's address to Raft, which needs it most when no leader can store it.</summary>
    public void OnAnnounced(UpdateRaftVoterRequest request) => quorum.Raft.OnVoterAnnounced(request, listenerName);

    private async Task ConnectAsync(int voterId, VoterEndpoint endpoint, CancellationToken cancellation)
    {
        if (quorum.Controller is not { IsActive: true } || quorum.Raft.KRaftVersion == 0)
            return;
        try
        {
            EnsureNotOfAnotherVoter(voterId, endpoint);
            await network.SendAsync(
                endpoint,
                new ApiVersionsRequest { ClientSoftwareName = "barnabas", ClientSoftwareVersion = "voter-check" },
                Timeout,
                cancellation
            );
        }
        catch (KafkaException e)
        {
            if (Interlocked.Exchange(ref _lastLogged, endpoint) != endpoint)
                ClusterLogMessages.VoterUnreachable(logger, voterId, endpoint.Host, endpoint.Port, e.Message);
            throw new KafkaException(ErrorCode.RequestTimedOut, $"Failed to reach controller {voterId} at {endpoint.Host}:{endpoint.Port}: {e.Message}");
        }
    }

    /// <summary>A response does not identify its sender, so the addresses that would reach the wrong controller are rejected first.</summary>
    private void EnsureNotOfAnotherVoter(int voterId, VoterEndpoint endpoint)
    {
        foreach (var (id, voter) in quorum.Raft.Describe().VoterNodes.Voters.Where(voter => voter.Key != voterId))
        {
            var isLocal = id == quorum.Raft.Self.Key.Id && endpoint.Host is "localhost" or "127.0.0.1" or "::1";
            if (voter.Endpoints.Any(other => other.Port == endpoint.Port && (isLocal || other.Host.Equals(endpoint.Host, StringComparison.OrdinalIgnoreCase))))
                throw new KafkaException(ErrorCode.InvalidRequest, $"That address leads to controller {id}");
        }
    }
}
