using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>Incoming election requests and election timeouts.</content>
public sealed partial class RaftDriver
{
    private const string Topic = "__cluster_metadata";
    private static readonly TimeSpan ShortElectionDelay = TimeSpan.FromMilliseconds(30);
    private IDisposable? _election;

    /// <summary>Handles Vote (API 52).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener whose leader endpoint to return; null if the request version has no endpoints.</param>
    public Task<VoteResponse> VoteAsync(VoteRequest request, string? listener) =>
        OnLoopAsync(() =>
        {
            if (IsOtherCluster(request.ClusterId))
                return new VoteResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: Topic, Partitions: [{ PartitionIndex: 0 } asked] }])
                return new VoteResponse { ErrorCode = ErrorCode.InvalidRequest };
            var reply = _node.VoteRequested(
                new Candidacy(
                    new ReplicaKey(asked.ReplicaId, asked.ReplicaDirectoryId),
                    asked.ReplicaEpoch,
                    new OffsetAndEpoch(asked.LastOffset, asked.LastOffsetEpoch),
                    Addressee(request.VoterId, asked.VoterDirectoryId),
                    asked.PreVote
                ),
                _node.IsMissingRecords ? _log.RequiredEnd : LogEnd
            );
            ExecuteActions(reply.Actions);
            var isGranted = reply.VoteGranted && (asked.PreVote || _isSaved || Save(_electionState));
            RaftDriverLogMessages.VoteAnswered(_logger, asked.ReplicaId, asked.ReplicaEpoch, asked.PreVote, isGranted, reply.Error);
            var response = new VoteResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = _node.LeaderId ?? -1,
                            LeaderEpoch = _node.Epoch,
                            VoteGranted = isGranted,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in LeaderEndpoint(listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    /// <summary>Handles BeginQuorumEpoch (API 53).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<BeginQuorumEpochResponse> BeginEpochAsync(BeginQuorumEpochRequest request, string? listener) =>
        OnLoopAsync(() =>
        {
            if (IsOtherCluster(request.ClusterId))
                return new BeginQuorumEpochResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: Topic, Partitions: [{ PartitionIndex: 0 } told] }])
                return new BeginQuorumEpochResponse { ErrorCode = ErrorCode.InvalidRequest };
            if (told.LeaderEpoch >= _node.Epoch && request.LeaderEndpoints is [var endpoint, ..])
                Learn(told.LeaderId, endpoint.Host, endpoint.Port);
            var reply = _node.EpochBegun(told.LeaderId, told.LeaderEpoch, Addressee(request.VoterId, told.VoterDirectoryId));
            ExecuteActions(reply.Actions);
            var response = new BeginQuorumEpochResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = _node.LeaderId ?? -1,
                            LeaderEpoch = _node.Epoch,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in LeaderEndpoint(listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    /// <summary>Handles EndQuorumEpoch (API 54).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<EndQuorumEpochResponse> EndEpochAsync(EndQuorumEpochRequest request, string? listener) =>
        OnLoopAsync(() =>
        {
            if (IsOtherCluster(request.ClusterId))
                return new EndQuorumEpochResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: Topic, Partitions: [{ PartitionIndex: 0 } told] }])
                return new EndQuorumEpochResponse { ErrorCode = ErrorCode.InvalidRequest };
            var reply = _node.EpochEnded(
                told.LeaderId,
                told.LeaderEpoch,
                told.PreferredCandidates.Count > 0 ? [.. told.PreferredCandidates.Select(candidate => candidate.CandidateId)] : told.PreferredSuccessors
            );
            ExecuteActions(reply.Actions);
            var response = new EndQuorumEpochResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = _node.LeaderId ?? -1,
                            LeaderEpoch = _node.Epoch,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in LeaderEndpoint(listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    private int LastEpoch => Math.Max(_log.LastEpoch, _snapshots.Latest?.Epoch ?? 0);

    private static ReplicaKey? Addressee(int id, Uuid directory) => id < 0 ? null : new ReplicaKey(id, directory);

    private bool IsOtherCluster(string? clusterId) => clusterId is not null && clusterId != _options.ClusterId;

    private IEnumerable<(int Id, string Host, ushort Port)> LeaderEndpoint(string? listener)
    {
        if (listener is null || _node.LeaderId is not { } leader)
            yield break;
        var endpoints =
            leader == _options.NodeId ? _options.Endpoints
            : _history.Latest.Voters.TryGetValue(leader, out var voter) ? voter.Endpoints
            : [];
        // controller.quorum.voters has one address per voter. It can replace another listener's only if the caller needs no other security settings.
        var plaintext = _options.PlaintextListeners;
        var found = endpoints.FirstOrDefault(endpoint => endpoint.Listener == listener)
            ?? endpoints.FirstOrDefault(endpoint => plaintext.Contains(listener) && plaintext.Contains(endpoint.Listener));
        if (found is not null)
            yield return (leader, found.Host, (ushort)found.Port);
    }

    private void AwaitElection(RaftAction.AwaitElection wait)
    {
        _election?.Dispose();
        var spread = _options.Random.NextDouble();
        var time = wait.Wait switch
        {
            ElectionWait.LeaderSilence => _options.FetchTimeout,
            ElectionWait.Election => _options.ElectionTimeout * (1 + spread),
            ElectionWait.Moment => ShortElectionDelay * spread,
            _ => TimeSpan.FromMilliseconds(
                Math.Min(_options.ElectionBackoffMax.TotalMilliseconds, ShortElectionDelay.TotalMilliseconds * Math.Pow(2, wait.Step)) * (0.5 + (spread / 2))
            ),
        };
        var epoch = _node.Epoch;
        _election = _loop.PostDelayed(time, () =>
        {
            if (CanWrite())
                ExecuteActions(_node.ElectionTimedOut(epoch));
            else if (epoch == _node.Epoch)
                AwaitElection(wait);
        });
    }

    /// <summary>Runs a function on the Raft thread and returns its result.</summary>
    /// <exception cref="KafkaException">The node is stopping (BROKER_NOT_AVAILABLE).</exception>
    private Task<T> OnLoopAsync<T>(Func<T> work)
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isPosted = _loop.Post(
            () =>
            {
                try
                {
                    completion.SetResult(work());
                }
                catch (Exception e)
                {
                    RaftDriverLogMessages.Failed(_logger, e);
                    throw;
                }
            },
            e => completion.TrySetException(e)
        );
        if (!isPosted)
            completion.SetException(new KafkaException(ErrorCode.BrokerNotAvailable, $"Node {_options.NodeId} is stopping."));
        return completion.Task;
    }
}
