namespace Barnabas.Raft.Quorum;

/// <summary>The role of a replica in the current epoch.</summary>
public enum RaftRole
{
    /// <summary>Has no known leader.</summary>
    Unattached,

    /// <summary>Is requesting pre-votes (KIP-996).</summary>
    Prospective,

    /// <summary>Is requesting votes.</summary>
    Candidate,

    /// <summary>Is the leader.</summary>
    Leader,

    /// <summary>Follows a leader.</summary>
    Follower,

    /// <summary>Was the leader of this epoch and is waiting for the next election. A leader that is no longer a voter becomes unattached instead.</summary>
    Resigned,
}

/// <summary>
/// One replica of the quorum as a pure state machine: every event returns the actions that the driver carries out in
/// order. No I/O, no clock, no locks. An epoch rises by one at each election this node starts; a leader's high
/// watermark is the offset that a majority of the voters has flushed, and is known only once it has passed the start
/// of the leader's own epoch (Raft, section 5.4.2).
/// </summary>
public sealed partial class RaftNode(ReplicaKey self)
{
    private readonly ReplicaProgress _progress = new();
    private VoterSet _voters = VoterSet.Empty;
    private Ballot? _ballot;
    private int _lostElections;
    private long _flushedOffset;

    // Whether this node is in contact with the current leader. Pre-votes are rejected while this is set.
    private bool _hasLeaderContact;

    /// <summary>This replica.</summary>
    public ReplicaKey Self { get; } = self;

    /// <summary>The role in the current epoch.</summary>
    public RaftRole Role { get; private set; } = RaftRole.Unattached;

    /// <summary>The current epoch.</summary>
    public int Epoch { get; private set; }

    /// <summary>The leader of the current epoch, or null.</summary>
    public int? LeaderId { get; private set; }

    /// <summary>The candidate that this node voted for in the current epoch.</summary>
    public ReplicaKey? VotedFor { get; private set; }

    /// <summary>The first offset that is not committed, or null while not known.</summary>
    public long? HighWatermark { get; private set; }

    /// <summary>The start offset of this leader's epoch, or -1 if this node is not the leader.</summary>
    public long EpochStartOffset { get; private set; } = -1;

    /// <summary>The current voter set.</summary>
    public VoterSet Voters => _voters;

    /// <summary>Whether this node is a voter.</summary>
    public bool IsVoter => _voters.IsVoter(Self);

    /// <summary>Whether this node's log has lost records that may be committed. Such a node does not start elections.</summary>
    internal bool IsMissingRecords { get; set; }

    /// <summary>Leader and epoch.</summary>
    public LeaderAndEpoch LeaderAndEpoch => new(LeaderId, Epoch);

    /// <summary>Restores the persisted state at startup.</summary>
    /// <param name="persisted">The content of quorum-state, or the initial state.</param>
    /// <param name="lastEpochInLog">The epoch of the last record in log or snapshot: the current epoch is no lower.</param>
    /// <param name="voters">The voters.</param>
    public IReadOnlyList<RaftAction> Initialize(ElectionState persisted, int lastEpochInLog, VoterSet voters)
    {
        _voters = voters;
        if (persisted.Epoch < lastEpochInLog)
        {
            // The log is ahead of a quorum-state file that was lost: its epochs must not be used again.
            Epoch = lastEpochInLog;
        }
        else
        {
            Epoch = persisted.Epoch;
            VotedFor = persisted.VotedFor;
            LeaderId = persisted.LeaderId;
        }
        if (LeaderId == Self.Id)
        {
            // A restarted leader may have lost unflushed records, so it must not resume leadership in its old epoch.
            Role = IsVoter ? RaftRole.Resigned : RaftRole.Unattached;
            LeaderId = null;
        }
        else
        {
            Role = LeaderId is null ? RaftRole.Unattached : RaftRole.Follower;
        }
        if (_voters.IsOnlyVoter(Self) && !IsMissingRecords)
            return StartElection();
        return IsVoter ? [new RaftAction.LeaderChanged(LeaderAndEpoch), ResetElectionTimer()] : [new RaftAction.LeaderChanged(LeaderAndEpoch)];
    }

