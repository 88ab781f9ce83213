using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Verifies segments batch by batch and handles damaged data. Single-use; not thread-safe.
/// <list type="bullet">
/// <item>A power loss drops unflushed pages in any order, so zeros or missing bytes above the flushed offset end the log, whatever follows them.</item>
/// <item>Any other damage is corruption. The log is truncated only if that discards no record that exists nowhere else; otherwise loading fails.</item>
/// <item>Bytes that leave the log, other than zeros, are kept in <c>.damaged</c> files.</item>
/// <item>Transaction markers among flushed records that are dropped are replaced.</item>
/// <item>Flushed records that no replica supplies again are added to the <see cref="LostRecords"/>.</item>
/// </list>
/// </summary>
internal sealed class LogRecovery(
    LogServices services,
    string directory,
    TopicPartition partition,
    LogConfig config,
    LogOpenOptions options,
    List<LogSegment> segments,
    LostMarkers markers,
    SegmentManifest manifest
)
{
    private const string Refetching = "Truncating the log there; the rest will be fetched from the leader.";

    private readonly IDisk _disk = services.Disk;

    /// <summary>Whether the verified batches have offset gaps above the recovery point.</summary>
    public bool FoundOffsetGaps { get; private set; }

    // Whether records that leave the end of the log come back from a leader, so that nothing may take their offsets.
    private bool IsRefetched => options.Redundancy == Redundancy.InSyncReplica || options.IsMetadataLog;

    private bool IsOnlyCopy => options.Redundancy == Redundancy.None && !options.IsMetadataLog;

    /// <summary>Recovers the segments from an index to the end of the log.</summary>
    /// <returns>The log end offset.</returns>
    /// <exception cref="CorruptLogException">The log is corrupt and cannot be truncated safely.</exception>
    public long Run(int first, LeaderEpochFileCache epochs)
    {
        for (var i = first; ; i++)
        {
            var segment = segments[i];
            StorageLogMessages.RecoveringSegment(services.Logger, partition, segment.LogPath);
            var (end, validBytes, lastGapOffset) = segment.Recover(options.IsMetadataLog, epochs, config, services.Stopping);
            FoundOffsetGaps |= lastGapOffset >= options.RecoveryPoint;
            var damage = validBytes < segment.Size ? SegmentDamage.Inspect(segment, validBytes, end, WasFlushed(end)) : null;
            if (damage is { IsBlank: false } && options.SkipsCorruptBatches)
            {
                Skip(i, damage, end, epochs);
                i--;
                continue;
            }

            var isLast = i == segments.Count - 1;
            var isComplete = isLast ? damage is null or { IsBlank: true } && !EndsBelowDurableOffset(end, damage) : IsNextSegmentContiguous(i, end, damage);
            if (!isComplete)
                return Truncate(i, end, damage, epochs);

            // Reserved or preallocated space, or bytes that belong to no offset.
            if (damage is { IsBlank: false })
                Save(segment, damage.Position, damage.End);
            segment.TruncateFile(validBytes);
            if (isLast)
                return end;
            HandleGap(i, end, damage, epochs);
            segment.BecomeInactive();
        }
    }

    /// <summary>
    /// Whether an offset gap between two flushed segments must be repaired. Returns false if compaction explains the gap. If no in-sync replica can supply the
    /// missing records, logs the gap and also returns false.
    /// </summary>
    public bool IsSegmentMissing(int index, long end)
    {
        if (!IsGapUnexplained(index, end) || MayBeLeftByTruncation(index))
            return false;
        if (options.Redundancy == Redundancy.InSyncReplica)
            return true;
        services.Faults.CountCorruption();
        RecoveryLogMessages.OffsetsMissing(
            services.Logger,
            partition,
            segments[index].LogPath,
            end,
            segments[index + 1].BaseOffset - 1,
            "Consumers skip them."
        );
        return false;
    }

    // An interrupted full truncation leaves an empty segment before or after the others. Other empty segments are evidence of a loss, or of compaction.
    private bool MayBeLeftByTruncation(int index) =>
        index == 0 && segments[0].Size == 0 || index + 2 == segments.Count && segments[^1].Size == 0 && segments[index].Size > 0;

    /// <summary>Leaves the records that are lost after a recovered segment to be repaired, or gives them up.</summary>
    private void HandleGap(int index, long end, SegmentDamage? damage, LeaderEpochFileCache epochs)
    {
        var (segment, nextOffset) = (segments[index], segments[index + 1].BaseOffset);
        if (options.IsRepairable && !options.SkipsCorruptBatches)
        {
            segment.NeedsVerification |= segment.LacksRecords;
            return;
        }

        if (segment.LacksRecords && end < nextOffset)
        {
            services.Faults.CountCorruption();
            RecoveryLogMessages.SegmentsLost(services.Logger, partition, end, nextOffset - 1, "Consumers skip them.");
            RecordLoss(end, nextOffset);
        }

        if (end < nextOffset && (segment.LacksRecords || options.SkipsCorruptBatches && (damage is not null || IsGapUnexplained(index, end))))
            Append(segment, markers.Replace(new(index, segment.Size, 0, end, nextOffset), epochs.LatestEpoch ?? -1));
        segment.LacksRecords = false;
    }

    /// <summary>Whether nothing suggests that compaction has left the offset gap after a segment, and its records have not been deleted.</summary>
    public bool IsGapUnexplained(int index, long end) =>
        segments[index + 1].BaseOffset > options.LogStartOffset && !IsCompacted(end) && !segments.Skip(index - 1).Take(4).Any(static s => s.HasOffsetGaps());

    private bool WasFlushed(long offset) => options.HadCleanShutdown || offset < options.DurableOffset;

    public bool IsCompacted(long offset) => config.Compact || offset < options.CleanerOffset;

    // After a crash, the recovery point checkpoint may predate a truncation; then the file ends exactly at a batch.
    private bool EndsBelowDurableOffset(long end, SegmentDamage? damage) => end < options.DurableOffset && (damage is not null || options.IsEndKnown);

    /// <summary>Whether the next segment continues the log without losing an offset.</summary>
    private bool IsNextSegmentContiguous(int index, long end, SegmentDamage? damage)
    {
        var next = segments[index + 1];
        if (next.BaseOffset == end || options.SkipsCorruptBatches && next.BaseOffset > end)
            return true;
        if (options.IsMetadataLog || damage is { IsBlank: false })
            return false;
        // The loss is known, and HandleGap deals with it. A follower fetches the rest again instead, unless that would be its whole log.
        if (segments[index].LacksRecords && damage is null && next.BaseOffset > end)
            return options.Redundancy != Redundancy.InSyncReplica || options.IsRepairable && index == 0 && segments[0].Size == 0;
        if (options.HadCleanShutdown || next.BaseOffset <= options.DurableOffset)
            return damage is null && (next.BaseOffset < end ? next.Size > 0 : !IsSegmentMissing(index, end));
        // A log with offset gaps flushes each segment before it creates the next (see UnifiedLog.Roll), so its gaps are not lost writes.
        return next.BaseOffset > end
            && (IsCompacted(end) || FoundOffsetGaps || (FoundOffsetGaps = segments.Skip(index + 1).Any(static s => s.HasOffsetGaps())));
    }

    /// <returns>The log end offset.</returns>
    private long Truncate(int index, long end, SegmentDamage? damage, LeaderEpochFileCache epochs)
    {
        var segment = segments[index];
        var position = damage?.Position ?? segment.Size;
        var lastValid = LastValidBatch(index, end, damage);
        var isCorrupt = damage is not null
            ? WasFlushed(end) || damage.IsAltered
            : index == segments.Count - 1 || segments[index + 1].BaseOffset > end && WasFlushed(segments[index + 1].BaseOffset - 1);
        if (isCorrupt)
            ReportCorruption(segment, position, end, lastValid);
        else if (lastValid is not null || damage is null)
            RecoveryLogMessages.UnflushedRecordsLost(services.Logger, partition, segment.LogPath, position, end);
        else
            StorageLogMessages.TornTail(services.Logger, partition, segment.LogPath, damage.End - position, end);

        try
        {
            if (damage is { IsBlank: false })
                Save(segment, position, damage.End);
        }
        catch (IOException e) when (e.IsDiskFull() && !isCorrupt)
        {
            RecoveryLogMessages.NotSaved(services.Logger, segment.LogPath);
        }

        var replacement =
            isCorrupt && !IsRefetched
                ? markers.Replace(new(index, position, (damage?.End ?? position) - position, end, long.MaxValue), epochs.LatestEpoch ?? -1)
                : [];
        // Remove segments durably in reverse order and the damaged bytes last, so that recovery after another crash reaches the same result.
        for (var i = segments.Count - 1; i > index; i--)
        {
            Quarantine(segments[i]);
            segments.RemoveAt(i);
        }

        segment.TruncateFile(position);
        segment.LacksRecords = false;
        Append(segment, replacement);
        var next = replacement.Length > 0 ? segment.ReadNextOffset() : end;
        // An empty batch would hide the records that remote storage still has. Only closed segments are uploaded.
        var mayBeUploaded = config.Tiering is not null && manifest.MayHaveBeenClosed(segment);
        return isCorrupt && IsOnlyCopy && !mayBeUploaded ? KeepLostOffsets(segment, next, epochs.LatestEpoch ?? -1) : next;
    }

    /// <summary>Covers the lost end of the log with an empty batch. A group that has committed those offsets would skip new records that reuse them.</summary>
    /// <returns>The log end offset.</returns>
    private long KeepLostOffsets(LogSegment segment, long from, int leaderEpoch)
    {
        var to = options.DurableOffset;
        if (from >= to || to - segment.BaseOffset > int.MaxValue)
            return from;
        var batch = new byte[BatchHeader.Size];
        new RecordBatchHeader
        {
            BaseOffset = from,
            LastOffsetDelta = (int)(to - from - 1),
            PartitionLeaderEpoch = leaderEpoch,
        }.Write(batch);
        Append(segment, batch);
        return to;
    }

    private void Append(LogSegment segment, byte[] batches)
    {
        if (batches.Length == 0)
            return;
        segment.Append(batches, config.IndexIntervalBytes, segment.LastModifiedMs);
        segment.FlushLog();
    }

    private void ReportCorruption(LogSegment segment, int position, long end, OffsetAndEpoch? lastValid)
    {
        var canRefetch = options.Redundancy == Redundancy.InSyncReplica;
        var hasLostRecords = end < options.DurableOffset;
        if (!canRefetch && !options.SkipsCorruptBatches && (lastValid is not null || hasLostRecords && !IsOnlyCopy))
            throw new CorruptLogException(segment.LogPath, position, end, lastValid);
        services.Faults.CountCorruption();
        var action = canRefetch ? Refetching : "No valid batch follows. Truncating the log there; restore the file from a backup to recover the records.";
        RecoveryLogMessages.Corrupt(services.Logger, partition, segment.LogPath, position, end, action);
        if (hasLostRecords && IsOnlyCopy)
            RecordLoss(end, options.DurableOffset);
    }

    private void RecordLoss(long from, long to)
    {
        if (IsOnlyCopy && !options.SkipsCorruptBatches && to > options.LogStartOffset)
            services.Faults.Lost.Add(_disk, directory, new(partition, from, to));
    }

    /// <summary>The end offset and epoch of the last valid batch after the damage, or null.</summary>
    private OffsetAndEpoch? LastValidBatch(int index, long end, SegmentDamage? damage)
    {
        for (var i = segments.Count - 1; i > index; i--)
        {
            if (segments[i].FindLastValidBatch(0, segments[i].BaseOffset) is { } last)
                return last;
        }

        return damage?.NextValidPosition is { } position ? segments[index].FindLastValidBatch(position, end) : null;
    }

    /// <summary>Rewrites a segment without its damaged bytes, and with replacements for the markers among them.</summary>
    private void Skip(int index, SegmentDamage damage, long offset, LeaderEpochFileCache epochs)
    {
        var segment = segments[index];
        services.Faults.CountCorruption();
        RecoveryLogMessages.Corrupt(services.Logger, partition, segment.LogPath, damage.Position, offset, "Removing the damaged bytes, as requested.");
        var resume = damage.NextValidPosition ?? damage.End;
        Save(segment, damage.Position, resume);
        Span<byte> next = stackalloc byte[BatchHeader.Size];
        var nextOffset =
            damage.NextValidPosition is not null && segment.TryReadHeader(resume, next) ? new BatchHeader(next).BaseOffset
            : index + 1 < segments.Count ? segments[index + 1].BaseOffset
            : long.MaxValue;
        var isLost = nextOffset != long.MaxValue || !IsRefetched && (WasFlushed(offset) || damage.IsAltered);
        var replacement = isLost ? markers.Replace(new(index, damage.Position, resume - damage.Position, offset, nextOffset), epochs.LatestEpoch ?? -1) : [];
        var length = segment.Size - (resume - damage.Position) + replacement.Length;
        Copy(segment, segment.LogPath, (0, damage.Position), replacement, (resume, segment.Size));
        segment.OpenExisting(length, segment.LastModifiedMs);
    }

    private void Save(LogSegment segment, int from, int to)
    {
        var path = SegmentDamage.UnusedPath(_disk, segment, from);
        Copy(segment, path, (from, to), [], default);
        RecoveryLogMessages.Saved(services.Logger, partition, path);
    }

    private void Quarantine(LogSegment segment)
    {
        if (segment.Size > 0)
        {
            var path = SegmentDamage.UnusedPath(_disk, segment, 0);
            _disk.Rename(segment.LogPath, path);
            RecoveryLogMessages.Saved(services.Logger, partition, path);
        }

        segment.Delete();
        _disk.FlushDirectory(directory);
    }

    private void Copy(LogSegment source, string path, (int From, int To) head, byte[] inserted, (int From, int To) tail)
    {
        var temporary = path + ".tmp";
        try
        {
            using var file = _disk.Open(temporary, DiskFileMode.CreateOrTruncate);
            var buffer = new byte[64 * 1024];
            var written = 0L;
            CopyRange(head.From, head.To);
            Write(inserted);
            CopyRange(tail.From, tail.To);
            file.Flush();

            void CopyRange(int from, int to)
            {
                for (var at = from; source.LogFile().Read(buffer.AsSpan(0, Math.Min(buffer.Length, to - at)), at) is > 0 and var read; at += read)
                    Write(buffer.AsSpan(0, read));
            }

            void Write(ReadOnlySpan<byte> bytes)
            {
                if (!bytes.IsEmpty)
                    file.Write(bytes, written);
                written += bytes.Length;
            }
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            _disk.DeleteFile(temporary);
            throw;
        }

        // The copy may replace its source, and Windows cannot replace an open file.
        source.ReleaseFile();
        _disk.Rename(temporary, path);
        _disk.FlushDirectory(directory);
    }
}
