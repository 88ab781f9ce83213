using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>Outgoing Vote, BeginQuorumEpoch and EndQuorumEpoch requests.</content>
public sealed partial class RaftDriver
{
    // As in Kafka, a leader resigns if a majority has not fetched within 1.5 times the fetch timeout.
    private const double CheckQuorumFactor = 1.5;
    private static readonly TimeSpan EndQuorumEpochTimeout = TimeSpan.FromMilliseconds(500);

    private readonly HashSet<ReplicaKey> _votersReportedLost = [];
    private IDisposable? _leading;
    private long _leadingSinceMs;

    /// <summary>Monotonic milliseconds since the driver started, so that setting the wall clock back cannot delay a leader's resignation.</summary>
    private long NowMs => (long)_time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    private void RequestVotes(RaftAction.RequestVotes wanted)
    {
        // Do not request votes unless this node's own vote is persisted; a restart would lose it.
        if (!_isSaved && !wanted.IsPreVote)
            return;
        foreach (var voter in wanted.Voters)
        {
            if (EndpointOf(voter.Id) is not { } endpoint)
            {
                _loop.Post(() => ExecuteActions(_node.VoteAnswered(voter, wanted.Epoch, wanted.IsPreVote, granted: false)));
                continue;
            }
            var request = new VoteRequest { ClusterId = _options.ClusterId, VoterId = voter.Id };
            request.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            ReplicaEpoch = wanted.Epoch,
                            ReplicaId = _options.NodeId,
                            ReplicaDirectoryId = _options.DirectoryId,
                            VoterDirectoryId = voter.DirectoryId,
                            LastOffsetEpoch = LastEpoch,
                            LastOffset = _log.EndOffset,
                            PreVote = wanted.IsPreVote,
                        },
                    ],
                }
            );
            SendRequest(endpoint, request, _options.ElectionTimeout, (response, error) => VoteAnswered(voter, wanted, response, error));
        }
    }

    private void VoteAnswered(ReplicaKey voter, RaftAction.RequestVotes wanted, VoteResponse? response, KafkaException? error)
    {
        // A voter that does not support pre-vote (before Kafka 4) is treated as granting it.
        var granted = error is UnsupportedVersionException && wanted.IsPreVote;
        if (response is { Topics: [{ Partitions: [var answer] }] })
        {
            foreach (var node in response.NodeEndpoints)
                Learn(node.NodeId, node.Host, node.Port);
            ExecuteActions(_node.ObserveEpoch(answer.LeaderEpoch, answer.LeaderId < 0 ? null : answer.LeaderId));
            if (answer.ErrorCode == ErrorCode.InvalidVoterKey && _votersReportedLost.Add(voter))
                RaftRecoveryLogMessages.VoterDirectoryLost(_logger, voter.Id, voter.DirectoryId);
            granted = answer.ErrorCode == ErrorCode.None && answer.VoteGranted;
        }
        // A missing response counts as a rejection. The next election retries.
        ExecuteActions(_node.VoteAnswered(voter, wanted.Epoch, wanted.IsPreVote, granted));
    }

    /// <summary>Sends BeginQuorumEpoch to voters until they fetch, and resigns if no majority is fetching.</summary>
    private void StartQuorumChecks()
    {
        _leading?.Dispose();
        if (_node.Voters.IsOnlyVoter(_node.Self))
            return;
        _leadingSinceMs = NowMs;
        SendBeginQuorumEpoch(_node.Epoch);
    }

    private void SendBeginQuorumEpoch(int epoch)
    {
        if (_node.Role != RaftRole.Leader || _node.Epoch != epoch)
            return;
        var now = NowMs;
        var timeoutMs = (long)(_options.FetchTimeout.TotalMilliseconds * CheckQuorumFactor);
        if (now - _leadingSinceMs > timeoutMs && _node.CheckQuorum(now - timeoutMs) is { Count: > 0 } resigned)
        {
            RaftDriverLogMessages.NoMajority(_logger, _options.NodeId, epoch, timeoutMs);
            ExecuteActions(resigned);
            return;
        }
        foreach (var voter in _node.SilentVoters(now - ((long)_options.FetchTimeout.TotalMilliseconds / 2)))
        {
            if (EndpointOf(voter.Key.Id) is not { } endpoint)
                continue;
            var request = new BeginQuorumEpochRequest { ClusterId = _options.ClusterId, VoterId = voter.Key.Id };
            request.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            LeaderId = _options.NodeId,
                            LeaderEpoch = epoch,
                            VoterDirectoryId = voter.Key.DirectoryId,
                        },
                    ],
                }
            );
            foreach (var own in _options.Endpoints)
                request.LeaderEndpoints.Add(
                    new()
                    {
                        Name = own.Listener,
                        Host = own.Host,
                        Port = (ushort)own.Port,
                    }
                );
            SendRequest(endpoint, request, _options.RequestTimeout, (response, _) =>
            {
                if (response is { Topics: [{ Partitions: [var answer] }] })
                    ExecuteActions(_node.ObserveEpoch(answer.LeaderEpoch, answer.LeaderId < 0 ? null : answer.LeaderId));
            });
        }
        _leading = _loop.PostDelayed(_options.FetchTimeout / 4, () => SendBeginQuorumEpoch(epoch));
    }

    /// <summary>Resigns leadership before shutdown, so that the other voters need not wait for the fetch timeout.</summary>
    public async Task ResignAsync()
    {
        var told = await OnLoopAsync(() =>
        {
            if (_node.Role != RaftRole.Leader || _node.Voters.IsOnlyVoter(_node.Self))
                return [];
            var answers = SendEndQuorumEpoch();
            ExecuteActions(_node.Resign());
            return answers;
        });
        await Task.WhenAny(Task.WhenAll(told), Task.Delay(EndQuorumEpochTimeout, _time));
    }

    /// <summary>Sends EndQuorumEpoch with the preferred successors to the other voters.</summary>
    private List<Task> SendEndQuorumEpoch()
    {
        var successors = _node.Successors();
        List<Task> answers = [];
        foreach (var voter in successors)
        {
            if (EndpointOf(voter.Id) is not { } endpoint)
                continue;
            var request = new EndQuorumEpochRequest { ClusterId = _options.ClusterId };
            request.Topics.Add(
                new()
                {
                    TopicName = Topic,
                    Partitions =
                    [
                        new()
                        {
                            LeaderId = _options.NodeId,
                            LeaderEpoch = _node.Epoch,
                            PreferredSuccessors = [.. successors.Select(key => key.Id)],
                            PreferredCandidates =
                            [
                                .. successors.Select(key => new EndQuorumEpochRequest.ReplicaInfo
                                {
                                    CandidateId = key.Id,
                                    CandidateDirectoryId = key.DirectoryId,
                                }),
                            ],
                        },
                    ],
                }
            );
            foreach (var own in _options.Endpoints)
                request.LeaderEndpoints.Add(
                    new()
                    {
                        Name = own.Listener,
                        Host = own.Host,
                        Port = (ushort)own.Port,
                    }
                );
            var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            SendRequest(endpoint, request, EndQuorumEpochTimeout, (_, _) => answered.SetResult());
            answers.Add(answered.Task.Joined());
        }
        return answers;
    }
}
