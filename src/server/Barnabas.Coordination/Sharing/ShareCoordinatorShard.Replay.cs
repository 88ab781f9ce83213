using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Sharing;

public sealed partial class ShareCoordinatorShard
{
    private const string PruneKey = "prune";
    private const string ColdSnapshotKey = "cold-snapshots";
    private const string DeletedTopicsKey = "deleted-topics";

    /// <inheritdoc/>
    public void Replay(long offset, long producerId, CoordinatorRecord record)
    {
        switch (record.Key)
        {
            case ShareSnapshotKey key:
                ReplaySnapshot(new SharePartitionKey(key.GroupId, key.TopicId, key.Partition), (ShareSnapshotValue?)record.Value, offset);
                break;
            case ShareUpdateKey key when record.Value is ShareUpdateValue update:
                ReplayUpdate(new SharePartitionKey(key.GroupId, key.TopicId, key.Partition), update, offset);
                break;
        }
    }

    /// <inheritdoc/>
    public void ReplayEndTransactionMarker(long producerId, bool committed)
    {
        // This topic has no transactional writes.
    }

    /// <inheritdoc/>
    public void OnLoaded()
    {
        SchedulePruning();
        ScheduleColdSnapshots();
        ScheduleDeletedTopicsCheck();
    }

    /// <inheritdoc/>
    public void OnUnloaded()
    {
        // This shard has no pending requests.
    }

    private void ReplaySnapshot(SharePartitionKey key, ShareSnapshotValue? value, long offset)
    {
        if (value is null)
        {
            var previous = _lastDeletionOffset;
            _context.Rollback.Add(() => _lastDeletionOffset = previous);
            _lastDeletionOffset = offset;
            _entries.Remove(key);
            return;
        }

        // Nothing carries over from earlier records, because pruning removes them.
        _entries.Put(key, new Entry(ShareGroupOffset.Of(value), value.LeaderEpoch, value.StateEpoch, 0, offset));
    }

    private void ReplayUpdate(SharePartitionKey key, ShareUpdateValue update, long offset)
    {
        // The snapshot that precedes this update may have been pruned.
        var entry = _entries.TryGetValue(key, out var known)
            ? known
            : new Entry(new ShareGroupOffset { SnapshotEpoch = update.SnapshotEpoch }, -1, -1, 0, offset);
        _entries.Put(
            key,
            entry with
            {
                State = entry.State.With(update),
                LeaderEpoch = Math.Max(entry.LeaderEpoch, update.LeaderEpoch),
                UpdateCount = entry.UpdateCount + 1,
            }
        );
    }

    private void ScheduleDeletedTopicsCheck() => _context.Timer.Schedule(DeletedTopicsKey, _config.PruneIntervalMs, CleanUpDeletedTopics);

    /// <summary>Removes the state of topics whose deletion this shard missed, for example because it was not loaded.</summary>
    private CoordinatorResult<bool> CleanUpDeletedTopics()
    {
        ScheduleDeletedTopicsCheck();
        var topics = _topics();
        return OnTopicsDeleted(_entries.Keys.Select(key => key.TopicId).Where(topicId => !topics.TryGet(topicId, out _)).ToHashSet());
    }

    private void SchedulePruning() => _context.Timer.Schedule(PruneKey, _config.PruneIntervalMs, Prune);

    /// <summary>Deletes redundant records once the records that supersede them are committed.</summary>
    private CoordinatorResult Prune()
    {
        SchedulePruning();
        var offset = RedundantBelow;
        if (offset <= _prunedOffset)
            return CoordinatorResult.Empty;

        return new CoordinatorResult([])
        {
            OnCommitted = failure =>
            {
                if (failure is not null)
                    return;
                _prune(_context.TopicPartition, offset);
                _prunedOffset = offset;
                _context.Logger.Pruned(_context.TopicPartition.ToString(), offset);
            },
        };
    }

    private void ScheduleColdSnapshots() => _context.Timer.Schedule(ColdSnapshotKey, _config.ColdPartitionSnapshotIntervalMs, SnapshotColdPartitions);

    /// <summary>Writes new snapshots of idle share partitions so that the log can be pruned. Skipped if all are idle, because the log is not growing.</summary>
    private CoordinatorResult SnapshotColdPartitions()
    {
        ScheduleColdSnapshots();
        // Share partitions that were created and deleted since the last round also left records to prune.
        if (_lastDeletionOffset <= RedundantBelow && _entries.Values.All(entry => entry.State.CreateTimestampMs != entry.State.WriteTimestampMs))
            return CoordinatorResult.Empty;

        var records = _entries
            .Where(entry => _context.NowMs - entry.Value.State.WriteTimestampMs >= _config.ColdPartitionSnapshotIntervalMs)
            .Select(entry =>
                ShareRecords.Snapshot(
                    entry.Key,
                    entry.Value.State with
                    {
                        SnapshotEpoch = entry.Value.State.SnapshotEpoch + 1,
                        WriteTimestampMs = _context.NowMs,
                    }
                )
            )
            .ToList();
        if (records.Count > 0)
            _context.Logger.ColdSnapshots(_context.TopicPartition.ToString(), records.Count);
        return new CoordinatorResult(records) { IsAtomic = false };
    }
}
