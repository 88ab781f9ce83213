namespace Barnabas.Raft.Quorum;

/// <summary>The kind of timeout after which a replica starts an election.</summary>
public enum ElectionWait
{
    /// <summary>The fetch timeout, used by a follower.</summary>
    LeaderSilence,

    /// <summary>The election timeout, used when there is no leader or an election is in progress.</summary>
    Election,

    /// <summary>A short delay that differs between replicas, used after the leader has exited or resigned.</summary>
    Moment,

    /// <summary>
    /// A backoff that avoids repeated split votes. It grows with the number of lost elections, or with this voter's position in the resigning leader's list of
    /// successors.
    /// </summary>
    BackOff,
}

/// <summary>An action that the state machine returns for its driver to execute, in order.</summary>
public closed record RaftAction
{
    /// <summary>Persist the election state before executing any later action.</summary>
    /// <param name="State">The state to persist.</param>
    public sealed record Persist(ElectionState State) : RaftAction;

    /// <summary>Append and flush the control batch that starts a leader's epoch, and notify the other voters.</summary>
    /// <param name="Epoch">The epoch.</param>
    /// <param name="GrantingVoters">The voters that elected this node.</param>
    public sealed record StartEpoch(int Epoch, IReadOnlyList<ReplicaKey> GrantingVoters) : RaftAction;

    /// <summary>Ask the other voters for their vote.</summary>
    /// <param name="Epoch">The election epoch; the current epoch for a pre-vote.</param>
    /// <param name="Voters">The voters to ask.</param>
    /// <param name="IsPreVote">Whether this is a pre-vote (KIP-996).</param>
    public sealed record RequestVotes(int Epoch, IReadOnlyList<ReplicaKey> Voters, bool IsPreVote) : RaftAction;

    /// <summary>Call <see cref="RaftNode.ElectionTimedOut"/> after a timeout. Replaces any earlier timer.</summary>
    /// <param name="Wait">The kind of timeout.</param>
    /// <param name="Step">The backoff step, starting at 1.</param>
    public sealed record AwaitElection(ElectionWait Wait, int Step = 0) : RaftAction;

    /// <summary>Records below the offset are committed.</summary>
    /// <param name="Offset">The new high watermark.</param>
    public sealed record AdvanceHighWatermark(long Offset) : RaftAction;

    /// <summary>Leader or epoch changed.</summary>
    /// <param name="Leader">The new leader and epoch.</param>
    public sealed record LeaderChanged(LeaderAndEpoch Leader) : RaftAction;
}
