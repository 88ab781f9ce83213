using Barnabas.Raft.Log;
using Barnabas.Raft.Threading;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Assigns offsets to the leader's batches and queues them until <paramref name="drain"/> writes them on the Raft thread. Thread-safe. Lock order: this
/// queue, then the event loop or the log.
/// </summary>
internal sealed class AppendQueue(int nodeId, IRaftLog log, QuorumStatus status, EventLoop loop, Action drain)
{
    private readonly Lock _lock = new();
    private List<PendingAppend> _pending = [];
    private long _nextAppendOffset;
    private bool _drainPosted;

    /// <summary>Queues the batch that is created for the next offset, and returns its last offset.</summary>
    internal long Schedule(int epoch, Func<long, PendingAppend> createAppend)
    {
        lock (_lock)
        {
            var leader = status.Leader;
            if (!leader.IsLeader(nodeId) || leader.Epoch != epoch)
            {
                throw new NotLeaderException($"Node {nodeId} is not the leader of epoch {epoch}. The current state is {leader}.");
            }
            var append = createAppend(_nextAppendOffset);
            _nextAppendOffset = append.LastOffset + 1;
            _pending.Add(append);
            if (!_drainPosted)
            {
                if (!loop.Post(drain))
                    throw new NotLeaderException($"Node {nodeId} is stopping.");
                _drainPosted = true;
            }
            return append.LastOffset;
        }
    }

    internal List<PendingAppend> TakeAll()
    {
        lock (_lock)
        {
            var appends = _pending;
            _pending = [];
            _drainPosted = false;
            return appends;
        }
    }

    /// <summary>Publishes a leader change and resets the queue atomically, so that no batch gets a stale offset. Called on the Raft thread.</summary>
    internal void ChangeLeader(LeaderAndEpoch leader)
    {
        lock (_lock)
        {
            _nextAppendOffset = log.EndOffset;
            // Drop the pending appends of earlier epochs. Their callers are notified through the leader change.
            _pending.RemoveAll(append => !leader.IsLeader(nodeId) || append.Epoch != leader.Epoch);
            status.SetLeader(leader);
        }
    }
}
