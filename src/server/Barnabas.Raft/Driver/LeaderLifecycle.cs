using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Announces the start and end of this leader's epoch, and checks that a majority of the voters keeps fetching. Used only on the Raft thread.
/// </summary>
internal sealed class LeaderLifecycle(
    RaftOptions options,
    RaftNode node,
    PeerEndpoints peers,
    RequestSender sender,
    EventLoop loop,
    MonotonicClock clock,
    ActionExecutor executeActions,
    ILogger logger
)
{
    // As in Kafka, a leader resigns if a majority has not fetched within 1.5 times the fetch timeout.
    private const double CheckQuorumFactor = 1.5;
    internal static readonly TimeSpan EndQuorumEpochTimeout = TimeSpan.FromMilliseconds(500);

    private IDisposable? _quorumCheck;
    private long _leadingSinceMs;

    /// <summary>Sends BeginQuorumEpoch to voters until they fetch, and resigns if no majority is fetching.</summary>
    internal void StartQuorumChecks()
    {
        _quorumCheck?.Dispose();
        if (node.Voters.IsOnlyVoter(node.Self))
            return;
        _leadingSinceMs = clock.NowMs;
        SendBeginQuorumEpoch(node.Epoch);
    }

    /// <summary>Resigns and notifies the other voters, if any.</summary>
    /// <returns>A task for each EndQuorumEpoch request, which completes when the request succeeds or fails.</returns>
    internal List<Task> Resign()
    {
        var responses = node.Voters.IsOnlyVoter(node.Self) ? [] : SendEndQuorumEpoch();
        executeActions(node.Resign());
        return responses;
    }

    private void SendBeginQuorumEpoch(int epoch)
    {
        if (node.Role != RaftRole.Leader || node.Epoch != epoch)
            return;
        var now = clock.NowMs;
        var timeoutMs = (long)(options.FetchTimeout.TotalMilliseconds * CheckQuorumFactor);
        if (now - _leadingSinceMs > timeoutMs && node.CheckQuorum(now - timeoutMs) is { Count: > 0 } resigned)
        {
            RaftDriverLogMessages.NoMajority(logger, options.NodeId, epoch, timeoutMs);
            executeActions(resigned);
            return;
        }
        foreach (var voter in node.SilentVoters(now - ((long)options.FetchTimeout.TotalMilliseconds / 2)))
        {
            if (peers.EndpointOf(voter.Key.Id) is not { } endpoint)
                continue;
            var request = new BeginQuorumEpochRequest { ClusterId = options.ClusterId, VoterId = voter.Key.Id };
            request.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            LeaderId = options.NodeId,
                            LeaderEpoch = epoch,
                            VoterDirectoryId = voter.Key.DirectoryId,
                        },
                    ],
                }
            );
            foreach (var own in options.Endpoints)
                request.LeaderEndpoints.Add(
                    new()
                    {
                        Name = own.Listener,
                        Host = own.Host,
                        Port = (ushort)own.Port,
                    }
                );
            sender.Send(endpoint, request, options.RequestTimeout, (response, _) =>
            {
                if (response is { Topics: [{ Partitions: [var partition] }] })
                    executeActions(node.ObserveEpoch(partition.LeaderEpoch, partition.LeaderId < 0 ? null : partition.LeaderId));
            });
        }
        _quorumCheck = loop.PostDelayed(options.FetchTimeout / 4, () => SendBeginQuorumEpoch(epoch));
    }

    /// <summary>Sends EndQuorumEpoch with the preferred successors to the other voters.</summary>
    private List<Task> SendEndQuorumEpoch()
    {
        var successors = node.Successors();
        List<Task> responses = [];
        foreach (var voter in successors)
        {
            if (peers.EndpointOf(voter.Id) is not { } endpoint)
                continue;
            var request = new EndQuorumEpochRequest { ClusterId = options.ClusterId };
            request.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            LeaderId = options.NodeId,
                            LeaderEpoch = node.Epoch,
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
            foreach (var own in options.Endpoints)
                request.LeaderEndpoints.Add(
                    new()
                    {
                        Name = own.Listener,
                        Host = own.Host,
                        Port = (ushort)own.Port,
                    }
                );
            var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            sender.Send(endpoint, request, EndQuorumEpochTimeout, (_, _) => completion.SetResult());
            responses.Add(completion.Task.Joined());
        }
        return responses;
    }
}
