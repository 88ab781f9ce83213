using Barnabas.Protocol;

namespace Barnabas.Raft.Quorum;

/// <content>Leader state: replica progress, the high watermark and the quorum check.</content>
public sealed partial class RaftNode
{
    /// <summary>Records the offset of the control batch that starts this leader's epoch.</summary>
    public void EpochStarted(long baseOffset)
    {
        if (Role != RaftRole.Leader)
            throw new InvalidOperationException($"Node {Self.Id} does not lead epoch {Epoch}.");
        EpochStartOffset = baseOffset;
        _flushedOffset = -1;
    }

    /// <summary>Records that this node has flushed its log up to an offset (exclusive).</summary>
    public IReadOnlyList<RaftAction> Flushed(long endOffset)
    {
        if (Role != RaftRole.Leader || endOffset <= _flushedOffset)
            return [];
        _flushedOffset = endOffset;
        return AdvanceToMajority();
    }

    /// <summary>Records a replica's fetch, which acknowledges that it has flushed all records below the offset.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="offset">The fetch offset. The replica's log matches the leader's up to this offset.</param>
    /// <param name="ownEndOffset">This node's log end offset.</param>
    /// <param name="nowMs">The time.</param>
    public IReadOnlyList<RaftAction> Fetched(ReplicaKey replica, long offset, long ownEndOffset, long nowMs)
    {
        if (Role != RaftRole.Leader || replica.Id < 0 || replica.Id == Self.Id)
            return [];
        _progress.RecordFetch(replica, offset, ownEndOffset, _voters, nowMs);
        return _voters.IsVoter(replica) ? AdvanceToMajority() : [];
    }

    /// <summary>Records a snapshot fetch. It counts for <see cref="CheckQuorum"/>, so that a long download does not make the leader resign.</summary>
    internal void SnapshotFetched(ReplicaKey replica, long nowMs)
    {
        if (Role == RaftRole.Leader && _voters.IsVoter(replica))
            _progress.RecordContact(_voters.Voters[replica.Id].Key, nowMs);
    }

    /// <summary>Resigns unless a majority of the voters has fetched since the given time, because they may have elected another leader.</summary>
    public IReadOnlyList<RaftAction> CheckQuorum(long sinceMs) =>
        Role == RaftRole.Leader && _voters.Voters.Count - _progress.SilentSince(_voters, Self, sinceMs).Count <= _voters.Voters.Count / 2 ? Resign() : [];

    /// <summary>Returns the voters that have not fetched since the given time and therefore need BeginQuorumEpoch.</summary>
    public IReadOnlyList<Voter> SilentVoters(long sinceMs) => Role == RaftRole.Leader ? _progress.SilentSince(_voters, Self, sinceMs) : [];

    /// <summary>Resigns as leader of the current epoch.</summary>
    public IReadOnlyList<RaftAction> Resign()
    {
        if (Role != RaftRole.Leader)
            return [];
        Role = IsVoter ? RaftRole.Resigned : RaftRole.Unattached;
        LeaderId = null;
        EpochStartOffset = -1;
        return IsVoter ? [new RaftAction.LeaderChanged(LeaderAndEpoch), ResetElectionTimer()] : [new RaftAction.LeaderChanged(LeaderAndEpoch)];
    }

    /// <summary>Returns the preferred successors: the other voters, by descending log end offset.</summary>
    public IReadOnlyList<ReplicaKey> Successors() =>
        [.. _voters.Voters.Values.Select(voter => voter.Key).Where(key => key.Id != Self.Id).OrderByDescending(key => _progress.Of(key)?.LogEndOffset ?? -1)];

    /// <summary>Returns the replication progress of the voters and observers.</summary>
    /// <param name="ownEndOffset">This node's log end offset.</param>
    /// <param name="nowMs">The time.</param>
    public (IReadOnlyList<ReplicaDescription> Voters, IReadOnlyList<ReplicaDescription> Observers) Describe(long ownEndOffset, long nowMs)
    {
        List<ReplicaDescription> voters = [];
        foreach (var voter in _voters.Voters.Values)
        {
            voters.Add(
                voter.Key.Id == Self.Id
                    ? new ReplicaDescription(voter.Key, ownEndOffset, nowMs, nowMs)
                    : _progress.Of(voter.Key) ?? new ReplicaDescription(voter.Key, -1, -1, -1)
            );
        }
        return (voters, Role == RaftRole.Leader ? _progress.Observers(_voters, nowMs) : []);
    }

    /// <summary>Returns a replica's progress, or null if it has not fetched from this leader.</summary>
    public ReplicaDescription? Find(ReplicaKey replica) => Role == RaftRole.Leader ? _progress.Of(replica) : null;

    /// <summary>Checks that this node is the leader of the given epoch.</summary>
    /// <returns>The error code, or null if it is the leader.</returns>
    public ErrorCode? CheckLeads(int epoch) =>
        epoch < Epoch ? ErrorCode.FencedLeaderEpoch
        : epoch > Epoch ? ErrorCode.UnknownLeaderEpoch
        : Role != RaftRole.Leader ? ErrorCode.NotLeaderOrFollower
        : null;

    private IReadOnlyList<RaftAction> AdvanceToMajority()
    {
        var majority = _progress.MajorityOffset(_voters, Self, _flushedOffset);
        return EpochStartOffset < 0 || majority <= EpochStartOffset ? [] : Advance(majority);
    }

    private IReadOnlyList<RaftAction> Advance(long offset)
    {
        if (offset <= (HighWatermark ?? -1))
            return [];
        HighWatermark = offset;
        return [new RaftAction.AdvanceHighWatermark(offset)];
    }
}
