using Barnabas.Protocol;

namespace Barnabas.Raft.Quorum;

/// <summary>The parameters of a vote request.</summary>
/// <param name="Candidate">The replica that requests the vote.</param>
/// <param name="Epoch">The election epoch; the candidate's current epoch for a pre-vote.</param>
/// <param name="Log">The epoch of its last record, and its log end offset.</param>
/// <param name="Addressee">The intended voter, or null if not specified.</param>
/// <param name="IsPreVote">Whether this is a pre-vote (KIP-996).</param>
public sealed record Candidacy(ReplicaKey Candidate, int Epoch, OffsetAndEpoch Log, ReplicaKey? Addressee, bool IsPreVote);

/// <summary>The result of handling another replica's request.</summary>
/// <param name="Error">The response's error code.</param>
/// <param name="Actions">The actions that the driver must execute before responding.</param>
/// <param name="VoteGranted">Whether the vote for a <see cref="Candidacy"/> was granted.</param>
public sealed record RaftReply(ErrorCode Error, IReadOnlyList<RaftAction> Actions, bool VoteGranted = false);

/// <content>Handles requests from other replicas (KIP-595, KIP-853, KIP-996) as Apache Kafka does.</content>
public sealed partial class RaftNode
{
    /// <summary>Handles a vote or pre-vote request.</summary>
    /// <param name="asked">The request.</param>
    /// <param name="ownLog">The epoch of this node's last record, and its log end offset.</param>
    public RaftReply VoteRequested(Candidacy asked, OffsetAndEpoch ownLog)
    {
        var hasInvalidLogEpoch = asked.IsPreVote ? asked.Log.Epoch > asked.Epoch : asked.Log.Epoch >= asked.Epoch;
        if (hasInvalidLogEpoch || asked.Log.Offset < 0 || asked.Log.Epoch < 0)
            return new RaftReply(ErrorCode.InvalidRequest, []);
        if (ValidateRequest(asked.Candidate.Id, asked.Epoch) is { } error)
            return new RaftReply(error, []);
        List<RaftAction> actions = [.. asked.Epoch > Epoch ? ObserveEpoch(asked.Epoch, null) : []];
        if (!IsAddressedToSelf(asked.Addressee))
            return new RaftReply(ErrorCode.InvalidVoterKey, actions);
        var granted = CanGrantVote(asked, asked.Log >= ownLog);
        if (granted && !asked.IsPreVote && VotedFor is null)
        {
            VotedFor = asked.Candidate;
            // Persist the vote before responding, so that a restart cannot cause a second vote in this epoch.
            actions.Add(new RaftAction.Persist(new ElectionState(Epoch, null, VotedFor)));
            if (IsVoter)
                actions.Add(ResetElectionTimer());
        }
        return new RaftReply(ErrorCode.None, actions, granted);
    }

    /// <summary>Handles BeginQuorumEpoch from a leader.</summary>
    public RaftReply EpochBegun(int leaderId, int epoch, ReplicaKey? addressee)
    {
        if (ValidateRequest(leaderId, epoch) is { } error)
            return new RaftReply(error, []);
        if (!IsConsistent(leaderId, epoch))
            return new RaftReply(ErrorCode.UnknownServerError, []);
        // The request proves that the leader is alive, so a prospective candidate returns to following it.
        var actions = epoch == Epoch && Role == RaftRole.Prospective && LeaderId == leaderId ? ResumeFollowing() : ObserveEpoch(epoch, leaderId);
        return new RaftReply(IsAddressedToSelf(addressee) ? ErrorCode.None : ErrorCode.InvalidVoterKey, actions);
    }

    /// <summary>Handles EndQuorumEpoch from a resigning leader, which allows an election without waiting for the fetch timeout.</summary>
    /// <param name="leaderId">The leader.</param>
    /// <param name="epoch">Its epoch.</param>
    /// <param name="successors">The preferred successors, in order. A voter that is not listed waits longest.</param>
    public RaftReply EpochEnded(int leaderId, int epoch, IReadOnlyList<int> successors)
    {
        if (ValidateRequest(leaderId, epoch) is { } error)
            return new RaftReply(error, []);
        if (!IsConsistent(leaderId, epoch))
            return new RaftReply(ErrorCode.UnknownServerError, []);
        List<RaftAction> actions = [.. ObserveEpoch(epoch, leaderId)];
        if (Role == RaftRole.Follower && LeaderId == leaderId)
        {
            _hasLeaderContact = false;
            var rank = 0;
            while (rank < successors.Count && successors[rank] != Self.Id)
                rank++;
            if (IsVoter)
                actions.Add(rank == 0 ? new RaftAction.AwaitElection(ElectionWait.Moment) : new RaftAction.AwaitElection(ElectionWait.BackOff, rank));
        }
        return new RaftReply(ErrorCode.None, actions);
    }

    private ErrorCode? ValidateRequest(int remoteId, int epoch) =>
        epoch < Epoch ? ErrorCode.FencedLeaderEpoch
        // Reject the maximum epoch, because no election could follow it.
        : remoteId < 0 || epoch == int.MaxValue ? ErrorCode.InvalidRequest
        : null;

    /// <summary>
    /// Whether the leader that another replica reports for an epoch agrees with this node's state. False if the epoch has a different known leader, or if this
    /// node is wrongly reported as the leader.
    /// </summary>
    private bool IsConsistent(int leaderId, int epoch) =>
        leaderId == Self.Id ? epoch == Epoch && Role == RaftRole.Leader : epoch > Epoch || LeaderId is null || LeaderId == leaderId;

    private bool IsAddressedToSelf(ReplicaKey? addressee) =>
        addressee is not { } key || (key.Id == Self.Id && (key.DirectoryId == Uuid.Zero || key.DirectoryId == Self.DirectoryId));

    private bool CanGrantVote(Candidacy request, bool isUpToDate) =>
        Role switch
        {
            RaftRole.Leader => false,
            RaftRole.Follower => request.IsPreVote && isUpToDate && !_hasLeaderContact,
            RaftRole.Candidate or RaftRole.Resigned => request.IsPreVote && isUpToDate,
            _ when request.IsPreVote => isUpToDate,
            _ when VotedFor is { } voted => voted.Id == request.Candidate.Id
                && (voted.DirectoryId == Uuid.Zero || voted.DirectoryId == request.Candidate.DirectoryId),
            _ => LeaderId is null && isUpToDate,
        };
}
