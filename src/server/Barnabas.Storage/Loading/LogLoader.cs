using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Loads a partition directory: cleans up temporary files, lists the segments, recovers unflushed data, reconciles the start and end offsets, rebuilds lost
/// leader epochs and restores producer state. Single-use; not thread-safe.
/// </summary>
internal sealed class LogLoader(LogServices services, string directory, TopicPartition partition, Uuid topicId, LogConfig config, LogOpenOptions options)
{
    private const string RefetchingLeadingSegments =
        "Fetching them again from another replica, which uses disk space. To free disk space permanently, lower the topic's retention or run "
        + "kafka-delete-records.sh, which also cancels this repair.";

    private readonly IDisk _disk = services.Disk;
    private readonly List<LogSegment> _segments = [];
    private LeaderEpochFileCache _epochs = null!;
    private ProducerStateManager _producers = null!;
    private SegmentManifest _manifest = null!;
    private TransactionIndexBuilder? _transactions;
    private LogOpenOptions _options = options;
    private LogSegment? _reading;
    private int _lastRebuilt = -1;
    private bool _epochsLost;
    private bool _verifiesAll;
    private bool _isRepair;

    // The offset from which every batch was verified, or long.MaxValue if none was.
    private long _checkedFrom = long.MaxValue;

    /// <exception cref="CorruptLogException">The log is corrupt and cannot be truncated safely.</exception>
    public LoadedLog Load()
    {
        try
        {
            return LoadStages();
        }
        catch (Exception e)
        {
            foreach (var segment in _segments)
                segment.Dispose();
            if (e is CorruptLogException corrupt)
                RequireRecovery(corrupt.Offset + 1);
            throw;
        }
    }

    private LoadedLog LoadStages()
    {
        var id = OpenDirectory();
        var entries = _disk.List(directory);
        if (_options.Replay?.Restore(directory, entries) is { } durableOffset)
        {
            entries = _disk.List(directory);
            // Unlike the recovery point, this offset cannot predate a truncation.
            if (durableOffset > _options.DurableOffset)
                _options = _options with { DurableOffset = durableOffset, IsEndKnown = true };
        }

        TemporaryFiles.Resolve(_disk, directory, entries, config);
        ListSegments();
        var hadSegments = _segments.Count > 0;
        ReadMarkers();
        services.Faults.Lost.Load(_disk, directory, partition);
        LoadEpochs();
        // The checkpoint omits an untiered log. If tiering has been enabled since, the stored epochs show where the log starts.
        var epochStart = _options.IsStartOffsetUnlisted ? _epochs.EarliestEntry?.StartOffset ?? 0 : 0;
        _manifest = new SegmentManifest(_disk, directory);
        MarkLostSegments();
        _producers = new ProducerStateManager(partition, services.Time, () => services.Producers, OpenSnapshots());
        var markers = new LostMarkers(services, partition, config, _segments, _producers.Snapshots, _manifest);
        var recovery = new LogRecovery(services, directory, partition, config, _options, _segments, markers, _manifest);
        var end = DropSegmentsBeforeStart(Recover(recovery));
        if (_segments.Count == 0)
            AddEmptySegment(_options.LogStartOffset);
        if (config.Tiering is not null)
            DropLeadingEmptySegments(recovery);
        // If the checkpoint of a tiered log is too low, the leader corrects it from the remote log metadata.
        var start = Math.Max(_options.LogStartOffset, config.Tiering is null ? _segments[0].BaseOffset : Math.Min(epochStart, _segments[0].BaseOffset));
        var active = _segments[^1];
        active.Offsets.BecomeActive(config.SegmentIndexBytes);
        active.Times.BecomeActive(config.SegmentIndexBytes);
        active.IsFullyFlushed = false;
        active.LoadLargestTimestamp();
        AlignEpochs(start, end);
        LoadProducers(end);
        var recoveryPoint =
            _isRepair ? FinishRepair()
            : _options.HadCleanShutdown ? end
            : Math.Min(_options.RecoveryPoint, Math.Min(end, _checkedFrom));
        UpdateManifest(start, end);
        return new LoadedLog(partition, id, [.. _segments], _epochs, _producers, _manifest, start, end, recoveryPoint, recovery.FoundOffsetGaps, hadSegments);
    }

