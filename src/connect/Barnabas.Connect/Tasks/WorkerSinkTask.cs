using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Connect.Converters;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Threading;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Runs a sink task: polls records, converts them, puts them, and commits the offsets that the sink reports as durable. Delivery is at least once.
/// While the task is paused or waits for a retry, it pauses its partitions and keeps polling, so that it stays in its consumer group.
/// </summary>
internal sealed class WorkerSinkTask : WorkerTask, IRebalanceListener
{
    private const string Acceptance = "the sink to write them";
    private const string NextFlush = "the sink's next flush (offset.flush.interval.ms)";

    private static readonly TimeSpan MinPollTime = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxPollTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PutTimeSlice = TimeSpan.FromSeconds(1);

    // A stop has its own limit, after which the task is abandoned.
    private static readonly TimeSpan CloseTimeoutAfterFailure = TimeSpan.FromSeconds(30);

    private readonly SinkTask _task;
    private readonly SinkTaskSetup _setup;
    private readonly SinkRecordConversion _conversion;
    private readonly SkippedRecords _skipped;
    private readonly FailedRecords _failures;
    private readonly SinkCommitter _committer;
    private readonly ClosedOffsets _closed;
    private readonly AddedPartitions _added;
    private readonly SinkProblems _problems;
    private readonly PollSize _pollSize;
    private readonly PutRetry _retry;
    private readonly FlushSchedule _schedule;
    private readonly SinkLedger _ledger;
    private readonly bool _mayBuffer;
    private readonly SinkOffsets _offsets = new();
    private readonly SinkBatch _batch = new();

    // Each is reported once, so that a task with a stale topic ID does not alternate with one that has the new ID.
    private readonly HashSet<(string Topic, Uuid Id)> _inputs = [];

    // Reused, because a new list would be a large object: it would cause full collections, and keep its records alive until the next one.
    private readonly List<ConsumeResult<byte[]?, byte[]?>> _polled = [];

    // Flushes and commits use this token instead of Stopping, because interrupting them would cause duplicates at every stop.
    private readonly CancellationTokenSource _abandoned = new();
    private readonly Lock _gate = new();
    private Task? _closingClients;
    private volatile bool _isClosing;

    // Created when the task starts, because the context needs Services.
    private SinkTaskContext _context = null!;
    private SinkPartitions _partitions = null!;
    private long _preCommittedAt;
    private bool _isLogTruncated;

    // Converters, transforms and dead letters count towards max.poll.interval.ms, as the put does.
    private (int Count, long EndedAt) _lastPoll;

    // Whether a put, open or close has thrown or was cancelled. It may have dropped the sink's buffer, so a later flush proves nothing.
    private bool _isInterrupted;

    /// <summary>Creates the task. Nothing runs before it is started.</summary>
    public WorkerSinkTask(ConnectorTaskId id, SinkTask task, SinkTaskSetup setup, ITaskListener listener, TimeProvider time, ILogger logger)
        : base(id, listener, time, logger)
    {
        _task = task;
        _setup = setup;
        _skipped = new SkippedRecords(id, setup.Errors, Records, time, logger);
        _ledger = new SinkLedger(Records);
        _retry = new PutRetry(time);
        _schedule = new FlushSchedule(setup.FlushInterval, setup.AdaptsFlushInterval);
        _mayBuffer = task.MayBuffer;
        _failures = new FailedRecords(id, task.GetType().FullName!, setup, _skipped, _ledger);
        Truncations = new TruncationGuard(id, setup, _ledger, _offsets, ReportDifference, time, logger);
        _committer = new SinkCommitter(id, setup, _offsets, Truncations, time, logger, _abandoned.Token);
        Truncations.Commit = _committer.ConfirmAssignmentAsync;
        _closed = new ClosedOffsets(setup.Consumer, _offsets);
        _added = new AddedPartitions(setup.Consumer, _offsets, time);
        _pollSize = new PollSize(setup.MaxPollInterval);
        _problems = new SinkProblems(setup, Waits, time);
        _conversion = new SinkRecordConversion(setup, _failures, _ledger, Truncations) { WaitsFor = Waits.Retrying, AddsFingerprints = task.UsesFingerprints };
    }

