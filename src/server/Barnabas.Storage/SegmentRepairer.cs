using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>Handles corruption found by reads. A worker verifies the segment, rebuilds its offset index and reports corrupt batches.</summary>
internal sealed class SegmentRepairer(UnifiedLog log, LocalLog local, LogServices services, Lock appendLock)
{
    private const string CorruptReadRemedy =
        "Reads of that batch fail with CORRUPT_MESSAGE; the other batches are served. If another replica is in sync, restart this broker to fetch the "
        + "records again. Otherwise restore the file, or create the file "
        + RecoveryMarker.SkipCorruptBatches
        + " beside it and restart to drop the batch.";

    /// <summary>Schedules verification of a segment in which a reader found damage.</summary>
    public void Begin(LogSegment segment)
    {
        if (segment.TryBeginRepair())
            local.Workers.Run(() => local.OnDisk("repairing", () => Repair(segment)));
    }

    private void Repair(LogSegment segment)
    {
        var version = local.BeginRead();
        var truncations = local.TruncationCount;
        var isCorrupt = false;
        try
        {
            // Batches that are appended meanwhile get no index entries, which only lengthens the search for them.
            var verified = segment.Verify(0, segment.BaseOffset, log.Config.IndexIntervalBytes, local.EndOffsetOf(segment));
            using var maintenance = log.Maintenance.Enter();
            lock (appendLock)
            {
                if (IsStale())
                    return;
                // A read that races with an append or a truncation can suspect an intact segment.
                if (verified.FirstDamage is null && segment.IsOffsetIndexValid())
                    return;
                segment.ReplaceOffsetIndex(verified.Index, isActive: segment == local.Active);
                if (verified.FirstDamage is not { } damage)
                {
                    services.Faults.CountIndexRebuild();
                    StorageLogMessages.IndexRebuilt(services.Logger, log.TopicPartition, segment.LogPath, "an entry does not match the segment");
                    return;
                }

                isCorrupt = true;
                services.Faults.CountCorruption();
                RecoveryLogMessages.Corrupt(services.Logger, log.TopicPartition, segment.LogPath, damage.Position, damage.Offset, CorruptReadRemedy);
                new RecoveryMarker(damage.Offset + 1, 0).Write(services.Disk, Path.Combine(log.Directory, RecoveryMarker.CorruptionDetected));
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or IOException && (local.FilesChangedSince(version) || IsStale()))
        {
            // The segment was truncated, deleted or closed during the verification. A later read finds any damage that remains.
        }
        finally
        {
            if (!isCorrupt)
                segment.EndRepair();
        }

        // Takes no lock, because the exception filter runs while a file's lock may still be held.
        bool IsStale() => !log.IsOpen || truncations != local.TruncationCount || !local.Segments.Contains(segment);
    }
}