    /// <summary>Handles the expiry of the <see cref="RaftAction.AwaitElection"/> timer.</summary>
    /// <param name="epoch">The epoch in which the timer was set.</param>
    public IReadOnlyList<RaftAction> ElectionTimedOut(int epoch)
    {
        if (epoch != Epoch || Role == RaftRole.Leader)
            return [];
        if (!IsVoter)
        {
            // Voters that have not replicated this node's removal may still need its vote.
            _hasLeaderContact = false;
            return [];
        }
        if (IsMissingRecords)
        {
            _hasLeaderContact = false;
            // The voters in its log may be outdated, so it looks for the leader itself.
            if (Role == RaftRole.Resigned)
                Role = RaftRole.Unattached;
            return [ResetElectionTimer()];
        }
        if (Role is RaftRole.Prospective or RaftRole.Candidate)
            return LoseElection();
        if (_voters.IsOnlyVoter(Self))
            return StartElection();
        Role = RaftRole.Prospective;
        _hasLeaderContact = false;
        return StartVoteRound([], isPreVote: true);
    }

    /// <summary>Starts an election in the next epoch; wins at once when this node is the only voter.</summary>
    /// <exception cref="InvalidOperationException">This node is not a voter or is already the leader.</exception>
    public IReadOnlyList<RaftAction> StartElection()
    {
        if (!IsVoter)
            throw new InvalidOperationException($"Node {Self.Id} is not a voter and cannot start an election.");
        if (Role == RaftRole.Leader)
            throw new InvalidOperationException($"Node {Self.Id} is already the leader of epoch {Epoch}.");
        Epoch = checked(Epoch + 1);
        Role = RaftRole.Candidate;
        LeaderId = null;
        VotedFor = Self;
        List<RaftAction> actions = [new RaftAction.Persist(new ElectionState(Epoch, null, Self))];
        if (!_voters.IsOnlyVoter(Self))
        {
            actions.Add(new RaftAction.LeaderChanged(LeaderAndEpoch));
            return StartVoteRound(actions, isPreVote: false);
        }
        BecomeLeader(actions, [Self]);
        return actions;
    }

    /// <summary>Handles a vote or pre-vote response.</summary>
    public IReadOnlyList<RaftAction> VoteAnswered(ReplicaKey voter, int epoch, bool isPreVote, bool granted)
    {
        if (epoch != Epoch || _ballot is not { } ballot || Role != (isPreVote ? RaftRole.Prospective : RaftRole.Candidate))
            return [];
        ballot.Count(voter, granted);
        if (ballot.IsLost)
            return LoseElection();
        if (!ballot.IsWon)
            return [];
        if (isPreVote)
            return StartElection();
        List<RaftAction> actions = [];
        BecomeLeader(actions, ballot.Granting);
        return actions;
    }

    /// <summary>Handles an epoch, and optionally its leader, reported by another replica.</summary>
    public IReadOnlyList<RaftAction> ObserveEpoch(int epoch, int? leaderId)
    {
        // A peer that names this node as the leader refers to an epoch from which it has resigned.
        if (leaderId == Self.Id)
            leaderId = null;
        if (epoch < Epoch)
            return [];
        if (epoch == Epoch && (leaderId is null || LeaderId is not null))
            return [];
        if (epoch > Epoch)
            VotedFor = null;
        Epoch = epoch;
        LeaderId = leaderId;
        Role = leaderId is null ? RaftRole.Unattached : RaftRole.Follower;
        EpochStartOffset = -1;
        _ballot = null;
        _hasLeaderContact = false;
        if (leaderId is not null)
            _lostElections = 0;
        List<RaftAction> actions = [new RaftAction.Persist(new ElectionState(Epoch, LeaderId, VotedFor)), new RaftAction.LeaderChanged(LeaderAndEpoch)];
        if (IsVoter)
            actions.Add(ResetElectionTimer());
        return actions;
    }