    /// <summary>Marks each segment that the manifest shows to be shortened or followed by lost ones.</summary>
    private void MarkLostSegments()
    {
        for (var i = 0; i < _segments.Count - 1; i++)
            _segments[i].LacksRecords = _manifest.AreRecordsLostAfter(_segments[i], _segments[i + 1], _options.HadCleanShutdown);
        // A tiered log reads the offsets below its first segment from remote storage.
        if (config.Tiering is not null || _segments is not [var first, ..] || _manifest.FindStartBefore(first) is not { } start)
            return;
        // Retention by another program that has run between two crashes does not update the manifest, but it does truncate the leader epochs.
        var mayBeExpired = !_options.HadCleanShutdown && !(_epochs.EarliestEntry?.StartOffset < first.BaseOffset);
        if (_options.LogStartOffset >= first.BaseOffset || mayBeExpired)
            return;
        var (from, to) = (Math.Max(start, _options.LogStartOffset), first.BaseOffset - 1);
        if (_options.Redundancy == Redundancy.None || _options.SkipsCorruptBatches)
        {
            services.Faults.CountCorruption();
            RecoveryLogMessages.SegmentsLost(services.Logger, partition, from, to, "The log now starts after them.");
            if (!_options.SkipsCorruptBatches)
                services.Faults.Lost.Add(_disk, directory, new(partition, from, to + 1));
            return;
        }

        RecoveryLogMessages.SegmentsLost(services.Logger, partition, from, to, RefetchingLeadingSegments);
        // An empty segment keeps the log start offset in place, and is repaired like any other. It must not delay the retention of the next one.
        var placeholder = new LogSegment(_disk, directory, start, config, 0, services.NowMs) { LacksRecords = true };
        _segments.Insert(0, placeholder);
        placeholder.Create(preallocate: false, segmentBytes: 0);
        placeholder.FinishCleaned(first.LastModifiedMs);
        placeholder.ReleaseFile();
    }

    private void UpdateManifest(long start, long end)
    {
        try
        {
            if (!_options.IsMetadataLog && _manifest.Describe(_segments, start, end, _producers) is { } entries)
                _manifest.Write(directory, _segments, entries, config.Compact);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            // A log on a full disk must still open. An outdated manifest can only cause another check.
        }
    }

    /// <summary>
    /// Verifies the whole log if an earlier recovery was not completed or an operator has asked for a repair. Segments that an earlier process found damaged
    /// are verified once the log is open.
    /// </summary>
    private void ReadMarkers()
    {
        if (_segments.Count == 0 || _options.IsMetadataLog)
            return;
        var skips = _disk.FileExists(PathOf(RecoveryMarker.SkipCorruptBatches));
        var required = RecoveryMarker.Read(_disk, PathOf(RecoveryMarker.RecoveryRequired));
        foreach (var offset in skips ? [] : CorruptionMarker.Read(_disk, directory))
            _segments[Math.Max(0, LocalLog.IndexOfFloor([.. _segments], offset))].NeedsVerification = true;
        if (!skips && required is null)
            return;
        _verifiesAll = true;
        _options = _options with
        {
            DurableOffset = Math.Max(_options.DurableOffset, required?.FlushedOffset ?? 0),
            LogStartOffset = Math.Max(_options.LogStartOffset, required?.LogStartOffset ?? 0),
            IsEndKnown = required is not null,
            SkipsCorruptBatches = skips,
        };
    }

    /// <summary>
    /// Writes a marker file that makes the next startup verify the whole log. The marker is needed when recovery modifies data below the recovery point,
    /// because the checkpoints do not reflect such changes.
    /// </summary>
    private void RequireRecovery(long flushedOffset)
    {
        if (_options.IsMetadataLog)
            return;
        _isRepair = true;
        new RecoveryMarker(Math.Max(flushedOffset, _options.DurableOffset), _options.LogStartOffset).Write(_disk, PathOf(RecoveryMarker.RecoveryRequired));
    }

