using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Formats;
using Barnabas.Connect.Storage.Schemas;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Barnabas.Protocol;

namespace Barnabas.Connect.Storage;

/// <summary>
/// Buffers, rotates and commits the records of one Kafka partition. The consumer resumes at the group's offset, which can be behind the commit log, so
/// records that the log covers are skipped, unless <see cref="ReplayCheck"/> finds that they are new. After an <see cref="IOException"/>,
/// <see cref="BeginPutAsync"/> continues the interrupted work, and the same records must be offered again. Not thread-safe. Other partitions' writers run
/// whenever this one awaits.
/// </summary>
internal sealed class PartitionWriter(TopicPartition partition, TaskServices services) : IDisposable
{
    private const int MaxInMemoryFileBytes = 256 << 10;

    // A rebalance can cost a claim or two. More losses without a commit mean that another task writes the partition permanently.
    private const int ReportedLostClaims = 3;

    private readonly StorageConfig _config = services.Config;
    private readonly List<Task> _reports = [];
    private readonly ReplayCheck _replay = new();
    private (string Topic, string Partition, string Path) _lastDirectory;
    private CommitLog _log = OpenLog(partition, services, topicId: null);
    private FileBatch? _batch;
    private BatchStart _start;
    private long _idleSince;
    private Claim _claim;
    private bool _hasCompletedLogs;
    private int _lostClaims;
    private CommitEntry? _entry;
    private DatasetUseCheck? _isDatasetInUse;

    // The result of a pre-commit since the last put and seek.
    private long? _preCommitted;

    // The ID of the topic that the records come from; null if unknown.
    private string? _topicId;

    // The first offset since which records were handled without a seek; null before the first record. The target of a seek is not a substitute: if it
    // is out of range, auto.offset.reset=latest skips records that a rewind must still store.
    private long? _firstOffset;

    // The offset after the last handled record, and the highest Kafka timestamp up to there.
    private long _position;
    private long _maxTimestamp;

    // The partition's records in the current put: those offered in this attempt, and those handled in any attempt.
    private int _offered;
    private int _handled;

    // After a seek, the remaining records of the put are delivered again.
    private bool _hasSought;

    public TopicPartition Partition => partition;

    public FileBatch? Batch => _batch;

    /// <summary>The number of batches that this writer has committed or discarded.</summary>
    public int Commits { get; private set; }

    /// <summary>Whether the open files are being committed, so that their rows must stay in place.</summary>
    public bool IsCommitting { get; private set; }

    /// <summary>Whether the last commit before the close has been attempted.</summary>
    public bool IsClosing { get; set; }

    /// <summary>
    /// Returns the offset to commit for the consumer group: the consumer's position or the offset of the first record that is not known to be stored,
    /// whichever is lower.
    /// </summary>
    public long PreCommit(long position)
    {
        var offset = Math.Min(position, _batch?.FirstOffset ?? (_hasSought ? _position : long.MaxValue));
        _preCommitted = offset = Math.Min(offset, _replay.FirstUnverified ?? offset);
        return offset;
    }

    /// <summary>
    /// Prepares for a put. As needed, completes an interrupted commit, rotates files whose wall-clock deadline has passed, claims the partition, and switches
    /// to a re-created topic.
    /// </summary>
    public async ValueTask BeginPutAsync(long now, CancellationToken cancellationToken)
    {
        (_offered, _hasSought) = (0, false);
        if (_batch is not null && (IsCommitting || _config.Rotation.IsDue(_start, _idleSince, now)))
            await CommitAsync(cancellationToken);
        await AdvanceResumeOffsetAsync(cancellationToken);
        if (services.Context.TopicIdOf(partition) is var fetched && fetched != Uuid.Zero && fetched.ToString() != _topicId)
            await SwitchTopicAsync(fetched.ToString(), cancellationToken);

        // Before the first fetch, the topic ID is unknown, and so is the log to claim.
        if (_topicId is not null && _claim == Claim.None)
            await ClaimAsync(now, cancellationToken);
        if (!_hasCompletedLogs)
            await CompleteLogsAsync(cancellationToken);
    }

    /// <summary>Stores the unverified records if the partition ends before the record that would verify them. Call it in a put without records.</summary>
    public async ValueTask CheckEndOfLogAsync(long now, CancellationToken cancellationToken)
    {
        if (_replay.IsOverdue(now) && services.Context.LagOf(partition) == 0)
            await StartGenerationAsync(_position, cancellationToken);
    }

    public void EndPut() => _handled = 0;

