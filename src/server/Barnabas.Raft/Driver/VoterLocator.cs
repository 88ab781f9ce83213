using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Decides when to search for voters that have left their stored addresses. Only a leader can update those addresses, so a quorum whose majority has moved
/// could not otherwise recover. The search is a pre-vote, which names the cluster, the voter and its directory, and which every other node rejects. Used only
/// on the Raft thread.
/// </summary>
internal sealed class VoterLocator(TimeSpan searchInterval, MonotonicClock clock)
{
    // The voters whose last vote request failed, or reached another node.
    private readonly HashSet<ReplicaKey> _unreached = [];
    private long _nextSearchMs;

    /// <summary>Whether the response proves that the addressed voter has sent it. The other errors are returned before the voter's key is checked.</summary>
    internal static bool IsFromAddressee(VoteResponse? response) =>
        response is { ErrorCode: ErrorCode.None, Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None }] }] };

    internal void OnResponse(ReplicaKey voter, VoteResponse? response)
    {
        if (IsFromAddressee(response))
            _unreached.Remove(voter);
        else
            _unreached.Add(voter);
    }

    /// <summary>Returns the voters to search for: none if a majority is reachable, or if the last search was recent.</summary>
    /// <param name="others">The voters other than this node.</param>
    internal List<ReplicaKey> TakeDue(IReadOnlyList<ReplicaKey> others)
    {
        _unreached.IntersectWith(others);
        var voters = others.Count + 1;
        if (voters - _unreached.Count > voters / 2 || clock.NowMs < _nextSearchMs)
            return [];
        _nextSearchMs = clock.NowMs + (long)searchInterval.TotalMilliseconds;
        // A static quorum has no directory IDs, and its addresses are configured.
        return [.. others.Where(voter => _unreached.Contains(voter) && voter.DirectoryId != Uuid.Zero)];
    }
}