    /// <returns>The recovery point.</returns>
    private long FinishRepair()
    {
        foreach (var segment in _segments.Where(static s => !s.IsFullyFlushed))
            segment.FlushAll();
        _epochs.Flush();
        _disk.FlushDirectory(directory);
        _disk.DeleteFile(PathOf(RecoveryMarker.RecoveryRequired));
        if (_verifiesAll)
        {
            _disk.DeleteFile(PathOf(RecoveryMarker.CorruptionDetected));
            _disk.DeleteFile(PathOf(RecoveryMarker.SkipCorruptBatches));
        }

        _disk.FlushDirectory(directory);
        return _segments[^1].BaseOffset;
    }

    private string PathOf(string name) => Path.Combine(directory, name);

    private Uuid OpenDirectory()
    {
        if (!_disk.DirectoryExists(directory))
        {
            _disk.CreateDirectory(directory);
            _disk.FlushDirectory(Path.GetDirectoryName(directory)!);
        }

        Uuid? stored;
        try
        {
            stored = PartitionMetadataFile.Read(_disk, directory);
        }
        catch (InvalidDataException)
        {
            // The file is rewritten below if the caller knows the topic id.
            stored = null;
        }

        if (stored is { } existing)
        {
            return topicId == Uuid.Zero || existing == topicId
                ? existing
                : throw new InvalidDataException(
                    $"Tried to assign topic ID {topicId} to log for topic partition {partition}, but log already contained topic ID {existing}"
                );
        }

        if (topicId != Uuid.Zero)
            PartitionMetadataFile.Write(_disk, directory, topicId);
        return topicId;
    }

    private void ListSegments()
    {
        var entries = _disk.List(directory);
        var logs = new HashSet<long>();
        foreach (var entry in entries)
        {
            if (
                !entry.IsDirectory
                && entry.Name.EndsWith(LogFileNames.LogSuffix, StringComparison.Ordinal)
                && LogFileNames.TryParseOffset(entry.Name, out var offset)
            )
            {
                var segment = new LogSegment(_disk, directory, offset, config, services.NextJitterMs(config), services.NowMs);
                segment.OpenExisting(entry.Length, entry.LastModifiedMs);
                _segments.Add(segment);
                logs.Add(offset);
            }
        }

        foreach (var entry in entries)
        {
            var isIndex =
                entry.Name.EndsWith(LogFileNames.IndexSuffix, StringComparison.Ordinal)
                || entry.Name.EndsWith(LogFileNames.TimeIndexSuffix, StringComparison.Ordinal)
                || entry.Name.EndsWith(LogFileNames.TxnIndexSuffix, StringComparison.Ordinal);
            if (isIndex && LogFileNames.TryParseOffset(entry.Name, out var offset) && !logs.Contains(offset))
                _disk.DeleteFile(Path.Combine(directory, entry.Name));
        }

        _segments.Sort(static (a, b) => a.BaseOffset.CompareTo(b.BaseOffset));
    }

    private ProducerSnapshots OpenSnapshots()
    {
        var offsets = new List<long>();
        foreach (var entry in _disk.List(directory))
        {
            if (entry.Name.EndsWith(LogFileNames.SnapshotSuffix, StringComparison.Ordinal) && LogFileNames.TryParseOffset(entry.Name, out var offset))
                offsets.Add(offset);
        }

        var snapshots = new ProducerSnapshots(_disk, directory, offsets);
        snapshots.DeleteStray(_segments.ConvertAll(static s => s.BaseOffset));
        return snapshots;
    }

    private void LoadEpochs()
    {
        var checkpoint = new LeaderEpochCheckpointFile(_disk, Path.Combine(directory, LogFileNames.LeaderEpochCheckpoint));
        try
        {
            // Without the checkpoint file, the epochs can only be recovered by scanning the whole log.
            _epochsLost = !checkpoint.Exists && _segments.Count > 0;
            _epochs = new LeaderEpochFileCache(checkpoint, checkpoint.Read());
        }
        catch (InvalidDataException e)
        {
            StorageLogMessages.EpochsRebuilt(services.Logger, partition, e.Message);
            _epochs = new LeaderEpochFileCache(checkpoint, []);
            _epochsLost = true;
        }
    }