    /// <summary>Returns those of the partition's records in an unfinished put that are stored or skipped.</summary>
    public IEnumerable<SinkRecord> SelectDurable(IEnumerable<SinkRecord> records) =>
        _batch is null && _replay.FirstUnverified is null ? records.Take(_handled) : [];

    /// <exception cref="ConnectException">The record is bad, and errors are not tolerated.</exception>
    public async ValueTask WriteAsync(SinkRecord record, long now, CancellationToken cancellationToken)
    {
        if (_hasSought || _offered++ < _handled)
            return;
        if (_claim == Claim.None)
            await ClaimAsync(now, cancellationToken);
        var isRewound = record.Offset < _position;
        if (_hasSought || (isRewound && !await TryCommitBeforeAsync(record.Offset, cancellationToken)))
            return;
        if (_replay.ShowsTruncation(record, _log.Progress, isRewound, now))
            await StartGenerationAsync(record.Offset, cancellationToken);
        else if (isRewound)
            (_firstOffset, _position) = (null, record.Offset);
        if (_hasSought)
            return;
        if (_claim != Claim.Verified && record.Offset < _log.Progress.NextOffset)
            await VerifySkipAsync(record.Offset, cancellationToken);
        if (_hasSought)
            return;
        _firstOffset ??= record.Offset;
        if (record.Value is null && _config.IgnoresTombstones)
        {
            services.Context.Skip(record, "The record is a tombstone, and behavior.on.null.values is ignore.");
        }
        else if (_log.Progress.Covers(record.Offset))
        {
            services.Context.Skip(record, "The record's offset is already stored, according to the sink's commit log.");
        }
        else
        {
            try
            {
                if (record.Value is null)
                    throw new DataException("The value is null. Set behavior.on.null.values=ignore to skip tombstones.");
                var timestamp = _config.RecordTime?.Invoke(record) ?? now;
                var directory = DirectoryOf(record, timestamp);
                var period = _config.Rotation.IntervalMs > 0 ? _config.Partitioner.PeriodOf(timestamp) : 0;
                var isInUse = _log.Progress.Stored.Count == 0 ? _isDatasetInUse ??= IsDatasetInUseAsync : null;
                RowSchema? schema;
                // After any await, another partition's row may have replaced this one.
                while (true)
                {
                    var encoding = services.Format.EncodeAsync(record, isInUse, cancellationToken);
                    var isCurrent = encoding.IsCompleted;
                    schema = await encoding;
                    if (_batch is not null && _config.Rotation.EndsBefore(_start, timestamp, period))
                        await CommitAsync(cancellationToken);
                    else if (isCurrent)
                        break;
                    if (_hasSought)
                        return;
                }
                if (_batch is null || _config.RecordTime is not null)
                    _idleSince = now;
                if (_batch is null)
                    _start = _config.Rotation.Start(timestamp, period, now);
                _batch ??= new FileBatch(record.Offset, _config.SpillDirectory, services.Usage);
                _batch.Add(directory, schema, record.Offset, services.Format.Row);
            }
            catch (DataException error) when (!IsCommitting)
            {
                Reject(record, error);
            }
        }

        _handled++;
        _replay.Add(record);
        _position = record.Offset + 1;
        _maxTimestamp = Math.Max(_maxTimestamp, record.Timestamp ?? 0);
        if (_batch?.RecordCount >= _config.Rotation.FlushSize)
            await CommitAsync(cancellationToken);
    }

    /// <summary>
    /// Publishes the open files. If another task has claimed the partition, or the spill directory cannot hold an encoded file, discards them and seeks
    /// back to their first record.
    /// </summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        if (_batch is not { } batch)
            return;
        IsCommitting = true;

        // The commit makes a replay skip the bad records too, so their dead letters must be stored first.
        await Task.WhenAll(_reports).WaitAsync(cancellationToken);
        _reports.Clear();
        foreach (var files in batch.Files.Where(file => file.Staged is null).Chunk(CommitLog.Concurrency))
        {
            if (await TryStageAsync(files, cancellationToken))
                continue;

            // The next claim deletes the files that are already staged.
            _claim = Claim.None;
            Seek(batch.FirstOffset);
            DiscardBatch();
            return;
        }

