using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <content>Leader appends. Offsets are assigned immediately; the event loop writes and flushes the batches.</content>
public sealed partial class RaftDriver
{
    /// <inheritdoc/>
    public long ScheduleAppend(int epoch, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        if (records.Count == 0)
            throw new ArgumentException("An append must contain at least one record.", nameof(records));
        return Schedule(epoch, offset => new PendingAppend.Data(epoch, offset, records));
    }

    private long Schedule(int epoch, Func<long, PendingAppend> at)
    {
        lock (_appendLock)
        {
            var leader = _leader.Leader;
            if (!leader.IsLeader(_options.NodeId) || leader.Epoch != epoch)
            {
                throw new NotLeaderException($"Node {_options.NodeId} is not the leader of epoch {epoch}. The current state is {leader}.");
            }
            var append = at(_nextAppendOffset);
            _nextAppendOffset = append.LastOffset + 1;
            _pending.Add(append);
            if (!_drainPosted)
            {
                if (!_loop.Post(DrainAppends))
                    throw new NotLeaderException($"Node {_options.NodeId} is stopping.");
                _drainPosted = true;
            }
            return append.LastOffset;
        }
    }

    private void DrainAppends()
    {
        List<PendingAppend> appends;
        lock (_appendLock)
        {
            appends = _pending;
            _pending = [];
            _drainPosted = false;
        }
        try
        {
            var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
            List<CommittedBatch> written = new(appends.Count);
            foreach (var append in appends)
            {
                // Offsets were assigned in this order, and there is no other writer while this node is the leader.
                var bytes = append.Build(now);
                _log.Append(bytes, append.Epoch);
                if (append is PendingAppend.Voters change)
                    Apply(change);
                var records = append is PendingAppend.Data data ? data.Records : [];
                written.Add(new CommittedBatch(append.BaseOffset, append.LastOffset, append.Epoch, now, bytes.Length, records));
            }
            if (written.Count == 0)
                return;
            _log.Flush();
            ExecuteActions(_node.Flushed(_log.EndOffset), written);
            // Send the uncommitted records to the followers; their next fetches commit them.
            CompleteFetches(all: false);
        }
        catch (Exception e) when (e.IsDiskFull())
        {
            BecomeFull(e);
            // Resign immediately, because later batches have already been assigned offsets.
            ResignLeadership();
        }
        catch (Exception e)
        {
            RaftDriverLogMessages.Failed(_logger, e);
            throw;
        }
    }
}
