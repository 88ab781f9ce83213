using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Tests;

public sealed class RaftNodeTests
{
    [Fact]
    public void The_only_voter_immediately_becomes_leader_of_the_next_epoch()
    {
        var node = new RaftNode(Key(1));
        var actions = node.Initialize(ElectionState.Initial, 0, Voters(1));
        Assert.Collection(
            actions,
            a => Assert.Equal(new RaftAction.Persist(new ElectionState(1, null, Key(1))), a),
            a => Assert.Equal(new RaftAction.Persist(new ElectionState(1, 1, null)), a),
            a => Assert.Equal(1, Assert.IsType<RaftAction.StartEpoch>(a).Epoch),
            a => Assert.Equal(new RaftAction.LeaderChanged(new LeaderAndEpoch(1, 1)), a)
        );
    }

    [Fact]
    public void A_restarted_leader_does_not_resume_its_old_epoch()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(new ElectionState(7, 1, null), 7, Voters(1));
        Assert.Equal(new LeaderAndEpoch(1, 8), node.LeaderAndEpoch);
    }

    [Fact]
    public void A_node_that_lost_its_quorum_state_starts_above_the_last_epoch_in_its_log()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 12, Voters(1));
        Assert.Equal(13, node.Epoch);
    }

    [Fact]
    public void Nothing_is_committed_until_the_first_record_of_the_current_epoch_is_flushed()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 0, Voters(1));
        node.EpochStarted(40);
        Assert.Empty(node.Flushed(40));
        Assert.Null(node.HighWatermark);
        Assert.Equal([new RaftAction.AdvanceHighWatermark(41)], node.Flushed(41));
    }

    [Fact]
    public void An_election_among_three_voters_requires_two_votes()
    {
        var node = new RaftNode(Key(1));
        Assert.Contains(new RaftAction.AwaitElection(ElectionWait.Election), node.Initialize(ElectionState.Initial, 0, Voters(1, 2, 3)));
        var request = Assert.Single(node.StartElection().OfType<RaftAction.RequestVotes>());
        Assert.Equal([2, 3], request.Voters.Select(v => v.Id));
        Assert.Empty(node.VoteAnswered(Key(3), 1, isPreVote: false, granted: false));
        Assert.Contains(new RaftAction.LeaderChanged(new LeaderAndEpoch(1, 1)), node.VoteAnswered(Key(2), 1, isPreVote: false, granted: true));
    }

    [Fact]
    public void A_leader_removed_from_the_voter_set_discovers_and_follows_the_next_leader()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 0, Voters(1));
        node.ChangeVoters(Voters(2, 3));
        node.Resign();
        Assert.Equal((RaftRole.Unattached, null), (node.Role, node.LeaderId));
        node.ObserveEpoch(2, 3);
        Assert.Equal((RaftRole.Follower, 3), (node.Role, node.LeaderId));
    }

    [Fact]
    public void The_epoch_is_not_bumped_until_a_majority_grants_the_pre_vote()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(new ElectionState(4, 2, null), 4, Voters(1, 2, 3));
        node.LeaderHeard(4);
        var request = Assert.Single(node.ElectionTimedOut(4).OfType<RaftAction.RequestVotes>());
        Assert.Equal((4, true, 4), (request.Epoch, request.IsPreVote, node.Epoch));
        node.VoteAnswered(Key(2), 4, isPreVote: true, granted: false);
        Assert.Contains(node.VoteAnswered(Key(3), 4, isPreVote: true, granted: false), a =>
            a is RaftAction.AwaitElection { Wait: ElectionWait.BackOff, Step: 1 }
        );
        Assert.Equal((RaftRole.Follower, new LeaderAndEpoch(2, 4)), (node.Role, node.LeaderAndEpoch));
        node.ElectionTimedOut(4);
        Assert.Contains(node.VoteAnswered(Key(3), 4, isPreVote: true, granted: true), a => a is RaftAction.RequestVotes { Epoch: 5, IsPreVote: false });
    }

    [Fact]
    public void A_leader_resigns_if_a_majority_stops_fetching()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 0, Voters(1, 2, 3));
        node.StartElection();
        node.VoteAnswered(Key(2), 1, isPreVote: false, granted: true);
        node.EpochStarted(0);
        node.Fetched(Key(3), 0, 1, nowMs: 50);
        Assert.Empty(node.CheckQuorum(sinceMs: 50));
        Assert.NotEmpty(node.CheckQuorum(sinceMs: 51));
        Assert.Equal((RaftRole.Resigned, null), (node.Role, node.LeaderId));
    }

    [Fact]
    public void A_leader_steps_down_when_it_observes_a_higher_epoch()
    {
        var node = new RaftNode(Key(1));
        node.Initialize(ElectionState.Initial, 0, Voters(1, 2, 3));
        node.StartElection();
        node.VoteAnswered(Key(2), 1, isPreVote: false, granted: true);
        node.ObserveEpoch(5, 3);
        Assert.Equal(RaftRole.Follower, node.Role);
        Assert.Equal(new LeaderAndEpoch(3, 5), node.LeaderAndEpoch);
        Assert.Empty(node.Flushed(100));
    }

    /// <summary>Invariants: the high watermark never decreases and never exceeds the offset flushed by a majority.</summary>
    [Fact]
    public void The_high_watermark_is_the_highest_offset_flushed_by_a_majority_regardless_of_flush_order()
    {
        for (var seed = 1; seed <= 500; seed++)
        {
            var random = new Random(seed);
            int[] ids = [.. Enumerable.Range(1, 1 + random.Next(5))];
            var node = new RaftNode(Key(1));
            node.Initialize(ElectionState.Initial, 0, Voters(ids));
            if (ids.Length > 1)
            {
                node.StartElection();
                foreach (var id in ids.Skip(1))
                    node.VoteAnswered(Key(id), 1, isPreVote: false, granted: true);
            }
            var start = random.Next(100);
            node.EpochStarted(start);
            var flushed = ids.ToDictionary(id => id, _ => 0L);
            var last = -1L;
            for (var step = 0; step < 60; step++)
            {
                var id = ids[random.Next(ids.Length)];
                flushed[id] += random.Next(20);
                _ = id == 1 ? node.Flushed(flushed[id]) : node.Fetched(Key(id), flushed[id], flushed[1], step);
                var majority = flushed.Values.OrderDescending().ElementAt(ids.Length / 2);
                var highWatermark = node.HighWatermark ?? -1;
                Assert.True(highWatermark >= last, $"seed {seed}: the high watermark went back from {last} to {highWatermark}");
                Assert.True(highWatermark <= majority, $"seed {seed}: {highWatermark} is committed, but a majority has only {majority}");
                Assert.True(majority <= start || highWatermark == majority, $"seed {seed}: a majority has {majority}, but only {highWatermark} is committed");
                last = highWatermark;
            }
        }
    }

    [Theory]
    [InlineData(
        (short)0,
        "{\"clusterId\":\"\",\"leaderId\":1,\"leaderEpoch\":1,\"votedId\":-1,\"appliedOffset\":0,\"currentVoters\":[{\"voterId\":1}],\"data_version\":0}"
    )]
    [InlineData((short)1, "{\"leaderId\":1,\"leaderEpoch\":1,\"votedId\":-1,\"votedDirectoryId\":\"AAAAAAAAAAAAAAAAAAAAAA\",\"data_version\":1}")]
    public void The_quorum_state_file_matches_the_Apache_Kafka_format(short kraftVersion, string json)
    {
        var state = new ElectionState(1, 1, null);
        var bytes = state.ToJson(kraftVersion, Voters(1));
        Assert.Equal(json, System.Text.Encoding.UTF8.GetString(bytes));
        Assert.Equal(state, ElectionState.FromJson(bytes));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("{\"leaderId\":1,\"leaderEpoch\":1,\"votedId\":-1,\"data_version\":7}")]
    public void A_damaged_quorum_state_file_is_rejected(string json) =>
        Assert.Throws<InvalidDataException>(() => ElectionState.FromJson(System.Text.Encoding.UTF8.GetBytes(json)));

    private static ReplicaKey Key(int id) => new(id, new Uuid(1, id));

    private static VoterSet Voters(params int[] ids) => VoterSet.Of(ids.Select(id => new Voter(Key(id), [], 0, 1)));
}
