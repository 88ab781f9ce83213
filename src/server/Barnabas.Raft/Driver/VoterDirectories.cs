using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Tracks the directory ids of static voters for the upgrade to a dynamic quorum (KIP-853). Written on the Raft thread; reads are thread-safe.
/// </summary>
internal sealed class VoterDirectories(RaftOptions options, RaftNode node, VoterSetHistory history, QuorumStatus status)
{
    private const short MaxKRaftVersion = 1;

    // The directory with which each static voter last fetched from this node, and the epoch of that fetch.
    private readonly ConcurrentDictionary<int, (int Epoch, Uuid Directory)> _staticVoterDirectories = new();

    internal Voter Self => new(node.Self, options.Endpoints, 0, MaxKRaftVersion);

    internal VoterSet UpdatedVoters => VoterSet.Of(history.Latest.Voters.Values.Select(WithKnownDirectory));

    internal void RecordFetch(ReplicaKey replica)
    {
        if (history.KRaftVersion == 0 && node.Voters.IsVoter(replica))
            _staticVoterDirectories[replica.Id] = (node.Epoch, replica.DirectoryId);
    }

    // Only versions that support kraft.version 1 send their directory in Fetch.
    private Voter WithKnownDirectory(Voter voter) =>
        voter.Key.Id == options.NodeId ? Self
        : voter.Key.DirectoryId == Uuid.Zero && _staticVoterDirectories.TryGetValue(voter.Key.Id, out var seen) && seen.Epoch == status.Leader.Epoch
            ? voter with
            {
                Key = new ReplicaKey(voter.Key.Id, seen.Directory),
                MaxKRaftVersion = MaxKRaftVersion,
            }
        : voter;
}
