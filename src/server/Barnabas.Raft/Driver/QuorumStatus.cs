using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <summary>
/// The published leader and high watermark. They lag behind <see cref="RaftNode"/> until its actions have been executed. Written on the Raft thread; reads
/// are thread-safe.
/// </summary>
internal sealed class QuorumStatus(int nodeId, MonotonicClock clock)
{
    private volatile LeaderSnapshot _current = new(new LeaderAndEpoch(null, 0), null);
    private long _lastContactMs = -1;

    private sealed record LeaderSnapshot(LeaderAndEpoch Leader, long? HighWatermark, long ReportedHighWatermark = -1);

    internal LeaderAndEpoch Leader => _current.Leader;

    internal long? HighWatermark => _current.HighWatermark;

    internal long? QuorumHighWatermark => _current is { HighWatermark: { } own } known ? Math.Max(own, known.ReportedHighWatermark) : null;

    internal TimeSpan? TimeSinceQuorumContact =>
        Leader.LeaderId == nodeId ? TimeSpan.Zero
        : Volatile.Read(ref _lastContactMs) is >= 0 and var contactMs ? TimeSpan.FromMilliseconds(clock.NowMs - contactMs)
        : null;

    /// <summary>Called only by <see cref="AppendQueue"/>, under its lock.</summary>
    internal void SetLeader(LeaderAndEpoch leader)
    {
        if (_current.Leader.LeaderId == nodeId)
            RecordQuorumContact();
        _current = _current with { Leader = leader };
    }

    internal void SetHighWatermark(long offset) => _current = _current with { HighWatermark = offset };

    /// <summary>Records the high watermark of a fetch response, which may exceed the local log end offset.</summary>
    internal void RecordLeaderHighWatermark(long highWatermark)
    {
        if (highWatermark > _current.ReportedHighWatermark)
            _current = _current with { ReportedHighWatermark = highWatermark };
    }

    internal void RecordQuorumContact() => Volatile.Write(ref _lastContactMs, clock.NowMs);
}
