using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <content>Handles corruption found by reads. A worker verifies the segment, rebuilds its offset index and reports corrupt batches.</content>
public sealed partial class UnifiedLog
{
    private const string CorruptReadRemedy =
        "Reads of that batch fail with CORRUPT_MESSAGE; the other batches are served. If another replica is in sync, restart this broker to fetch the "
        + "records again. Otherwise restore the file, or create the file "
        + RecoveryMarker.SkipCorruptBatches
        + " beside it and restart to drop the batch.";

    /// <summary>Verifies the checksums of batches that were read from this log, for a reader that interprets them instead of sending them on.</summary>
    /// <exception cref="CorruptRecordException">A batch is corrupt. Its segment is then verified and reported.</exception>
    internal void VerifyChecksums(ReadOnlyMemory<byte> batches)
    {
        foreach (var batch in RecordBatches.Enumerate(batches))
        {
            if (batch.IsValidCrc())
                continue;
            var segments = Segments;
            BeginRepair(segments[Math.Max(0, LocalLog.IndexOfFloor(segments, batch.BaseOffset))]);
            throw new CorruptRecordException($"The batch at offset {batch.BaseOffset} of {TopicPartition} has an invalid checksum");
        }
    }

    /// <summary>Schedules verification of a segment in which a reader found damage.</summary>
    internal void BeginRepair(LogSegment segment)
    {
        if (segment.TryBeginRepair())
            _local.Workers.Run(() => _local.OnDisk("repairing", () => Repair(segment)));
    }

    private void Repair(LogSegment segment)
    {
        var version = _local.BeginRead();
        var truncations = _local.TruncationCount;
        var isCorrupt = false;
        try
        {
            // Batches that are appended meanwhile get no index entries, which only lengthens the search for them.
            var verified = segment.Verify(0, segment.BaseOffset, Config.IndexIntervalBytes, _local.EndOffsetOf(segment));
            using var maintenance = Maintenance.Enter();
            lock (_appendLock)
            {
                if (IsStale())
                    return;
                // A read that races with an append or a truncation can suspect an intact segment.
                if (verified.FirstDamage is null && segment.IsOffsetIndexValid())
                    return;
                segment.ReplaceOffsetIndex(verified.Index, isActive: segment == _local.Active);
                if (verified.FirstDamage is not { } damage)
                {
                    _services.Faults.CountIndexRebuild();
                    StorageLogMessages.IndexRebuilt(_services.Logger, TopicPartition, segment.LogPath, "an entry does not match the segment");
                    return;
                }

                isCorrupt = true;
                _services.Faults.CountCorruption();
                RecoveryLogMessages.Corrupt(_services.Logger, TopicPartition, segment.LogPath, damage.Position, damage.Offset, CorruptReadRemedy);
                new RecoveryMarker(damage.Offset + 1, 0).Write(_services.Disk, Path.Combine(Directory, RecoveryMarker.CorruptionDetected));
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or IOException && (_local.FilesChangedSince(version) || IsStale()))
        {
            // The segment was truncated, deleted or closed during the verification. A later read finds any damage that remains.
        }
        finally
        {
            if (!isCorrupt)
                segment.EndRepair();
        }

        // Takes no lock, because the exception filter runs while a file's lock may still be held.
        bool IsStale() => !IsOpen || truncations != _local.TruncationCount || !Segments.Contains(segment);
    }
}