    /// <summary>Set before the task starts. See <see cref="SinkTaskContext.CapturingConnectors"/>.</summary>
    internal Func<IReadOnlyList<CapturingConnector>> CapturingConnectors { get; set; } = () => [];

    internal TruncationGuard Truncations { get; }

    /// <inheritdoc/>
    protected override ConnectTask Inner => _task;

    private TimeSpan UntilRetry => _retry.Remaining(_context.RetryDelay);

    /// <inheritdoc/>
    ValueTask IRebalanceListener.OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        RebalanceAsync(() => OpenPartitionsAsync(partitions));

    /// <inheritdoc/>
    ValueTask IRebalanceListener.OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        RebalanceAsync(() => CommitAndClosePartitionsAsync(partitions, _abandoned.Token));

    /// <inheritdoc/>
    ValueTask IRebalanceListener.OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        RebalanceAsync(() =>
        {
            SinkLogMessages.PartitionsLost(Logger, Id, partitions.Count);
            _failures.Discard(partitions);
            return ClosePartitionsAsync(partitions);
        });

    /// <inheritdoc/>
    private protected override IEnumerable<ClusterClient> Clients =>
        _setup.DeadLetters is { } queue ? [_setup.Consumer.Cluster, queue.Cluster] : [_setup.Consumer.Cluster];

