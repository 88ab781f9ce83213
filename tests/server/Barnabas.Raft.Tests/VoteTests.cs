using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Tests;

/// <summary>Checks that responses to election requests match Apache Kafka's.</summary>
public sealed class VoteTests
{
    private static readonly OffsetAndEpoch OwnLog = new(10, 3);

    [Fact]
    public void A_leader_rejects_vote_requests_for_its_own_epoch()
    {
        var node = Leader();
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 2, 4, new(99, 3)));
        Assert.Equal(RaftRole.Leader, node.Role);
    }

    [Fact]
    public void A_leader_steps_down_for_a_higher_epoch_but_rejects_a_candidate_with_a_stale_log()
    {
        var node = Leader();
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 2, 7, new(9, 3)));
        Assert.Equal((RaftRole.Unattached, 7), (node.Role, node.Epoch));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 7, new(10, 3)));
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 2, 7, new(99, 6)));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 7, new(10, 3)));
    }

    [Fact]
    public void A_vote_is_persisted_before_the_response()
    {
        var node = Leader();
        var reply = node.VoteRequested(new Candidacy(Key(2), 7, OwnLog, null, false), OwnLog);
        Assert.True(reply.VoteGranted);
        Assert.Contains(new RaftAction.Persist(new ElectionState(7, null, Key(2))), reply.Actions);
        Assert.Contains(reply.Actions, a => a is RaftAction.AwaitElection);
    }

    [Fact]
    public void Granting_a_pre_vote_does_not_record_a_vote()
    {
        var node = Leader();
        RequestVote(node, 2, 7, new(9, 3));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 2, 7, OwnLog, preVote: true));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 7, OwnLog, preVote: true));
        Assert.Null(node.VotedFor);
    }

    [Theory]
    [InlineData(3, 2, 3, 10, ErrorCode.InvalidRequest)]
    [InlineData(9, 2, 9, 10, ErrorCode.InvalidRequest)]
    [InlineData(9, 2, 3, -1, ErrorCode.InvalidRequest)]
    [InlineData(9, -1, 3, 10, ErrorCode.InvalidRequest)]
    [InlineData(int.MaxValue, 2, 3, 10, ErrorCode.InvalidRequest)]
    [InlineData(2, 2, 1, 10, ErrorCode.FencedLeaderEpoch)]
    public void Invalid_and_stale_vote_requests_are_rejected(int epoch, int id, int lastEpoch, long offset, ErrorCode error)
    {
        var node = Leader();
        Assert.Equal((error, false), RequestVote(node, id, epoch, new(offset, lastEpoch)));
        Assert.Equal((RaftRole.Leader, 4), (node.Role, node.Epoch));
    }

    [Fact]
    public void A_vote_request_addressed_to_another_replica_is_rejected()
    {
        var reply = Leader().VoteRequested(new Candidacy(Key(2), 7, OwnLog, new ReplicaKey(1, new Uuid(9, 9)), false), OwnLog);
        Assert.Equal((ErrorCode.InvalidVoterKey, false), (reply.Error, reply.VoteGranted));
    }

    [Fact]
    public void A_leader_with_a_higher_epoch_is_followed_until_the_fetch_timeout()
    {
        var node = Leader();
        Assert.Equal(ErrorCode.FencedLeaderEpoch, node.EpochBegun(2, 3, null).Error);
        Assert.Equal(ErrorCode.UnknownServerError, node.EpochBegun(2, 4, null).Error);
        var reply = node.EpochBegun(2, 6, Key(1));
        Assert.Equal((ErrorCode.None, RaftRole.Follower), (reply.Error, node.Role));
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.LeaderSilence), reply.Actions);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, node.CheckLeads(6));
        Assert.Empty(node.ElectionTimedOut(5));
        Assert.Contains(new RaftAction.LeaderChanged(new LeaderAndEpoch(1, 7)), node.ElectionTimedOut(6));
    }

    [Fact]
    public void EndQuorumEpoch_shortens_the_election_timeout()
    {
        var node = Leader();
        node.EpochBegun(2, 6, null);
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.Moment), node.EpochEnded(2, 6, [1, 3]).Actions);
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.BackOff, 1), node.EpochEnded(2, 6, [3]).Actions);
    }

    [Fact]
    public void A_follower_rejects_pre_votes_while_it_has_contact_with_its_leader()
    {
        var node = Leader();
        node.EpochBegun(2, 6, null);
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 6, OwnLog, preVote: true));
        node.LeaderHeard(6);
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 3, 6, OwnLog, preVote: true));
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.Moment), node.LeaderLost(6));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 6, OwnLog, preVote: true));
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 3, 6, OwnLog));
    }

    /// <summary>The candidate may not have replicated the record that removed this node from the voter set.</summary>
    [Fact]
    public void An_observer_rejects_pre_votes_until_its_fetch_timeout_expires()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 3, VoterSet.Of(new Voter(Key(2), [], 0, 1), new Voter(Key(3), [], 0, 1)));
        node.EpochBegun(2, 6, null);
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.LeaderSilence), node.LeaderHeard(6));
        Assert.Equal((ErrorCode.None, false), RequestVote(node, 3, 6, OwnLog, preVote: true));
        Assert.Empty(node.ElectionTimedOut(6));
        Assert.Equal((ErrorCode.None, true), RequestVote(node, 3, 6, OwnLog, preVote: true));
        Assert.Equal(RaftRole.Follower, node.Role);
    }

    /// <summary>
    /// Invariants: epochs never decrease, a vote never changes within an epoch, and a node never leads an epoch in which it voted for another.
    /// </summary>
    [Fact]
    public void A_node_votes_at_most_once_per_epoch_under_random_requests()
    {
        for (var seed = 1; seed <= 500; seed++)
        {
            var random = new Random(seed);
            var node = Leader();
            var votes = new Dictionary<int, ReplicaKey>();
            for (var step = 0; step < 60; step++)
            {
                var before = node.Epoch;
                var (id, epoch) = (1 + random.Next(4), Math.Max(0, node.Epoch + random.Next(-1, 3)));
                switch (random.Next(4))
                {
                    case 0:
                        var request = new Candidacy(Key(id), epoch, new(random.Next(20), random.Next(5)), null, random.Next(3) == 0);
                        if (node.VoteRequested(request, OwnLog) is { VoteGranted: true } && !request.IsPreVote)
                        {
                            Assert.True(votes.TryAdd(epoch, Key(id)) || votes[epoch] == Key(id), $"seed {seed}: two votes in epoch {epoch}");
                        }
                        break;
                    case 1:
                        node.EpochBegun(id, epoch, null);
                        break;
                    case 2:
                        node.EpochEnded(id, epoch, []);
                        break;
                    case 3:
                        node.ElectionTimedOut(epoch);
                        break;
                }
                Assert.True(node.Epoch >= before, $"seed {seed}: the epoch went back from {before} to {node.Epoch}");
                Assert.True(
                    node.Role != RaftRole.Leader || !votes.ContainsKey(node.Epoch),
                    $"seed {seed}: leads epoch {node.Epoch} and voted for another in it"
                );
            }
        }
    }

    private static (ErrorCode Error, bool Granted) RequestVote(RaftNode node, int id, int epoch, OffsetAndEpoch log, bool preVote = false)
    {
        var reply = node.VoteRequested(new Candidacy(Key(id), epoch, log, null, preVote), OwnLog);
        return (reply.Error, reply.VoteGranted);
    }

    /// <summary>The only voter, leading epoch 4.</summary>
    private static RaftNode Leader()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 3, VoterSet.Of(new Voter(Key(1), [], 0, 1)));
        node.EpochStarted(9);
        node.Flushed(10);
        return node;
    }

    private static ReplicaKey Key(int id) => new(id, new Uuid(1, id));
}
