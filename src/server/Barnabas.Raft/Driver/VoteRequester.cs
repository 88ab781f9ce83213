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
    MonotonicClock clock,
    ActionExecutor executeActions,
    ILogger logger
)
{
    private readonly HashSet<ReplicaKey> _votersReportedLost = [];
    private readonly VoterLocator _locator = new(options.ElectionTimeout, clock);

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
            sender.Send(endpoint, BuildRequest(voter, election), options.ElectionTimeout, (response, error) =>
                HandleVoteResponse(voter, election, response, error)
            );
        }
        if (election.IsPreVote)
            SearchForMovedVoters(election);
    }

    /// <summary>Sends the pre-votes of unreachable voters to all known addresses. Their votes count from the next election.</summary>
    private void SearchForMovedVoters(RaftAction.RequestVotes election)
    {
        foreach (var voter in _locator.TakeDue(election.Voters))
        {
            foreach (var server in peers.OtherAddressesFor(voter.Id))
            {
                sender.Send(server, BuildRequest(voter, election), options.ElectionTimeout, (response, _) =>
                {
                    if (VoterLocator.IsFromAddressee(response))
                        peers.OnLocated(voter, server);
                    ObserveLeader(response);
                });
            }
        }
    }

    /// <summary>Reports this node's new address to a voter, which may have the most complete log but no way to find the others.</summary>
    private void AnnounceNewAddress(ReplicaKey voter)
    {
        if (!peers.HasMoved || peers.EndpointOf(voter.Id) is not { } endpoint)
            return;
        // Without a valid epoch, no node stores the address. Its rejection is expected.
        var request = new UpdateRaftVoterRequest
        {
            ClusterId = options.ClusterId,
            CurrentLeaderEpoch = -1,
            VoterId = options.NodeId,
            VoterDirectoryId = options.DirectoryId,
        };
        foreach (var own in options.Endpoints)
            request.Listeners.Add(
                new()
                {
                    Name = own.Listener,
                    Host = own.Host,
                    Port = (ushort)own.Port,
                }
            );
        sender.Send(endpoint, request, options.ElectionTimeout, static (_, _) => { });
    }

    private VoteRequest BuildRequest(ReplicaKey voter, RaftAction.RequestVotes election)
    {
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
        return request;
    }

    private void ObserveLeader(VoteResponse? response)
    {
        if (response is not { Topics: [{ Partitions: [var partition] }] })
            return;
        foreach (var peer in response.NodeEndpoints)
            peers.Update(peer.NodeId, peer.Host, peer.Port);
        executeActions(node.ObserveEpoch(partition.LeaderEpoch, partition.LeaderId < 0 ? null : partition.LeaderId));
    }

    private void HandleVoteResponse(ReplicaKey voter, RaftAction.RequestVotes election, VoteResponse? response, KafkaException? error)
    {
        // A voter that does not support pre-vote (before Kafka 4) is treated as granting it.
        var granted = error is UnsupportedVersionException && election.IsPreVote;
        _locator.OnResponse(voter, response);
        if (election.IsPreVote && VoterLocator.IsFromAddressee(response))
            AnnounceNewAddress(voter);
        ObserveLeader(response);
        if (response is { Topics: [{ Partitions: [var partition] }] })
        {
            if (partition.ErrorCode == ErrorCode.InvalidVoterKey && _votersReportedLost.Add(voter))
                RaftRecoveryLogMessages.VoterDirectoryLost(logger, voter.Id, voter.DirectoryId);
            granted = partition.ErrorCode == ErrorCode.None && partition.VoteGranted;
        }
        // A missing response counts as a rejection. The next election retries.
        executeActions(node.VoteAnswered(voter, election.Epoch, election.IsPreVote, granted));
    }
}
