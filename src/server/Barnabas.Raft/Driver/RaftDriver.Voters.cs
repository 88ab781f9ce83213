using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>Voter set changes (KIP-853).</content>
public sealed partial class RaftDriver
{
    private const short MaxKRaftVersion = 1;

    // The directory with which each static voter last fetched from this node, and the epoch of that fetch.
    private readonly ConcurrentDictionary<int, (int Epoch, Uuid Directory)> _staticVoterDirectories = new();

    /// <summary>The entry that this node should have in the voter set.</summary>
    public Voter Self => new(_node.Self, _options.Endpoints, 0, MaxKRaftVersion);

    /// <inheritdoc/>
    public VoterSet UpdatedVoters => VoterSet.Of(_history.Latest.Voters.Values.Select(WithKnownDirectory));

    /// <inheritdoc/>
    public long ScheduleVoters(int epoch, short? kraftVersion, VoterSet voters) =>
        Schedule(epoch, offset => new PendingAppend.Voters(epoch, offset, kraftVersion, voters));

    // Only versions that support kraft.version 1 send their directory in Fetch.
    private Voter WithKnownDirectory(Voter voter) =>
        voter.Key.Id == _options.NodeId ? Self
        : voter.Key.DirectoryId == Uuid.Zero && _staticVoterDirectories.TryGetValue(voter.Key.Id, out var seen) && seen.Epoch == LeaderAndEpoch.Epoch
            ? voter with
            {
                Key = new ReplicaKey(voter.Key.Id, seen.Directory),
                MaxKRaftVersion = MaxKRaftVersion,
            }
        : voter;

    private void RecordStaticVoterDirectory(ReplicaKey replica)
    {
        if (_history.KRaftVersion == 0 && _node.Voters.IsVoter(replica))
            _staticVoterDirectories[replica.Id] = (_node.Epoch, replica.DirectoryId);
    }

    /// <summary>A dynamic quorum stores its voters in the log, so an edit of controller.quorum.voters changes nothing.</summary>
    private void WarnIfStaticVotersDiffer()
    {
        var (configured, stored) = (_options.StaticVoters.Voters, _history.Latest.Voters);
        if (_history.KRaftVersion == 0 || configured.Count == 0 || _options.Endpoints.Count == 0 || (configured.Count, stored.Count) == (1, 1))
            return;
        if (configured.Count == stored.Count && configured.Values.All(IsStored))
            return;
        var voters = stored.Values.SelectMany(voter => voter.Endpoints.Take(1).Select(endpoint => $"{voter.Key.Id}@{endpoint.Host}:{endpoint.Port}"));
        RaftDriverLogMessages.StaticVotersIgnored(_logger, string.Join(',', voters));

        bool IsStored(Voter voter) =>
            stored.TryGetValue(voter.Key.Id, out var known)
            && voter.Endpoints.All(endpoint => known.Endpoints.Any(other => (other.Host, other.Port) == (endpoint.Host, endpoint.Port)));
    }

    private void Apply(PendingAppend.Voters change)
    {
        var wasAlone = _node.Voters.IsOnlyVoter(_node.Self);
        if (change.KRaftVersion is { } version)
            _history.AddVersion(change.BaseOffset, version);
        _history.AddVoters(change.LastOffset, change.Set);
        ExecuteActions(_node.ChangeVoters(change.Set));
        // A sole voter runs no quorum check, so start it now.
        if (wasAlone)
            StartQuorumChecks();
        RaftDriverLogMessages.VotersChanged(_logger, change.Set.Voters.Count, _history.KRaftVersion, change.LastOffset);
    }
}
