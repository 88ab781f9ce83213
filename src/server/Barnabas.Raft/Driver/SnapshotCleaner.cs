using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Deletes the snapshots and log segments that exceed the retention limits. Cleaning runs on the Raft thread.</summary>
internal sealed class SnapshotCleaner(RaftOptions options, ReplicaStorage storage, QuorumStatus status, EventLoop loop, TimeProvider time, ILogger logger)
{
    internal void ScheduleCleaning() => loop.PostDelayed(options.CleaningInterval, () =>
        {
            Clean();
            ScheduleCleaning();
        });

    internal void Clean()
    {
        // After a restart the high watermark is unknown until there is a leader, and may then still be below the snapshots.
        if (status.HighWatermark is not { } highWatermark)
            return;
        while (NextSnapshotToDelete() is { } id && storage.Snapshots.After(id)!.Value.Offset <= highWatermark)
        {
            // Advance the log start first, so that a snapshot always covers the records before it.
            storage.Log.DeleteBefore(storage.Snapshots.After(id)!.Value.Offset);
            storage.Snapshots.Delete(id);
            RaftDriverLogMessages.SnapshotDeleted(logger, id, storage.Log.StartOffset);
        }
        if (
            storage.Snapshots.Latest is { } latest
            && latest.Offset <= highWatermark
            && options.RetentionMaxBytes >= 0
            && storage.Log.SizeInBytes + storage.Snapshots.TotalBytes > options.RetentionMaxBytes
            && storage.Log.StartOffset < latest.Offset
        )
        {
            storage.Log.DeleteBefore(latest.Offset);
        }
    }

    private OffsetAndEpoch? NextSnapshotToDelete()
    {
        try
        {
            return storage.Snapshots.NextToDelete(options, storage.Log.SizeInBytes, time.GetUtcNow().ToUnixTimeMilliseconds());
        }
        catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
        {
            RaftRecoveryLogMessages.OldSnapshotDamaged(logger, e.Message);
            return storage.Snapshots.Earliest;
        }
    }
}