    /// <summary>Sanity-checks the flushed segments and recovers the log from the first unflushed or suspect segment. Returns the log end offset.</summary>
    private long Recover(LogRecovery recovery)
    {
        var firstUnflushed = _options.HadCleanShutdown ? _segments.Count : Math.Max(0, LocalLog.IndexOfFloor([.. _segments], _options.RecoveryPoint));
        var (first, end) = (0, _options.LogStartOffset);
        for (; !_verifiesAll && first < firstUnflushed && CheckFlushed(first, recovery) is { } segmentEnd; first++)
        {
            _segments[first].IsFullyFlushed = true;
            end = segmentEnd;
        }

        if (first == _segments.Count)
            return end;
        if (_verifiesAll || first < firstUnflushed)
            RequireRecovery(0);
        // Epochs and producer state restart before the recovered segments, so that their transactions are indexed again.
        _checkedFrom = _segments[first].BaseOffset;
        _epochs.TruncateFromEnd(_checkedFrom);
        end = recovery.Run(first, _epochs);
        // Until here, the snapshots and transaction indexes are the only record of a damaged marker. A failed recovery must keep them too.
        _producers.Snapshots.DeleteOutside(-1, _checkedFrom);
        foreach (var segment in _segments.Skip(first))
            segment.Transactions.Reset();
        return end;
    }

    /// <summary>Checks the indexes and the last batches of a flushed segment, and rebuilds the indexes that are unusable or have lost entries.</summary>
    /// <returns>The end offset of the segment, or null if it has to be recovered.</returns>
    private long? CheckFlushed(int index, LogRecovery recovery)
    {
        var segment = _segments[index];
        var next = index + 1 < _segments.Count ? _segments[index + 1] : null;
        try
        {
            segment.Transactions.SanityCheck();
        }
        catch (CorruptIndexException e)
        {
            ReportIndexRebuild(segment, e.Message);
            return null;
        }

        try
        {
            if (segment.LacksRecords && !_options.IsRepairable)
                return null;
            if (_manifest.LacksAbortedTransactions(segment) && RebuildTransactionIndex(index))
                ReportIndexRebuild(segment, "the transaction index has lost entries");
            var tail = CheckTail(index, isLast: next is null);
            // Truncating the log would discard later batches, of which the other replicas may have no intact copy.
            if (next is not null && _options.IsRepairable)
            {
                segment.LacksRecords |= tail is not { Offset: var last } || last < next.BaseOffset && recovery.IsGapUnexplained(index, last);
                segment.NeedsVerification |= segment.LacksRecords;
                return next.BaseOffset;
            }

            if (tail is not { } end)
                return null;
            if (next is not null)
                return end.Offset < next.BaseOffset && recovery.IsSegmentMissing(index, end.Offset) ? null : end.Offset;
            _epochsLost |= end.Epoch > (_epochs.LatestEpoch ?? -1) && end.Offset > _options.LogStartOffset;
            return end.Offset < _options.RecoveryPoint ? null : end.Offset;
        }
        catch (InvalidDataException) when (next is not null)
        {
            // Messages of format v0 or v1 in an old segment fail the reads that reach them, not the whole log.
            return next.BaseOffset;
        }
        finally
        {
            if (next is not null)
                segment.ReleaseFile();
        }
    }

    private OffsetAndEpoch? CheckTail(int index, bool isLast)
    {
        var segment = _segments[index];
        var reason = "its last entry does not lead to the end of the segment";
        try
        {
            segment.Offsets.OpenInactive(segment.Size);
            segment.Times.OpenInactive(segment.Size);
            if (segment.CheckTail(verifyChecksums: isLast) is { } end)
            {
                // The last time index entry decides when retention deletes the segment.
                var last = segment.Times.LastEntry;
                if (last.Timestamp >= 0 ? last.Offset < end.Offset : segment.FirstBatchTimestamp is not >= 0)
                    return end;
                reason = "the time index does not match the segment";
            }
        }
        catch (Exception e) when (e is CorruptIndexException or FileNotFoundException)
        {
            reason = e.Message;
        }

        ReportIndexRebuild(segment, reason);
        // The transaction index may have been lost too. It comes first, so that after a crash the unusable index causes another attempt.
        RebuildTransactionIndex(index);
        segment.RebuildIndexes(config);
        return segment.CheckTail(verifyChecksums: isLast);
    }