    private protected override async Task PrepareAsync()
    {
        if (_setup.DeadLetters is not { } deadLetters)
            return;
        using (Watch("Kafka to find or create the dead letter topic {0}", deadLetters.Topic))
            await deadLetters.StartAsync(Stopping);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync()
    {
        _skipped.Publish(Services?.Metrics);
        _context = CreateContext();
        _partitions = new SinkPartitions(_setup.Consumer, _context, _offsets, _batch, _ledger, _added);
        using (Watch("the task's StartAsync call to return"))
            await _task.StartAsync(_context, _setup.TaskConfigs, Stopping);
        ThrowIfStopping();
        if (_setup.TopicPattern is { } pattern)
            _setup.Consumer.Subscribe(pattern, this);
        else
            _setup.Consumer.Subscribe(_setup.Topics, this);
        _preCommittedAt = Time.GetTimestamp();
        TaskLogMessages.Started(Logger, Id);
        for (bool? wasPaused = null; ; )
        {
            ThrowIfStopping();
            var isPaused = IsPaused;
            if (isPaused != wasPaused)
            {
                await EnterTargetStateAsync(isPaused);
                wasPaused = isPaused;
            }

            await PollAsync(isPaused);
            if (!_retry.IsPending || (!isPaused && UntilRetry <= TimeSpan.Zero))
                await PutAsync();
            if (_failures.MustWait(Memory.BufferBytes))
                await AwaitReportsAsync(Stopping);
            await CommitPeriodicallyAsync(IsPreCommitDue());
            await _added.AdvanceAsync(Stopping);
            _problems.Update(_committer.Problem ?? _added.Problem, _offsets.Partitions);
        }
    }

    /// <inheritdoc/>
    protected override async Task CloseAsync(Exception? error)
    {
        _isClosing = true;
        _problems.Dispose();
        _skipped.LogTotal();
        using var timeout = new CancellationTokenSource(error is null ? Timeout.InfiniteTimeSpan : CloseTimeoutAfterFailure, Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _abandoned.Token);

        // Also after a failure. Otherwise every restart would repeat the records that the sink accepted since the last commit.
        if (_offsets.Partitions.Count > 0)
            await ReleaseAsync(() => CommitAndClosePartitionsAsync([.. _offsets.Partitions], limit.Token));
        if (error is null && !IsAbandoned)
            await ReleaseAsync(() => AwaitReportsAsync(limit.Token));

        // Awaited after the plugin has stopped: without brokers, leaving the group can take longer than the stop may.
        _ = CloseClientsAsync();
    }

    /// <inheritdoc/>
    private protected override Task AbandonAsync()
    {
        _ = ReleaseAsync(() => PluginThreads.CancelAsync(_abandoned));
        return CloseClientsAsync();
    }

    private protected override string ExplainDenial(KafkaException error) => Denials.OfConsumer(error, _setup.Consumer.Options);

    /// <inheritdoc/>
    private protected override async Task DisposePipelineAsync()
    {
        await _setup.Pipeline.CloseAsync((plugin, error) => TaskLogMessages.CloseFailed(Logger, Id, $"{plugin}: {error.Message}", error));
        using (Watch("the task's Kafka clients to close"))
            await CloseClientsAsync();
    }

    private SinkTaskContext CreateContext() =>
        new()
        {
            ConnectorName = Id.Connector,
            TaskNumber = Id.Task,
            Errants = _setup.Errors.IsTolerant ? _failures : null,
            Reporter = _failures,
            Ledger = _ledger,
            Truncations = Truncations,
            Warns = Waits.Warn,
            HasDeadLetterTopic = _setup.DeadLetters is not null,
            PutTimeSlice = TimeSpan.FromTicks(Math.Min(PutTimeSlice.Ticks, _setup.MaxPollInterval.Ticks / 4)),
            TopicIdOf = _setup.Consumer.FetchedTopicId,
            LagOf = _setup.Consumer.CurrentLag,
            PositionOf = partition => _partitions.PositionOf(partition),
            ConfirmAssignment = _committer.ConfirmAssignmentAsync,
            GroupId = _setup.GroupId,
            IsInput = topic => _setup.TopicPattern?.IsMatch(topic) ?? _setup.Topics.Contains(topic),
            CapturingConnectors = CapturingConnectors,
            Time = Time,
            Memory = Memory,
            Logger = Logger,
            WaitsFor = Waits.SetPluginReason,
            ClientEnvironment = Services?.Clients,
            Metrics = Services?.Metrics,
        };

    private void ThrowIfStopping()
    {
        Stopping.ThrowIfCancellationRequested();
        if (IsAbandoned)
            throw new OperationCanceledException(Stopping);
    }

    private async Task EnterTargetStateAsync(bool isPaused)
    {
        if (isPaused)
        {
            await CommitPeriodicallyAsync(isDue: true);
            Paused();
        }
        else
        {
            Running();
        }
    }

    private async ValueTask PollAsync(bool isPaused)
    {
        var capacity = _retry.CapacityOf(_batch.Records, Memory.BufferBytes);
        _partitions.PausesAll = isPaused || capacity == 0;
        _partitions.ApplySeeks();
        _partitions.ApplyPauses();
        var timeout = !_retry.IsPending || isPaused ? MaxPollTime : TimeSpan.FromTicks(Math.Clamp(UntilRetry.Ticks, MinPollTime.Ticks, MaxPollTime.Ticks));
        timeout = _schedule.Limit(timeout, Time.GetElapsedTime(_preCommittedAt));
        await _setup.Consumer.PollIntoAsync(_polled, Math.Clamp(capacity, 1, _pollSize.Limit), timeout, Stopping);
        _lastPoll = (_polled.Count, Time.GetTimestamp());

        // Before anything can fail, because the consumer's positions are already past the whole poll.
        if (_polled.Count > 0)
            TrackOffsets(_polled);
        ReportLostPositions();
        if (Interlocked.Exchange(ref _isLogTruncated, false))
            await _committer.CheckGroupAsync(Stopping);
        if (_committer.TakeRestored() is { } restored)
            await ReopenPartitionsAsync(restored);
        if (_polled.Count > 0)
            using (Watch("the converters and transforms to process a record{0}", _problems.DeadLetters))
                await ConvertAsync(_polled);
        _polled.Clear();
        _partitions.ApplySeeks();
    }

    private void ReportLostPositions()
    {
        while (_setup.LostPositions.TryTake(out var lost))
        {
            if (!_offsets.Partitions.Contains(lost.Partition))
                continue;
            SinkLogMessages.LogChanged(Logger, Id, lost.Reason);
            _isLogTruncated |= lost.IsTruncation;
            if (lost.IsTruncation)
                Records.Lose(0, lost.Reason);
            else
                _ledger.Lose(lost.Partition, lost.Next, lost.Next - lost.Position, lost.Reason);
        }
    }

    // Like a rebalance, because a sink that keeps its own offsets must compare them with the log again.
    private async Task ReopenPartitionsAsync(Dictionary<TopicPartition, OffsetAndMetadata> restored)
    {
        _polled.RemoveAll(result => restored.ContainsKey(result.TopicPartition));
        var topicIds = restored.Keys.ToDictionary(partition => partition, _offsets.TopicIdOf);
        List<TopicPartition> partitions = [.. _offsets.Partitions.Where(restored.ContainsKey)];
        _failures.Discard(partitions);
        await ClosePartitionsAsync(partitions);
        foreach (var partition in partitions)
            _setup.Consumer.SeekInTopic(partition, restored[partition].Offset, restored[partition].LeaderEpoch, topicIds[partition]);
        await OpenPartitionsAsync(partitions);
    }

    private async Task ReportRestoredOffsetsAsync()
    {
        try
        {
            using var watch = Watch("Kafka to return the offsets of group {0}", _setup.Consumer.Options.GroupId);
            foreach (var (partition, offset) in await _closed.TakeRestoredAsync(Stopping))
            {
                var reason =
                    $"The committed offset of {partition} went back to {offset}, as after a restore, and the sink continues there. "
                    + "The destination can have records that the topic has lost.";
                SinkLogMessages.LogChanged(Logger, Id, reason);
                Records.Lose(0, reason);
            }
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            if (error is KafkaException)
                SinkLogMessages.RestoreNotChecked(Logger, Id, error.Message.TrimEnd('.'));
        }
    }

    private async ValueTask ConvertAsync(List<ConsumeResult<byte[]?, byte[]?>> polled)
    {
        if (!_mayBuffer && _offsets.HasAcknowledged())
            polled.RemoveAll(result => _offsets.IsAcknowledged(result.TopicPartition, result.Offset));
        _ledger.Read(polled);
        Records.BufferWaitsFor(_ledger.BufferCondition ?? Acceptance);
        var records = new List<SinkRecord>(polled.Count);
        for (var i = 0; i < polled.Count; i++)
        {
            if (await _conversion.ConvertAsync(polled[i], Stopping) is { } record)
                records.Add(record);
        }

        await _conversion.Letters.SettleAsync();
        _batch.Add(records);
        if (records.Count > 0)
            _retry.OnRecords();
    }

    private void TrackOffsets(List<ConsumeResult<byte[]?, byte[]?>> polled)
    {
        (TopicPartition Partition, int Epoch, long Offset) last = default;
        for (var i = 0; i < polled.Count; i++)
        {
            var result = polled[i];
            if (i == 0 || result.LeaderEpoch != last.Epoch || result.TopicPartition != last.Partition)
            {
                if (i > 0)
                    _batch.Passed(last.Partition, last.Offset);
                if (result.Topic != last.Partition.Topic)
                    Uses(result.Topic);
                _partitions.Consumed(result.TopicPartition, result.Offset, result.LeaderEpoch);
                (last.Partition, last.Epoch) = (result.TopicPartition, result.LeaderEpoch);
            }

            last.Offset = result.Offset;
        }

        _batch.Passed(last.Partition, last.Offset);
    }

    private async ValueTask PutAsync()
    {
        ThrowIfStopping();

        // The loan of the poll has ended, and after an outage many tasks retry at the same time.
        using var loan = _retry.IsPending ? await Memory.Share.BorrowAsync(_batch.Records.Sum(static record => (long)record.SizeInBytes), Stopping) : null;
        _problems.PutStarted();
        var count = Math.Max(_batch.Records.Count, _lastPoll.Count);
        (_context.IsPutIncomplete, _context.IsReadAheadRequested) = (false, false);
        var offered = _batch.Records;
        string? retriableError = null;
        try
        {
            using (Watch("the task's PutAsync call to return{0}", _problems.DeadLetters))
                await _task.PutAsync(offered, Stopping);
        }
        catch (RetriableException error)
        {
            retriableError = error.Message;
        }
        catch
        {
            _isInterrupted = true;
            throw;
        }
        finally
        {
            if (_context.EndPut(offered) is var remaining && remaining.Count < offered.Count)
            {
                // Acknowledged records can be committed without a pre-commit.
                if (!_mayBuffer)
                    await AwaitReportsAsync(_abandoned.Token);
                _partitions.AcceptAllBut(remaining, isDurable: !_mayBuffer);
            }
        }

        _problems.PutEnded(retriableError);
        if (retriableError is not null || _context.IsPutIncomplete)
        {
            OnUnfinishedPut(count);
            return;
        }

        _retry.OnFinished();
        var duration = Time.GetElapsedTime(_lastPoll.EndedAt);
        if (_pollSize.OnPut(count, duration))
            SinkLogMessages.PollsLimited(Logger, Id, count, duration, _pollSize.Limit);
        _partitions.Accept(_batch.Next);
        if (_mayBuffer)
            Records.BufferWaitsFor(_ledger.BufferCondition ?? NextFlush);
        else if (!_batch.IsEmpty)
            _ledger.DeliverAccepted();
        _batch.Clear();
    }

    private void OnUnfinishedPut(int count)
    {
        _retry.OnUnfinished(_context.IsReadAheadRequested);
        Records.BufferWaitsFor(Acceptance);
        var duration = Time.GetElapsedTime(_lastPoll.EndedAt);
        if (_pollSize.OnFailedPut(count, duration))
            SinkLogMessages.PollsLimited(Logger, Id, count, duration, _pollSize.Limit);
    }

    private bool IsPreCommitDue()
    {
        var elapsed = Time.GetElapsedTime(_preCommittedAt);
        if (!_context.IsCommitRequested && elapsed < _schedule.Interval)
            return false;
        _partitions.SkipEmptyOffsets();
        return _context.IsCommitRequested || _schedule.IsDue(elapsed, _offsets.HasWork() || _ledger.HasPendingLosses);
    }

    private async ValueTask CommitPeriodicallyAsync(bool isDue)
    {
        if (isDue)
        {
            _preCommittedAt = Time.GetTimestamp();
            _context.IsCommitRequested = false;
            if (_offsets.Partitions.Count > 0)
                await PreCommitAsync(_offsets.Partitions, _abandoned.Token);
        }

        if (!IsAbandoned)
            await _committer.AdvanceAsync();
    }

    private async Task PreCommitAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        if (IsAbandoned || (_isInterrupted && !_task.CanPreCommitAfterFailure))
            return;
        _partitions.ApplySeeks();
        _partitions.FindStarts();
        ReportLostPositions();
        var startedAt = Time.GetTimestamp();
        List<KeyValuePair<TopicPartition, long>> durable;
        try
        {
            using (Watch("the task's PreCommitAsync or FlushAsync call to return{0}", _problems.DeadLetters))
                durable = await _task.PreCommitAsync(_offsets.Accepted(partitions), cancellationToken) is { } offsets ? [.. offsets] : [];
        }
        catch (Exception error)
        {
            SinkLogMessages.FlushFailed(Logger, Id, error.Message.TrimEnd('.'), error);
            _problems.FlushError = error.Message;
            _schedule.OnFailed();

            // A flush covers all partitions, so the retained partitions of a cooperative rebalance are rewound too.
            if (!IsAbandoned)
                _partitions.Rewind();
            return;
        }

        if (IsAbandoned)
            return;
        _problems.FlushError = null;
        _schedule.OnFlushed(Time.GetElapsedTime(startedAt));

        // After the flush, which may itself report records or seek.
        await AwaitReportsAsync(cancellationToken);
        _partitions.ApplySeeks();
        foreach (var (partition, offset) in durable)
        {
            if (_offsets.MarkDurable(partition, offset) is { } reason)
            {
                SinkLogMessages.OffsetIgnored(Logger, Id, offset, partition, reason);
                continue;
            }

            _ledger.DeliverBefore(partition, offset);

            // Without a committed offset, the partition's next owner cannot tell that records were deleted meanwhile.
            if (_ledger.CountLossesBefore(partition, offset) || !_context.IsFinalPreCommit)
                _offsets.CommitStart(partition);
        }

        await ReportInputsAsync();
        await StoreLossesAsync();
        _committer.Request();
    }

