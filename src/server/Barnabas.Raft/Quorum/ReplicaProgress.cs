using System.Collections.Immutable;
using Barnabas.Protocol;

namespace Barnabas.Raft.Quorum;

/// <summary>The replication progress of a leader's voters and observers. Only the leader writes it; reads are thread-safe.</summary>
internal sealed class ReplicaProgress
{
    /// <summary>The time without a fetch after which an observer expires.</summary>
    internal const long ObserverSessionMs = 300_000;

    private const int MaxObservers = 1000;
    private volatile ImmutableDictionary<ReplicaKey, State> _states = ImmutableDictionary<ReplicaKey, State>.Empty;

    private sealed record State(long EndOffset, long FetchedMs, long CaughtUpMs, long LeaderEndOffset);

    /// <summary>Records a fetch, which acknowledges that the replica has flushed all records below its offset.</summary>
    /// <param name="replica">The fetching replica.</param>
    /// <param name="offset">The fetch offset.</param>
    /// <param name="leaderEndOffset">The leader's log end offset at that time.</param>
    /// <param name="voters">The current voter set.</param>
    /// <param name="nowMs">The time.</param>
    internal void RecordFetch(ReplicaKey replica, long offset, long leaderEndOffset, VoterSet voters, long nowMs)
    {
        // Track a voter under its key in the voter set, which may have no directory id.
        if (voters.IsVoter(replica))
            replica = voters.Voters[replica.Id].Key;
        if (!_states.TryGetValue(replica, out var known))
        {
            _states = _states.RemoveRange(_states.Where(entry => !voters.IsVoter(entry.Key) && IsExpired(entry.Value, nowMs)).Select(entry => entry.Key));
            if (!voters.IsVoter(replica) && _states.Count >= MaxObservers)
                return;
            known = new State(-1, -1, -1, -1);
        }
        var caughtUp =
            offset >= leaderEndOffset ? nowMs
            : known.LeaderEndOffset > 0 && offset >= known.LeaderEndOffset ? known.FetchedMs
            : known.CaughtUpMs;
        _states = _states.SetItem(replica, new State(offset, nowMs, caughtUp, leaderEndOffset));
    }

    /// <summary>Records that a voter is alive although it fetches no records.</summary>
    internal void RecordContact(ReplicaKey voter, long nowMs) =>
        _states = _states.SetItem(voter, _states.GetValueOrDefault(voter, new State(-1, -1, -1, -1)) with { FetchedMs = nowMs });

    /// <summary>
    /// Moves a voter's replication progress to its new replica key once its directory id is known. Without this step, the voter would appear unresponsive until
    /// its next fetch.
    /// </summary>
    internal void AdoptDirectories(VoterSet voters)
    {
        foreach (var voter in voters.Voters.Values)
        {
            var previous = voter.Key with { DirectoryId = Uuid.Zero };
            if (previous != voter.Key && !_states.ContainsKey(voter.Key) && _states.TryGetValue(previous, out var state))
                _states = _states.Remove(previous).SetItem(voter.Key, state);
        }
    }

    /// <summary>Returns the highest offset that a majority of the voters has flushed. The caller supplies the leader's own flushed offset.</summary>
    internal long MajorityOffset(VoterSet voters, ReplicaKey self, long ownOffset)
    {
        var offsets = new List<long>(voters.Voters.Count);
        foreach (var voter in voters.Voters.Values)
            offsets.Add(voter.Key.Id == self.Id ? ownOffset : Of(voter.Key)?.LogEndOffset ?? -1);
        offsets.Sort();
        // Of n voters, all except the lowest (n - 1) / 2 have reached this offset.
        return offsets[(offsets.Count - 1) / 2];
    }

    /// <summary>The voters, other than the leader, that have not fetched since the given time.</summary>
    internal IReadOnlyList<Voter> SilentSince(VoterSet voters, ReplicaKey self, long sinceMs) =>
        [.. voters.Voters.Values.Where(voter => voter.Key.Id != self.Id && !(Of(voter.Key)?.LastFetchTimestampMs >= sinceMs))];

    /// <summary>Returns the progress tracked under a replica key, or null.</summary>
    internal ReplicaDescription? Of(ReplicaKey replica) => _states.TryGetValue(replica, out var state) ? Describe(replica, state) : null;

    internal IReadOnlyList<ReplicaDescription> Observers(VoterSet voters, long nowMs) =>
        [
            .. _states
                .Where(entry => !voters.IsVoter(entry.Key) && !IsExpired(entry.Value, nowMs))
                .OrderBy(entry => entry.Key.Id)
                .Select(entry => Describe(entry.Key, entry.Value)),
        ];

    internal void Clear() => _states = ImmutableDictionary<ReplicaKey, State>.Empty;

    private static bool IsExpired(State state, long nowMs) => nowMs - state.FetchedMs > ObserverSessionMs;

    private static ReplicaDescription Describe(ReplicaKey key, State state) => new(key, state.EndOffset, state.FetchedMs, state.CaughtUpMs);
}