    /// <returns>Whether the entries have changed.</returns>
    private bool RebuildTransactionIndex(int index)
    {
        if (_options.IsMetadataLog || _lastRebuilt == index)
            return false;
        _lastRebuilt = index;
        _transactions ??= new([.. _segments], config.Compact, OpenLog, _producers.Snapshots.TryRead);
        var stored = _segments[index].Transactions.All();
        foreach (var _ in _transactions.Steps(index, stored))
            services.Stopping.ThrowIfCancellationRequested();
        _reading?.ReleaseFile();
        _segments[index].Transactions.Replace(_transactions.Entries, _transactions.IsExact || _manifest.HasAllAbortedTransactions(_segments[index]));
        return !stored.SequenceEqual(_transactions.Entries);
    }

    // Keeps one segment file open at a time.
    private FileWindow OpenLog(LogSegment segment)
    {
        _reading?.ReleaseFile();
        _reading = segment;
        return FileWindow.Of(segment);
    }

    private void ReportIndexRebuild(LogSegment segment, string reason)
    {
        services.Faults.CountIndexRebuild();
        StorageLogMessages.IndexRebuilt(services.Logger, partition, segment.LogPath, reason);
    }

    private long DropSegmentsBeforeStart(long end)
    {
        if (_segments.Count == 0 || end >= _options.LogStartOffset)
            return _segments.Count == 0 ? _options.LogStartOffset : end;
        StorageLogMessages.LogEndsBeforeStart(services.Logger, partition, end, _options.LogStartOffset);
        DeleteFrom(0);
        _epochs.Clear();
        return _options.LogStartOffset;
    }

    // An interrupted truncation can leave an empty segment below the others. Its offsets would seem to be local, and reads would skip them.
    private void DropLeadingEmptySegments(LogRecovery recovery)
    {
        // Compaction also empties segments. Their offsets are not remote.
        while (_segments is [{ Size: 0 } first, var next, ..] && !recovery.IsCompacted(next.BaseOffset - 1))
        {
            first.Delete();
            _segments.RemoveAt(0);
            _disk.FlushDirectory(directory);
        }
    }

    // Delete durably in reverse order, so that a crash cannot leave a gap in the log.
    private void DeleteFrom(int index)
    {
        for (var i = _segments.Count - 1; i >= index; i--)
        {
            _segments[i].Delete();
            _segments.RemoveAt(i);
            _disk.FlushDirectory(directory);
        }
    }

    private void AddEmptySegment(long baseOffset)
    {
        var segment = new LogSegment(_disk, directory, baseOffset, config, services.NextJitterMs(config), services.NowMs);
        segment.Create(config.Preallocate, config.SegmentBytes);
        _segments.Add(segment);
        // The file name is the only record of the log end offset, so it must be durable.
        if (baseOffset > 0)
            _disk.FlushDirectory(directory);
    }

    private void AlignEpochs(long start, long end)
    {
        // Rebuild the epochs if they were lost, or were truncated to a log start offset that a crash reverted.
        var lost = _epochsLost && _checkedFrom > _segments[0].BaseOffset;
        var localStart = Math.Max(start, _segments[0].BaseOffset);
        if (lost || (!_options.HadCleanShutdown && localStart < end && !(_epochs.EarliestEntry?.StartOffset <= localStart)))
            RebuildEpochs(localStart);
        _epochs.TruncateFromEnd(end);
        _epochs.TruncateFromStart(start);
    }

    private void RebuildEpochs(long start)
    {
        _epochs.Clear();
        for (var i = Math.Max(0, LocalLog.IndexOfFloor([.. _segments], start)); i < _segments.Count; i++)
        {
            using var scanner = _segments[i].Scan();
            while (scanner.MoveNext())
            {
                if (scanner.Header.PartitionLeaderEpoch >= 0 && !(_epochs.LatestEpoch >= scanner.Header.PartitionLeaderEpoch))
                    _epochs.Assign(scanner.Header.PartitionLeaderEpoch, scanner.Header.BaseOffset);
            }
        }
    }

    private void LoadProducers(long end)
    {
        // Use the first segment's base offset instead of the log start offset, which a crash may revert.
        _producers.TruncateAndReload(ProducerStateManager.SnapshotFloor(_segments[0].BaseOffset, config), end);
        _producers.Replay(_segments, end, config.Compact, services.Logger);
    }
}