    /// <summary>Handles a fetch response from the leader, which resets the fetch timeout.</summary>
    public IReadOnlyList<RaftAction> LeaderHeard(int epoch)
    {
        if (epoch != Epoch || LeaderId is null || Role is not (RaftRole.Follower or RaftRole.Prospective))
            return [];
        _hasLeaderContact = true;
        return Role == RaftRole.Prospective ? ResumeFollowing() : [ResetElectionTimer()];
    }

    /// <summary>Handles a refused connection to the leader, which allows an election without waiting for the fetch timeout.</summary>
    public IReadOnlyList<RaftAction> LeaderLost(int epoch)
    {
        if (epoch != Epoch || Role != RaftRole.Follower || !_hasLeaderContact)
            return [];
        _hasLeaderContact = false;
        return IsVoter ? [new RaftAction.AwaitElection(ElectionWait.Moment)] : [];
    }

    /// <summary>Applies the leader's high watermark, capped at the local log end offset.</summary>
    public IReadOnlyList<RaftAction> LeaderCommitted(long highWatermark, long ownEndOffset) =>
        Role == RaftRole.Leader ? [] : Advance(Math.Min(highWatermark, ownEndOffset));

    /// <summary>Replaces the voter set with the one from a control record.</summary>
    public IReadOnlyList<RaftAction> ChangeVoters(VoterSet voters)
    {
        var wasVoter = IsVoter;
        _voters = voters;
        _progress.AdoptDirectories(voters);
        if (Role == RaftRole.Leader)
            return AdvanceToMajority();
        return IsVoter && !wasVoter ? [ResetElectionTimer()] : [];
    }

    private RaftAction.AwaitElection ResetElectionTimer() => new(Role == RaftRole.Follower ? ElectionWait.LeaderSilence : ElectionWait.Election);

    private List<RaftAction> StartVoteRound(List<RaftAction> actions, bool isPreVote)
    {
        _ballot = new Ballot(_voters, Self);
        actions.Add(new RaftAction.RequestVotes(Epoch, [.. _voters.Voters.Values.Select(voter => voter.Key).Where(key => key.Id != Self.Id)], isPreVote));
        actions.Add(new RaftAction.AwaitElection(ElectionWait.Election));
        return actions;
    }

    private IReadOnlyList<RaftAction> LoseElection()
    {
        _ballot = null;
        _lostElections++;
        // The other voters still have contact with the leader, so resume following it.
        if (Role == RaftRole.Prospective && LeaderId is not null)
            return ResumeFollowing();
        Role = RaftRole.Unattached;
        return [new RaftAction.AwaitElection(ElectionWait.BackOff, _lostElections)];
    }

    private IReadOnlyList<RaftAction> ResumeFollowing()
    {
        _ballot = null;
        Role = RaftRole.Follower;
        return [_hasLeaderContact ? ResetElectionTimer() : new RaftAction.AwaitElection(ElectionWait.BackOff, _lostElections)];
    }

    private void BecomeLeader(List<RaftAction> actions, IReadOnlyList<ReplicaKey> granting)
    {
        Role = RaftRole.Leader;
        LeaderId = Self.Id;
        // Kafka's file names the leader and drops the vote once there is one.
        VotedFor = null;
        _ballot = null;
        _lostElections = 0;
        _progress.Clear();
        actions.Add(new RaftAction.Persist(new ElectionState(Epoch, LeaderId, null)));
        actions.Add(new RaftAction.StartEpoch(Epoch, granting));
        actions.Add(new RaftAction.LeaderChanged(LeaderAndEpoch));
    }
}
