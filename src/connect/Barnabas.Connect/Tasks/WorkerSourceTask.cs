using System.Runtime.CompilerServices;
using Barnabas.Client.Producer;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Threading;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>Runs a source task with at-least-once delivery: the offsets of a poll are committed in the background once all its records are stored.</summary>
internal sealed class WorkerSourceTask : AbstractWorkerSourceTask, IDeliveryHandler
{
    private const long MinUnacknowledgedBytes = 64 * 1024 * 1024;
    private const string Acknowledgements = "Kafka to acknowledge records: a partition is offline, or its brokers are unavailable or slow";
    private static readonly TimeSpan StallSamplePeriod = TimeSpan.FromSeconds(3);

    private readonly SubmittedBatches _batches;
    private readonly Queue<SentRecord> _sent = [];
    private readonly List<ProducerRecord<byte[]?, byte[]?>?> _converted = [];
    private readonly Dictionary<(string Topic, int? Partition), KafkaException> _unsendable = [];
    private readonly Signal _progress;
    private readonly PendingLetters _letters;
    private readonly CancellationTokenSource _committing = new();
    private SourceOffsetCommitter? _committer;
    private JournalWriter? _journalWriter;
    private Task _commitLoop = Task.CompletedTask;
    private int _pendingDeadLetters;
    private bool _hasSentOffsetOnly;
    private bool _hasPendingStartOffset;
    private volatile ConnectException? _sendFailure;
    private volatile bool _isClosing;

    /// <summary>Creates the task. Nothing runs before it is started.</summary>
    public WorkerSourceTask(ConnectorTaskId id, SourceTask task, SourceTaskSetup setup, ITaskListener listener, TimeProvider time, ILogger logger)
        : base(id, task, setup, listener, time, logger)
    {
        _progress = new Signal(time);
        _letters = new PendingLetters(setup.DeadLetters);
        _batches = new SubmittedBatches(Math.Max(MinUnacknowledgedBytes, setup.Producer.Options.BufferMemoryBytes), _progress.Set);
        Records.BufferWaitsFor("Kafka to acknowledge them");
    }

    /// <summary>The record for which Kafka has failed this task or its predecessor, or null. Set before the start, and read after a failure.</summary>
    internal RejectedRecord? Rejected { get; set; }

    // A poll may wait for the plugin's own CommitRecordAsync, and calls must not overlap, so the previous poll is acknowledged first.
    // CommitAsync may acknowledge everything that was polled, so it waits for those records too.
    // A start offset is committable only after the records before it.
    private bool MustDrain => WantsRecordCommits || _hasPendingStartOffset || (WantsCommits && _committer!.HasCommitted);

    private bool AwaitsRecords => _batches.HasTooManyRecords || IsShareFull || (MustDrain && !_batches.IsDrained);

    private bool IsShareFull => Setup.Producer.Options.Share is { } share && _batches.MemoryBytes > share.Bytes / 2;

    private bool AwaitsCommit => _batches.OffsetCount >= SubmittedBatches.MaxOffsets;

