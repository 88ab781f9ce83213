using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Sends Vote requests and passes the responses to the state machine. Used only on the Raft thread.</summary>
internal sealed class VoteRequester(
    RaftOptions options,
    RaftNode node,
    ReplicaStorage storage,
    QuorumStateStore stateStore,
    PeerEndpoints peers,
    RequestSender sender,
    EventLoop loop,
    ActionExecutor executeActions,
    ILogger logger
)
{
    private readonly HashSet<ReplicaKey> _votersReportedLost = [];

    internal void RequestVotes(RaftAction.RequestVotes election)
    {
        // Do not request votes unless this node's own vote is persisted; a restart would lose it.
        if (!stateStore.IsSaved && !election.IsPreVote)
            return;
        foreach (var voter in election.Voters)
        {
            if (peers.EndpointOf(voter.Id) is not { } endpoint)
            {
                loop.Post(() => executeActions(node.VoteAnswered(voter, election.Epoch, election.IsPreVote, granted: false)));
                continue;
            }
            var request = new VoteRequest { ClusterId = options.ClusterId, VoterId = voter.Id };
            request.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            ReplicaEpoch = election.Epoch,
                            ReplicaId = options.NodeId,
                            ReplicaDirectoryId = options.DirectoryId,
                            VoterDirectoryId = voter.DirectoryId,
                            LastOffsetEpoch = storage.LastEpoch,
                            LastOffset = storage.Log.EndOffset,
                            PreVote = election.IsPreVote,
                        },
                    ],
                }
            );
            sender.Send(endpoint, request, options.ElectionTimeout, (response, error) => HandleVoteResponse(voter, election, response, error));
        }
    }

    private void HandleVoteResponse(ReplicaKey voter, RaftAction.RequestVotes election, VoteResponse? response, KafkaException? error)
    {
        // A voter that does not support pre-vote (before Kafka 4) is treated as granting it.
        var granted = error is UnsupportedVersionException && election.IsPreVote;
        if (response is { Topics: [{ Partitions: [var partition] }] })
        {
            foreach (var peer in response.NodeEndpoints)
                peers.Update(peer.NodeId, peer.Host, peer.Port);
            executeActions(node.ObserveEpoch(partition.LeaderEpoch, partition.LeaderId < 0 ? null : partition.LeaderId));
            if (partition.ErrorCode == ErrorCode.InvalidVoterKey && _votersReportedLost.Add(voter))
                RaftRecoveryLogMessages.VoterDirectoryLost(logger, voter.Id, voter.DirectoryId);
            granted = partition.ErrorCode == ErrorCode.None && partition.VoteGranted;
        }
        // A missing response counts as a rejection. The next election retries.
        executeActions(node.VoteAnswered(voter, election.Epoch, election.IsPreVote, granted));
    }
}
