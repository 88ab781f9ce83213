namespace Barnabas.Raft.Quorum;

/// <summary>Tallies the votes of one election or pre-vote.</summary>
internal sealed class Ballot
{
    private readonly VoterSet _voters;
    private readonly HashSet<int> _granting = [];
    private readonly HashSet<int> _rejecting = [];

    /// <summary>Begins an election with the candidate's own vote.</summary>
    internal Ballot(VoterSet voters, ReplicaKey candidate)
    {
        _voters = voters;
        _granting.Add(candidate.Id);
    }

    internal bool IsWon => _granting.Count > _voters.Voters.Count / 2;

    /// <summary>Whether a majority is no longer possible.</summary>
    internal bool IsLost => _voters.Voters.Count - _rejecting.Count <= _voters.Voters.Count / 2;

    internal IReadOnlyList<ReplicaKey> Granting => [.. _voters.Voters.Values.Select(voter => voter.Key).Where(key => _granting.Contains(key.Id))];

    internal void Count(ReplicaKey voter, bool granted)
    {
        if (!_voters.IsVoter(voter))
            return;
        // The latest response wins: a voter rejects while it has contact with a leader, and may grant after losing it.
        (granted ? _rejecting : _granting).Remove(voter.Id);
        (granted ? _granting : _rejecting).Add(voter.Id);
    }
}