        _entry ??= new CommitEntry(StorePaths.UniqueName(), ProgressAfter(batch), [.. batch.Files.Select(file => file.Staged!)]);
        List<InferredSchema> published = [];
        var previous = _log.Progress.Stored;
        if (await _log.TryCommitAsync(_entry, cancellationToken, file => RestageAsync(batch, file, cancellationToken)))
        {
            services.Hive?.Add(batch.Files.Select(file => (file.Staged!.Target, file.Schema?.Current)));
            if (previous is [var lowest, ..] && !_log.Progress.Covers(lowest.Start))
                StorageLogMessages.RangeDropped(services.Context.Logger, partition, lowest.Start, lowest.End);
            StorageLogMessages.Committed(services.Context.Logger, batch.RecordCount, partition, batch.Files.Count, _position);
            services.Metrics.Records.Add(batch.RecordCount);
            services.Metrics.Files.Add(batch.Files.Count);
            services.Metrics.Commits.Add(1);
            services.Context.ReportDeliveredBefore(partition, _position);
            services.Context.IsCommitRequested = true;
            published.AddRange(batch.Files.Select(file => file.Schema).OfType<InferredSchema>());
            EndConflict();
        }
        else
        {
            LoseClaim(batch.FirstOffset);
        }

        DiscardBatch();
        foreach (var schema in published)
            await schema.MarkPublishedAsync(cancellationToken);
    }

    public void Dispose()
    {
        _batch?.Dispose();
        EndConflict();
    }

    private static CommitLog OpenLog(TopicPartition partition, TaskServices services, string? topicId) =>
        new(
            services.Store,
            services.Config.Layout,
            services.Config.Layout.CommitDirectory(services.Context.ConnectorName, partition, topicId),
            services.Context.Logger
        );

    private Progress ProgressAfter(FileBatch batch) =>
        _log.Progress.Including(new OffsetRange(_firstOffset ?? batch.FirstOffset, _position)) with
        {
            MaxTimestamp = Math.Max(_maxTimestamp, _log.Progress.MaxTimestamp),
            LastFile = batch.Files.MaxBy(file => file.LastOffset)!.Staged!.Target,
            Dataset = _config.Dataset.Content,
            Extensions = [.. (_log.Progress.Extensions ?? []).Union([services.Format.Extension])],
            Samples = _replay.ToBytes(),
        };

    private void DiscardBatch()
    {
        _batch?.Dispose();
        (_batch, _entry, IsCommitting) = (null, null, false);
        Commits++;
    }

    private Task<bool> IsDatasetInUseAsync(string dataDirectory, CancellationToken cancellationToken) =>
        PartitionLogs.HasStoredOffsetsAsync(
            services.Store,
            _config.Layout,
            ConnectorDirectory(),
            (partition.Topic, _topicId),
            dataDirectory,
            cancellationToken
        );

    // A task cannot tell whether the group has an offset, so every owner of an adopted log seeks. The target follows the group's offset past records that
    // produce no file. This waits for the put after a pre-commit, because the worker has then stored their dead letters.
    private async ValueTask AdvanceResumeOffsetAsync(CancellationToken cancellationToken)
    {
        (var preCommitted, _preCommitted) = (_preCommitted, null);
        if (preCommitted is not { } offset || _claim == Claim.None || _batch is not null || !_log.Progress.IsAdopted || offset <= _log.Progress.ResumeOffset)
            return;
        var entry = new CommitEntry(StorePaths.UniqueName(), _log.Progress with { ResumeOffset = offset }, Files: []);

        // After a failure, only a new claim shows whether the entry was written.
        (var held, _claim) = (_claim, Claim.None);
        _claim = await _log.TryCommitAsync(entry, cancellationToken) ? held : Claim.None;
        if (_claim == Claim.None)
            LoseClaim(offset);
    }

    // The log of a deleted topic has no other owner that would complete its last commit.
    private async Task CompleteLogsAsync(CancellationToken cancellationToken)
    {
        var logs = await PartitionLogs.CompleteAsync(services.Store, _config.Layout, ConnectorDirectory(), partition, cancellationToken);
        services.Hive?.Add(logs.Values.Where(log => log.LastFile is not null).Select(log => (log.LastFile!, (Schema?)null)));
        _hasCompletedLogs = true;
    }

    private string ConnectorDirectory() => _config.Layout.CommitDirectory(services.Context.ConnectorName);

    private Task<int> FindGenerationAsync(int after, CancellationToken cancellationToken) =>
        new Generations(services.Store, _config.Layout.GenerationsDirectory(partition), _topicId).FindOrStartAsync(after, cancellationToken);

    private async Task ClaimAsync(long now, CancellationToken cancellationToken)
    {
        await _log.ClaimAsync(stored => stored is { Generation: not Generations.Unassigned } ? ResumeAsync(stored) : StartAsync(), cancellationToken);
        var isResumed = _log.Progress.IsAdopted && await HasLastFileAsync(cancellationToken);
        HoldClaim();
        if (!isResumed || _log.Progress.Stored.Count == 0)
            return;
        StorageLogMessages.TakenOver(services.Context.Logger, partition, _log.Progress.ResumeOffset);
        Seek(_log.Progress.ResumeOffset);

        // A log without a commit of its own is never ahead, so its successors have not marked it.
        async Task<Progress> ResumeAsync(Progress stored) =>
            (stored.HasSuccessor || stored.IsAdopted) && services.Takeover is { } takeover
                ? await takeover.FindSuccessorAsync(partition, stored, cancellationToken) ?? stored
                : stored;

        // After damage to a log, file names are not used, because the damaged entry may be only partly published. The group's offset is never ahead.
        async Task<Progress> StartAsync()
        {
            var generation = await FindGenerationAsync(Generations.Unassigned, cancellationToken);
            if (generation > 0)
                StorageLogMessages.OtherHistoryFound(services.Context.Logger, partition, generation);
            var adopted =
                services.Takeover is { } takeover && !await HasEntriesAsync()
                    ? await takeover.FindProgressAsync(partition, services.Context.PositionOf(partition) ?? 0, generation, now, cancellationToken)
                    : null;
            return adopted ?? new Progress(generation, Stored: []);
        }

        async Task<bool> HasEntriesAsync()
        {
            foreach (var directory in await PartitionLogs.ListAsync(services.Store, ConnectorDirectory(), partition, cancellationToken))
            {
                if (await new CommitLog(services.Store, _config.Layout, directory, services.Context.Logger).ExistsAsync(cancellationToken))
                    return true;
            }

            return false;
        }
    }

    // The log outlives a dataset that is deleted together with the consumer group. Its last file is the evidence that the records are still stored.
    private async Task<bool> HasLastFileAsync(CancellationToken cancellationToken) =>
        _log.Progress.LastFile is { } path && await services.Store.SizeAsync(path, cancellationToken) is not null;

    private async Task VerifySkipAsync(long offset, CancellationToken cancellationToken)
    {
        var known = _log.Progress;
        if (await HasLastFileAsync(cancellationToken))
        {
            if (known.Covers(offset))
                StorageLogMessages.SkippingStored(services.Context.Logger, partition, offset, known.NextOffset);
            _claim = Claim.Verified;
            return;
        }

        StorageLogMessages.LastFileMissing(services.Context.Logger, partition, known.LastFile, offset);
        await CommitAsync(cancellationToken);
        if (_hasSought)
            return;

        // Another owner may have committed meanwhile.
        known = _log.Progress;
        _claim = Claim.None;
        await _log.ClaimAsync(
            stored => Task.FromResult(stored is not null && stored.LastFile != known.LastFile ? stored : known.RewoundTo(0)),
            cancellationToken
        );
        HoldClaim();
    }

    private void HoldClaim()
    {
        _claim = Claim.Held;
        _replay.Load(_log.Progress.Samples);
    }

    // Commits the open files before the records at an offset. Returns false after a seek.
    private async Task<bool> TryCommitBeforeAsync(long offset, CancellationToken cancellationToken)
    {
        await CommitAsync(cancellationToken);

        // The discarded batch's offsets can belong to truncated records, and lie past the new ones.
        if (_hasSought && offset < _position)
            Seek(offset);
        return !_hasSought;
    }

    // The partition was truncated. The generation in the file names separates the new records from those that had their offsets.
    private async Task StartGenerationAsync(long offset, CancellationToken cancellationToken)
    {
        if (!await TryCommitBeforeAsync(offset, cancellationToken))
            return;
        offset = Math.Min(offset, _replay.FirstUnverified ?? offset);
        var known = _log.Progress.Generation;
        var next = await FindGenerationAsync(after: known, cancellationToken);
        _claim = Claim.None;

        // Another owner may already have started the generation.
        await _log.ClaimAsync(
            stored => Task.FromResult(stored?.Generation > known ? stored : stored?.TruncatedAt(offset, next) ?? new Progress(next, Stored: [])),
            cancellationToken
        );
        HoldClaim();
        (_firstOffset, _position, _maxTimestamp) = (null, offset, 0);
        if (_replay.FirstUnverified is not null)
            Seek(offset);
        StorageLogMessages.OffsetsRestarted(services.Context.Logger, partition, offset, _log.Progress.Generation);
    }

    // The consumer keeps its position if a re-created topic has already grown past it, so the new topic's first records need a seek.
    private async Task SwitchTopicAsync(string topicId, CancellationToken cancellationToken)
    {
        await CommitAsync(cancellationToken);
        if (_topicId is not null)
            Seek(0);
        (_topicId, _log, _claim, _maxTimestamp) = (topicId, OpenLog(partition, services, topicId), Claim.None, 0);
    }

    private void LoseClaim(long firstUncommittedOffset)
    {
        StorageLogMessages.Fenced(services.Context.Logger, partition, firstUncommittedOffset);
        _claim = Claim.None;
        Seek(firstUncommittedOffset);
        if (++_lostClaims < ReportedLostClaims)
            return;
        services.Context.WaitsFor(
            $"Another task keeps claiming {_log.Directory}, so {partition} cannot be committed. Connectors that share topics.dir need different names."
        );
    }

    private void EndConflict()
    {
        if (_lostClaims >= ReportedLostClaims)
            services.Context.WaitsFor(null);
        _lostClaims = 0;
    }

    private void Seek(long offset)
    {
        offset = _replay.Rewind(offset);
        services.Context.Seek(partition, offset);
        (_firstOffset, _preCommitted, _position, _handled, _hasSought) = (null, null, offset, 0, true);
    }

    private async Task<StagedFile?> RestageAsync(FileBatch batch, StagedFile staged, CancellationToken cancellationToken) =>
        batch.Files.FirstOrDefault(file => file.FirstOffset == staged.FirstOffset) is { } file && await TryStageAsync([file], cancellationToken)
            ? file.Staged
            : null;

    // Files are encoded one at a time to limit memory, and uploaded concurrently.
    private async Task<bool> TryStageAsync(OutputFile[] files, CancellationToken cancellationToken)
    {
        List<Stream> contents = [];
        try
        {
            try
            {
                foreach (var file in files)
                {
                    var isSmall =
                        file.Rows.Length <= Math.Min(MaxInMemoryFileBytes, services.Context.Memory.BufferBytes / StorageSinkTask.MaxConcurrentPartitions);
                    using var memory = isSmall
                        ? null
                        : await services.Context.Memory.ClaimAsync(services.Format.EstimateWriteBytes(file.Rows.Length), cancellationToken);
                    var isInMemory = isSmall || (services.Limit.IsMemoryOnly && !file.Rows.IsSpilled);
                    contents.Add(isInMemory ? new MemoryStream() : SpillFile.CreateTemporary(_config.SpillDirectory));
                    var output = isInMemory ? contents[^1] : new BufferedStream(contents[^1]);
                    services.Format.Write(file, output, cancellationToken);
                    memory?.Dispose();
                    await output.FlushAsync(cancellationToken);
                    contents[^1].Position = 0;
                }
            }
            catch (IOException error)
            {
                services.Limit.Reduce(error);
                return false;
            }

            await Task.WhenAll(files.Zip(contents, UploadAsync));
            return true;
        }
        finally
        {
            foreach (var content in contents)
                await content.DisposeAsync();
        }

        async Task UploadAsync(OutputFile file, Stream content)
        {
            var stem = _config.Layout.DataFileStem(partition, file, _log.Progress.Generation, services.Format.Extension);
            file.Staged = await _log.StageAsync(content, stem, services.Format.Extension, file.FirstOffset, cancellationToken);
        }
    }

    private string DirectoryOf(SinkRecord record, long timestamp)
    {
        var key = (record.Topic, Partition: _config.Partitioner.DirectoryOf(record, timestamp));
        if (key.Partition != _lastDirectory.Partition || key.Topic != _lastDirectory.Topic)
            _lastDirectory = (key.Topic, key.Partition, _config.Layout.DataDirectory(key.Topic, key.Partition));
        return _lastDirectory.Path;
    }

    private void Reject(SinkRecord record, DataException error)
    {
        var field = error.Field is null ? "" : $", field '{error.Field}'";
        var failure = new DataException(
            $"Cannot store the record at topic {partition.Topic}, partition {partition.Partition}, offset {record.Offset}{field}: {error.Message}",
            error
        );
        services.Metrics.BadRecords.Add(1);
        if (services.Context.Errants is not { } errants)
            throw failure;
        if (_reports.Count == _reports.Capacity)
            _reports.RemoveAll(report => report.IsCompletedSuccessfully);
        _reports.Add(errants.ReportAsync(record, failure));
    }

    /// <summary>This task's ownership of the commit log.</summary>
    private enum Claim
    {
        /// <summary>The log must be claimed before the next record, also if the outcome of a write is unknown.</summary>
        None,
        Held,

        /// <summary>The log's last file exists, so the records that the log covers can be skipped.</summary>
        Verified,
    }
}
