using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <summary>The state, throughput and commit latency of a replica. Updated on the Raft thread; the properties are thread-safe.</summary>
internal sealed class RaftMetrics(RaftNode node, ReplicaStorage storage, QuorumStateStore stateStore, TimeProvider time)
{
    private readonly Queue<(long LastOffset, long AppendedAt)> _uncommitted = new();

    internal RecentValues AppendedRecords { get; } = new(time);

    internal RecentValues FetchedRecords { get; } = new(time);

    internal RecentValues CommitLatencyMs { get; } = new(time);

    internal long LogEndOffset => storage.Log.EndOffset;

    /// <summary>The candidate that this node voted for in the current epoch, or -1.</summary>
    internal int VotedId => node.Role == RaftRole.Leader ? node.Self.Id : stateStore.State.VotedFor?.Id ?? -1;

    /// <summary>The role, with Kafka's names.</summary>
    internal string State => node is { Role: RaftRole.Follower, IsVoter: false } ? "observer" : node.Role.ToString().ToLowerInvariant();

    internal void OnAppending(long baseOffset, long lastOffset)
    {
        AppendedRecords.Record(lastOffset - baseOffset + 1);
        _uncommitted.Enqueue((lastOffset, time.GetTimestamp()));
    }

    internal void OnCommitted(long highWatermark)
    {
        while (_uncommitted.TryPeek(out var batch) && batch.LastOffset < highWatermark)
            CommitLatencyMs.Record(time.GetElapsedTime(_uncommitted.Dequeue().AppendedAt).TotalMilliseconds);
    }

    internal void OnLeaderChanged() => _uncommitted.Clear();
}