    private async Task ReportInputsAsync()
    {
        if (Losses is null)
            return;
        var inputs = _offsets.Partitions.Select(partition => (partition.Topic, Id: _offsets.TopicIdOf(partition))).Distinct();
        await Task.WhenAll([.. inputs.Where(_inputs.Add).Select(input => Losses.OnInputAsync(Id, input.Topic, input.Id).Joined())]).Joined();
    }

    private async Task AwaitReportsAsync(CancellationToken cancellationToken)
    {
        using (Watch("Kafka to store records in the dead letter topic {0}", _setup.DeadLetters?.Topic))
            await _failures.SettleAsync(cancellationToken);
    }

    // The consumer calls its listener on any thread, including a socket thread, and also while it is being closed.
    private async ValueTask RebalanceAsync(Func<Task> callback)
    {
        if (_isClosing || IsAbandoned)
            return;
        await PluginThreads.RunAsync(callback);

        // Ends the poll, which would otherwise join the group again.
        if (IsAbandoned)
            throw new OperationCanceledException(Stopping);

        // The poll that is in progress may return records next.
        _partitions.ApplySeeks();
        _partitions.ApplyPauses();
    }

    private async Task OpenPartitionsAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _partitions.Add(partitions);
        using (Watch("Kafka to return the metadata of the assigned topics"))
            if (partitions.Count > 0 && await _partitions.PinTopicIdsAsync(partitions, Stopping) is { } error)
                SinkLogMessages.MetadataNotRefreshed(Logger, Id, error.Message);
        await ReportRestoredOffsetsAsync();
        if (partitions.Count == 0)
            return;
        using (Watch("Kafka to return the offsets of group {0}", _setup.Consumer.Options.GroupId))
        {
            await Truncations.OpenAsync(partitions, Stopping);
            await _added.OpenAsync(partitions.Where(Truncations.IsCaptured), Stopping);
        }
        using (Watch("Kafka to return the offsets of group {0}", _setup.Consumer.Options.GroupId))
            if (!_mayBuffer && await _partitions.RestoreAcknowledgedAsync(partitions, Stopping) is { } error and not OperationCanceledException)
                SinkLogMessages.AcknowledgementsNotRead(Logger, Id, error.Message.TrimEnd('.'));
        if (IsAbandoned)
            return;
        try
        {
            using (Watch("the task's OpenAsync call to return"))
                await _task.OpenAsync([.. partitions], Stopping);
        }
        catch
        {
            _isInterrupted = true;
            throw;
        }
    }

    private async Task CommitAndClosePartitionsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        try
        {
            _context.IsFinalPreCommit = true;
            await PreCommitAsync(partitions, cancellationToken);
            if (IsAbandoned)
                return;
            using (Watch("Kafka to commit the offsets of group {0}", _setup.Consumer.Options.GroupId))
                await _committer.CommitAsync(cancellationToken);
        }
        finally
        {
            _context.IsFinalPreCommit = false;
            await ClosePartitionsAsync(partitions);
        }
    }

    private async Task ClosePartitionsAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        try
        {
            await _committer.CancelAsync();
            using (Watch("the task's CloseAsync call to return{0}", _problems.DeadLetters))
                await _task.CloseAsync([.. partitions]);
        }
        catch
        {
            _isInterrupted = true;
            throw;
        }
        finally
        {
            _closed.Add(partitions);
            _partitions.Remove(partitions);
            Truncations.Close(partitions);
        }
    }

    // Called by the loop, and concurrently if the task is abandoned. Closing the consumer leaves the group.
    private Task CloseClientsAsync()
    {
        lock (_gate)
        {
            return _closingClients ??= Task.WhenAll(
                ReleaseAsync(_failures.CloseAsync).Joined(),
                ReleaseAsync(() => _setup.Consumer.DisposeAsync().AsTask()).Joined()
            );
        }
    }
}
