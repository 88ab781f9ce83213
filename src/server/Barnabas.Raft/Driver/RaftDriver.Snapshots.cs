using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Driver;

/// <content>Snapshot creation, and retention of snapshots and log segments.</content>
public sealed partial class RaftDriver
{
    /// <inheritdoc/>
    public SnapshotWriter? CreateSnapshot(OffsetAndEpoch id, long lastContainedLogTimeMs)
    {
        if (id.Offset > (_leader.HighWatermark ?? 0))
        {
            throw new ArgumentException($"Snapshot {id} would hold records that are not committed: the high watermark is {_leader.HighWatermark}.");
        }
        return _snapshots.Create(id, lastContainedLogTimeMs, _history, _time, (written, bytes) =>
        {
            RaftDriverLogMessages.SnapshotWritten(_logger, written, bytes);
            _loop.Post(Clean);
        });
    }

    private void ScheduleCleaning() => _loop.PostDelayed(_options.CleaningInterval, () =>
        {
            Clean();
            ScheduleCleaning();
        });

    private void Clean()
    {
        // After a restart the high watermark is unknown until there is a leader, and may then still be below the snapshots.
        if (_leader.HighWatermark is not { } highWatermark)
            return;
        while (NextSnapshotToDelete() is { } id && _snapshots.After(id)!.Value.Offset <= highWatermark)
        {
            // Advance the log start first, so that a snapshot always covers the records before it.
            _log.DeleteBefore(_snapshots.After(id)!.Value.Offset);
            _snapshots.Delete(id);
            RaftDriverLogMessages.SnapshotDeleted(_logger, id, _log.StartOffset);
        }
        if (
            _snapshots.Latest is { } latest
            && latest.Offset <= highWatermark
            && _options.RetentionMaxBytes >= 0
            && _log.SizeInBytes + _snapshots.TotalBytes > _options.RetentionMaxBytes
            && _log.StartOffset < latest.Offset
        )
        {
            _log.DeleteBefore(latest.Offset);
        }
    }

    private OffsetAndEpoch? NextSnapshotToDelete()
    {
        try
        {
            return _snapshots.NextToDelete(_options, _log.SizeInBytes, _time.GetUtcNow().ToUnixTimeMilliseconds());
        }
        catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
        {
            RaftRecoveryLogMessages.OldSnapshotDamaged(_logger, e.Message);
            return _snapshots.Earliest;
        }
    }
}