    /// <inheritdoc/>
    void IDeliveryHandler.OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        var sent = (BatchRecord)state!;
        if (error is null)
        {
            Journal?.OnDelivered(sent.Origin.Offset, report);
            sent.Acknowledge(report);
            Records.Settle(RecordOutcome.Delivered);
            _batches.Acknowledge(sent.Batch);
        }
        else if (!_isClosing && !IsAbandoned)
        {
            // A record that fails because the producer is closing must not be skipped as a tolerated error.
            OnRejected(sent, error);
        }
    }

    private protected override async Task AfterStartAsync()
    {
        if (RetryingJournal is not null)
            Setup.Producer.SuspendFailedPartitions();
        _journalWriter = Journal is null ? null : new JournalWriter(Journal, Setup.Producer, Time);
        _committer = new SourceOffsetCommitter(Id, _batches, Offsets!, _journalWriter, Setup, Records, StoreLossesAsync, Waits, Time, Logger);
        _commitLoop = PluginThreads.RunAsync(RunCommitterAsync);
        _ = WatchAcknowledgementsAsync(_committing.Token);
        if (_journalWriter is not null)
            await _journalWriter.FlushAsync(Sending);
    }

    private protected override void OnTargetChanged() => _progress.Set();

    private protected override async ValueTask<bool> PrepareToPollAsync()
    {
        if (_sendFailure is { } failure)
            throw failure;

        // An idle partition has no commit that would convert its offset.
        if (_batches.OffsetCount >= SubmittedBatches.MaxOffsets / 2 || Offsets is ProtectedOffsetStore { NeedsConversion: true })
            _committer!.RequestCommit();
        if (AwaitsRecords)
        {
            // Ends the linger time. The failures arrive through OnDelivery.
            _ = Setup.Producer.FlushAsync(CancellationToken.None);
            using (Watch(Acknowledgements))
                while (AwaitsRecords && !IsPaused)
                    await _progress.WaitAsync(Timeout.InfiniteTimeSpan, Stopping);
        }

        if (_hasPendingStartOffset && _batches.IsDrained)
        {
            _hasPendingStartOffset = false;
            _committer!.RequestCommit();
        }

        if (AwaitsCommit)
        {
            using (Watch("source offsets to be committed: the task has reached its limit of uncommitted offsets"))
            {
                while (AwaitsCommit && !IsPaused)
                {
                    _committer!.RequestCommit();
                    await _progress.WaitAsync(Timeout.InfiniteTimeSpan, Stopping);
                }
            }
        }

        await NotifySourceAsync(Stopping);
        return !IsPaused && !AwaitsRecords && !Stopping.IsCancellationRequested;
    }

    private protected override async ValueTask SendAsync(IReadOnlyList<SourceRecord> records)
    {
        if (records.Count == 0)
            return;
        await ConvertAllAsync(records);
        await SendRejectedRecordFirstAsync(records);
        var batch = _batches.Begin(records.Sum(static record => record.Batch?.Records.RecordCount ?? 1));
        for (var i = 0; i < records.Count; i++)
        {
            if (_sendFailure is { } failure)
                throw failure;
            batch.Offsets.Add(records[i]);
            _hasPendingStartOffset |= records[i].IsStartOffset;
            if (_unsendable.Count > 0 && _unsendable.TryGetValue((records[i].Topic, records[i].Partition), out var rejection))
            {
                RejectUnsent(records[i], batch, rejection, isBuffered: records[i].Batch is not null || _converted[i] is not null);
                continue;
            }
            if (records[i].Batch is not null)
            {
                await ForwardAsync(records[i], batch);
                continue;
            }

            var sent = new BatchRecord(RecordOrigin.Of(records[i]), WantsRecordCommits ? records[i] : null, batch);
            if (WantsRecordCommits)
                _sent.Enqueue(sent);
            if (_converted[i] is not { } converted)
            {
                Drop(sent);
                continue;
            }

            sent.Sent = (converted.Topic, RecordShape.Of(converted));
            sent.Converted = Setup.DeadLetters is null ? null : new(converted);
            batch.Bytes += (converted.Key?.Length ?? 0) + (converted.Value?.Length ?? 0);
            try
            {
                await EnqueueAsync(converted, records[i].Compression, this, sent);
            }
            catch (KafkaException error) when (IsCausedByRecord(error) || IsCausedByTopic(error))
            {
                if (RetryingJournal is null)
                    OnRejected(sent, error);
                else
                    RejectUnsent(records[i], batch, error, isBuffered: true);
            }
        }
        _unsendable.Clear();

        _converted.Clear();
        _batches.Seal(batch);

        // The first one can hold a start position that an outage kept StartAsync from choosing. Later ones only advance an idle position.
        if (_hasSentOffsetOnly || !records[^1].IsOffsetOnly)
            return;
        _hasSentOffsetOnly = true;
        _committer!.RequestCommit();
    }

    private protected override Task WriteDeadLetterAsync(DeadLetter letter, RecordFailure failure) =>
        _letters.AddAsync(StoreDeadLetterAsync(letter, failure), PendingLetters.SizeOf(letter.Key, letter.Value));

    private protected override ValueTask WhilePausedAsync() => NotifySourceAsync(Sending);

    private protected override async Task FinishAsync(Exception? error)
    {
        if (_committer is null || IsAbandoned)
            return;
        using (var flush = new CancellationTokenSource(ShutdownStepTimeout, Time))
        using (Watch("Kafka to acknowledge the task's last records"))
        {
            await Setup.Producer.FlushAsync(flush.Token).Ended();
            while (Volatile.Read(ref _pendingDeadLetters) > 0 && !flush.IsCancellationRequested)
                await WaitForProgressAsync(flush.Token).Ended();
            if (_journalWriter is not null)
                await _journalWriter.FlushAsync(flush.Token);
        }

        _isClosing = true;
        await _committing.CancelLaterAsync();
        await _commitLoop;
        if (IsAbandoned)
            return;
        using (var commit = new CancellationTokenSource(ShutdownStepTimeout, Time))
        using (Watch("the task's final offset commit"))
            await _committer.CommitFinallyAsync(commit.Token);
        await ReleaseAsync(_committer.DiscardPendingAsync);
        using var notification = new CancellationTokenSource(ShutdownStepTimeout, Time);
        await NotifySourceAsync(notification.Token);
    }

    private protected override async Task AbandonAsync()
    {
        await ReleaseAsync(_committing.CancelLaterAsync);
        var discarding = ReleaseAsync(() => _committer?.DiscardPendingAsync() ?? Task.CompletedTask);
        await base.AbandonAsync();
        await discarding;
    }

    private async Task WaitForProgressAsync(CancellationToken cancellationToken) => await _progress.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken);

    // Offsets cover whole polls, so a poll that failed halfway would be duplicated by every restart.
    private async ValueTask ConvertAllAsync(IReadOnlyList<SourceRecord> records)
    {
        for (var i = 0; i < records.Count; i++)
        {
            var converted = records[i].Batch is null ? await Conversion.ConvertAsync(records[i], Sending) : null;
            try
            {
                if (converted is { } record && !Setup.Errors.IsTolerant && RetryingJournal is null)
                    Setup.Producer.RequireSize(RecordSizes.RecordSizeUpperBound(record.Key?.Length ?? -1, record.Value?.Length ?? -1, record.Headers));
            }
            catch (KafkaException error)
            {
                throw SendFailure(RecordOrigin.Of(records[i]), error);
            }
            _converted.Add(converted);
        }

        if (!_letters.IsEmpty)
            using (Watch(DeadLetterWait, Setup.DeadLetters!.Topic))
                await _letters.SettleAsync();
    }

    private async Task StoreDeadLetterAsync(DeadLetter letter, RecordFailure failure)
    {
        PluginThreads.Leave();
        await Setup.DeadLetters!.WriteAsync(letter, failure, Sending);
        Records.Settle(RecordOutcome.DeadLettered);
    }

    // If Kafka accepts the record now, it is sent again in its place, which restores the order.
    private async ValueTask SendRejectedRecordFirstAsync(IReadOnlyList<SourceRecord> records)
    {
        if (
            _sendFailure is not null
            || Rejected is not { } rejected
            || _converted.FindIndex(record => record is { } sent && rejected.Matches(sent)) is not (>= 0 and var index)
        )
            return;
        try
        {
            using (Watch(Acknowledgements))
                await Setup.Producer.ProduceAsync(_converted[index]!.Value, Sending).Joined().WaitAsync(Sending);
        }
        catch (KafkaException error)
        {
            throw SendFailure(RecordOrigin.Of(records[index]), error);
        }
        Rejected = null;
    }

    private async ValueTask ForwardAsync(SourceRecord record, SubmittedBatches.Batch batch)
    {
        batch.Bytes += record.Batch!.Records.SizeInBytes;
        try
        {
            await ForwardAsync(record, this, origin => new BatchRecord(origin, null, batch));
        }
        catch (KafkaException error) when (IsCausedByTopic(error))
        {
            if (RetryingJournal is null)
                throw SendFailure(RecordOrigin.Of(record, 0), error);
            RejectUnsent(record, batch, error, isBuffered: true);
        }
    }

    // The partition's earlier records stay in the producer, and its later ones in this poll are not sent.
    private void RejectUnsent(SourceRecord record, SubmittedBatches.Batch batch, KafkaException error, bool isBuffered)
    {
        if (isBuffered)
            Records.Release(CountOf(record));
        _unsendable[(record.Topic, record.Partition)] = error;
        for (var i = 0; i < (record.Batch?.Records.RecordCount ?? 1); i++)
        {
            if (!record.IsOffsetOnly)
                RetryingJournal!.OnRejected(record.Batch is null ? record.SourceOffset : record.Batch.OffsetOf(i), error);
            _batches.Acknowledge(batch);
        }
    }

    private async Task RunCommitterAsync()
    {
        try
        {
            var journaling = _journalWriter?.RunAsync(_committing.Token) ?? Task.CompletedTask;
            await _committer!.RunAsync(_committing.Token);
            await journaling;
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    // The loop does not wait for acknowledgements below its limits, so a source with few records would not notice an outage.
    private async Task WatchAcknowledgementsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var oldest = _batches.Oldest;
            await Task.Delay(StallSamplePeriod, Time, cancellationToken).Ended();
            if (cancellationToken.IsCancellationRequested)
                return;
            Waits.SendStalled(oldest is { IsSealed: true } && oldest == _batches.Oldest ? Acknowledgements : null);
        }
    }

    private async ValueTask NotifySourceAsync(CancellationToken cancellationToken)
    {
        // Read first: every record that is acknowledged by now is then reported before the commit.
        var isCommitDue = WantsCommits && _committer!.HasCommitted && _batches.IsDrained;
        if (_sent.Count > 0)
            await CommitRecordsAsync(_sent);
        if (!isCommitDue)
            return;
        _committer!.ResetCommitted();
        await CommitSourceAsync(cancellationToken);
    }

    // With errors.tolerance=all, a record that Kafka rejects is skipped (KIP-779), but not one that times out or that an ACL denies.
    private void OnRejected(BatchRecord sent, KafkaException error)
    {
        if (RetryingJournal is { } journal && (IsCausedByRecord(error) || IsCausedByTopic(error) || error.IsRetriable))
        {
            journal.OnRejected(sent.Origin.Offset, error);
            Records.Release(1);
            Drop(sent);
        }
        else if (Setup.Errors.IsTolerant && IsCausedByRecord(error))
        {
            _ = SkipAsync(sent, new RecordFailure(ErrorStage.KafkaProduce, typeof(WorkerSourceTask).FullName!, error, 1));
        }
        else if (_sendFailure is null)
        {
            _sendFailure = SendFailure(sent.Origin, error);
            if (sent.Sent is ({ } topic, var shape) && (IsCausedByRecord(error) || IsCausedByTopic(error)))
                Rejected = new(topic, shape, error.ErrorCode);
            Fail(_sendFailure);
        }
    }

    // The record stays unacknowledged until its dead letter is stored, so that no offset commit can pass it.
    private async Task SkipAsync(BatchRecord sent, RecordFailure failure)
    {
        Interlocked.Increment(ref _pendingDeadLetters);
        try
        {
            Conversion.ReportSkipped(sent.Origin, failure);
            if (sent.Converted is { } converted)
                await StoreDeadLetterAsync(DeadLetter.Of(sent.Origin, converted.Value), failure);
            else
                Records.Discard();
            Drop(sent);
        }
        catch (Exception error)
        {
            // After a stop, the next task reads the record again.
            if (!_isClosing && !Sending.IsCancellationRequested)
                Fail(error);
        }
        finally
        {
            Interlocked.Decrement(ref _pendingDeadLetters);
            _progress.Set();
        }
    }

    private void Drop(BatchRecord sent)
    {
        sent.Drop();
        _batches.Acknowledge(sent.Batch);
    }

    private sealed class BatchRecord(RecordOrigin origin, SourceRecord? record, SubmittedBatches.Batch batch) : SentRecord(origin, record)
    {
        public SubmittedBatches.Batch Batch => batch;

        /// <summary>The converted record's topic and shape. The topic is null for a forwarded batch.</summary>
        public (string? Topic, RecordShape Shape) Sent { get; set; }

        /// <summary>The converted record, if the dead letter queue may need it.</summary>
        public StrongBox<ProducerRecord<byte[]?, byte[]?>>? Converted { get; set; }
    }
}
