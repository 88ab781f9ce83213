using Barnabas.Client.Producer;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Runs a source task that writes its records and their offsets in transactions (KIP-618). Delivery is exactly-once if the source returns the same records
/// again from the same offset. A transaction is committed only between two polls or at a boundary that the connector requests. A transaction that is
/// interrupted at any other point is aborted.
/// </summary>
internal sealed class ExactlyOnceWorkerSourceTask : AbstractWorkerSourceTask, IDeliveryHandler
{
    // An interval ends early at this share of transaction.timeout.ms. Both default to one minute, and a timeout fails the task.
    private const double MaxTimeoutShare = 0.75;

    private readonly TransactionSetup _transactions;
    private readonly TransactionContext? _context;
    private readonly OffsetKeys _keys = new();
    private readonly SourceOffsets _batchOffsets = new();
    private readonly Dictionary<ByteKey, byte[]?> _offsets = [];
    private readonly Queue<SentRecord> _sent = [];
    private TransactionState _state;
    private bool _isBatchIncomplete;

    // The records of the open transaction, which are counted when it ends.
    private (long Records, long DeadLetters) _uncommitted;
    private long _begunAt;
    private long _lastCommit;
    private ConnectException? _rejection;

    /// <summary>Creates the task. Nothing runs before it is started.</summary>
    public ExactlyOnceWorkerSourceTask(
        ConnectorTaskId id,
        SourceTask task,
        SourceTaskSetup setup,
        TransactionSetup transactions,
        ITaskListener listener,
        TimeProvider time,
        ILogger logger
    )
        : base(id, task, setup, listener, time, logger)
    {
        _transactions = transactions;
        _context = transactions.Boundary == TransactionBoundary.Connector ? new TransactionContext() : null;
        Records.BufferWaitsFor("their transaction to be committed (transaction.boundary)");
    }

    private enum TransactionState
    {
        None,
        Open,

        // The coordinator may have decided the outcome, so the transaction can be neither continued nor aborted.
        Ending,
    }

    private protected override TransactionContext? Transactions => _context;

    private bool HasUncommittedWork => _state != TransactionState.None || _offsets.Count > 0 || _sent.Count > 0;

    private bool IsIntervalOver =>
        Time.GetElapsedTime(_lastCommit) >= _transactions.Interval
        || (_state == TransactionState.Open && Time.GetElapsedTime(_begunAt) >= Setup.Producer.Options.TransactionTimeout * MaxTimeoutShare)
        || _sent.Count >= SubmittedBatches.MaxRecords
        || _offsets.Count >= SubmittedBatches.MaxOffsets;

    /// <inheritdoc/>
    void IDeliveryHandler.OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        // A failed record fails the next send or the commit.
        if (state is not SentRecord sent)
            return;
        if (error is not null)
        {
            if (IsRejection(error))
                Reject(sent.Origin, error);
            return;
        }

        Journal?.OnDelivered(sent.Origin.Offset, report);
        sent.Acknowledge(report);
    }

    // The offsets are read last: only then has every earlier transaction of this connector ended.
    private protected override async Task PrepareAsync()
    {
        using (Watch("the leader to fence the connector's previous tasks"))
            await _transactions.Preflight.FenceAsync(Stopping);
        using (Watch("the transaction coordinator to initialize the task's producer"))
            await Setup.Producer.InitTransactionsAsync(Stopping);
        using (Watch("the config topic to confirm that the task is current"))
            await _transactions.Preflight.VerifyAsync(Stopping);
        await base.PrepareAsync();
    }

    private protected override async Task AfterStartAsync()
    {
        _lastCommit = Time.GetTimestamp();
        await ConvertOffsetsAsync();
        await CommitTransactionAsync(Sending);
    }

    private protected override async Task CommitStartOffsetsAsync(IReadOnlyList<SourceRecord> records)
    {
        await SendAsync(records);
        await CommitTransactionAsync(Sending);
    }

    private protected override ValueTask<bool> PrepareToPollAsync() => new(!IsPaused);

    private protected override async ValueTask SendAsync(IReadOnlyList<SourceRecord> records)
    {
        try
        {
            if (records is [.., { IsIsolated: true }] && HasUncommittedWork)
                await CommitAsync(Sending);
            await SendPollAsync(records);
        }
        catch (ConnectException error) when (error == _rejection && RetryingJournal is not null)
        {
            await RollBackAsync();
        }
    }

    private async ValueTask SendPollAsync(IReadOnlyList<SourceRecord> records)
    {
        _isBatchIncomplete = true;
        for (var i = 0; i < records.Count; i++)
        {
            var record = records[i];
            var sent = WantsRecordCommits || Journal is not null ? new SentRecord(RecordOrigin.Of(record), WantsRecordCommits ? record : null) : null;
            var converted = record.Batch is null ? await Conversion.ConvertAsync(record, Sending) : null;
            if (converted is not null || record.Batch is not null)
            {
                if ((converted?.Topic ?? record.Topic) == _transactions.OffsetsTopic)
                    throw new ConnectException("Source tasks may not produce to their own offsets topics when exactly-once support is enabled");
                Begin();
                _uncommitted.Records += CountOf(record);
                try
                {
                    if (converted is { } single)
                        await EnqueueAsync(single, record.Compression, this, sent);
                    else
                        await ForwardAsync(record, this, static origin => new SentRecord(origin, null));
                }
                catch (KafkaException error)
                {
                    await AwaitCauseAsync(error, Sending);
                    if (_rejection is null && !IsRejection(error))
                        throw;
                    throw _rejection ?? Reject(RecordOrigin.Of(record), error);
                }
            }
            else
            {
                sent?.Drop();
            }

            if (WantsRecordCommits)
                _sent.Enqueue(sent!);
            _batchOffsets.Add(record);
            if (_context is not null)
                await EndIfRequestedAsync(_context.Take(record));
        }

        _batchOffsets.MoveTo(_offsets, Id.Connector, _keys);
        _isBatchIncomplete = false;
        if (_context is not null)
            await EndIfRequestedAsync(_context.TakeBatch());
        else if (
            _transactions.Boundary == TransactionBoundary.Poll
            || IsIntervalOver
            || records.Any(static record => record.IsStartOffset || record.IsIsolated)
        )
            await CommitAsync(Sending);
        await ConvertOffsetsAsync();
    }

    private protected override async Task WriteDeadLetterAsync(DeadLetter letter, RecordFailure failure)
    {
        Begin();
        await Setup.DeadLetters!.WriteAsync(letter, failure, Sending);
        _uncommitted.DeadLetters++;
    }

    // An open transaction would block read_committed consumers until it times out. Only the connector can end one whose boundaries it defines.
    private protected override async ValueTask WhilePausedAsync()
    {
        try
        {
            if (_context is null && HasUncommittedWork)
                await CommitAsync(Sending);
        }
        catch (ConnectException error) when (error == _rejection && RetryingJournal is not null)
        {
            await RollBackAsync();
        }
    }

    private protected override async Task FinishAsync(Exception? error)
    {
        var isAtBoundary = error is null && _context is null && !_isBatchIncomplete && _state != TransactionState.Ending;
        if (isAtBoundary && HasUncommittedWork && !IsAbandoned)
        {
            using var limit = new CancellationTokenSource(ShutdownStepTimeout, Time);
            try
            {
                await CommitAsync(limit.Token);
            }
            catch (Exception failure) when (failure is ConnectException or OperationCanceledException)
            {
                SourceTaskLogMessages.FinalCommitFailed(Logger, Id, failure is ConnectException ? failure.Message : "the commit timed out");
            }
        }

        if (_state != TransactionState.Open || IsAbandoned)
            return;
        using var abortLimit = new CancellationTokenSource(ShutdownStepTimeout, Time);
        try
        {
            await AbortAsync(abortLimit.Token);
        }
        catch (Exception failure) when (failure is KafkaException or TimeoutException or OperationCanceledException)
        {
            SourceTaskLogMessages.AbortFailed(Logger, Id, failure.Message);
        }
    }

    // An idle partition has no commit that would convert its offset. The separate transaction moves no boundary, and a fenced task cannot commit it.
    private async Task ConvertOffsetsAsync()
    {
        if (HasUncommittedWork || Offsets is not ProtectedOffsetStore { NeedsConversion: true } store)
            return;
        using (Watch("the source offsets to be read from Kafka"))
            await store.ConvertAsync(WriteAsync, Sending);

        Task WriteAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> offsets)
        {
            foreach (var (key, value) in offsets)
                _offsets[new ByteKey(key)] = value;
            return CommitTransactionAsync(Sending);
        }
    }

    private async ValueTask EndIfRequestedAsync((bool Commits, bool Aborts) request)
    {
        if (!request.Commits && !request.Aborts)
            return;
        if (request.Aborts && _state == TransactionState.Open)
        {
            await AbortAsync(Sending);
            foreach (var sent in _sent)
                sent.Drop();
            Records.Explain("The connector aborted their transaction.");
            Records.Settle(RecordOutcome.Skipped, _uncommitted.Records + _uncommitted.DeadLetters);
            _uncommitted = default;
            TaskLogMessages.TransactionAborted(Logger, Id);
        }

        // The offsets of aborted records are committed too, so that they are not read again.
        _batchOffsets.MoveTo(_offsets, Id.Connector, _keys);
        await CommitAsync(Sending);
    }

    // The producer fails its transaction before it reports the record that caused the failure.
    private Task AwaitCauseAsync(Exception error, CancellationToken cancellationToken) =>
        error is TransactionAbortableException ? Setup.Producer.DrainAsync(cancellationToken) : Task.CompletedTask;

    private bool IsRejection(KafkaException error) => IsCausedByRecord(error) || (RetryingJournal is not null && IsCausedByTopic(error));

    private ConnectException Reject(RecordOrigin record, KafkaException error)
    {
        RetryingJournal?.OnRejected(record.Offset, error);
        return _rejection ?? Interlocked.CompareExchange(ref _rejection, SendFailure(record, error), null) ?? _rejection!;
    }

    private async Task RollBackAsync()
    {
        await Setup.Producer.DrainAsync(Sending);
        await AbortAsync(Sending);
        _batchOffsets.MoveTo(_offsets, Id.Connector, _keys);
        _offsets.Clear();
        _isBatchIncomplete = false;
        _uncommitted = default;

        // This includes the rest of an interrupted poll.
        Records.Release(Records.Snapshot().Buffered);
        RetryingJournal!.OnAborted();
    }

    private void Begin()
    {
        if (_state == TransactionState.Open)
            return;
        Setup.Producer.BeginTransaction();
        (_state, _begunAt) = (TransactionState.Open, Time.GetTimestamp());
    }

    private async Task AbortAsync(CancellationToken cancellationToken)
    {
        _rejection = null;
        _state = TransactionState.Ending;
        using (Watch("a transaction to be aborted"))
            await Setup.Producer.AbortTransactionAsync(cancellationToken);
        _state = TransactionState.None;
    }

    private async Task CommitAsync(CancellationToken cancellationToken)
    {
        _lastCommit = Time.GetTimestamp();
        await CommitTransactionAsync(cancellationToken);
        await CommitRecordsAsync(_sent);
        await CommitSourceAsync(cancellationToken);
    }

    private async Task CommitTransactionAsync(CancellationToken cancellationToken)
    {
        if (_state == TransactionState.None && _offsets.Count == 0 && Journal is not { HasEntries: true })
            return;
        await StoreLossesAsync();
        List<KeyValuePair<byte[], byte[]?>> records = [];
        List<byte[]> cleared = [];
        foreach (var (key, value) in _offsets)
        {
            var stored = Offsets is ProtectedOffsetStore store ? store.RecordsFor(key.Bytes, value) : [KeyValuePair.Create(key.Bytes, value)];
            records.AddRange(stored);
            if (value is null)
                cleared.AddRange(stored.Select(record => record.Key));
        }

        try
        {
            Begin();
            using (Watch("Kafka to acknowledge the records and offsets of a transaction: a partition is offline, or its brokers are unavailable or slow"))
            {
                if (ConnectorOffsets is { } topic)
                    await topic.ClearFallbackAsync(cleared, cancellationToken);
                foreach (var (key, value) in records)
                    await Setup.Producer.EnqueueAsync(new ProducerRecord<byte[]?, byte[]?>(_transactions.OffsetsTopic, key, value), cancellationToken);
                if (Journal is not null)
                {
                    await Setup.Producer.DrainAsync(cancellationToken);
                    if (_rejection is not null || RetryingJournal is { RequiresAbort: true })
                        throw _rejection ??= new ConnectException($"Task {Id} has requested to abort its transaction.");
                    foreach (var entry in await Journal.TakeEntriesAsync(cancellationToken))
                        await Setup.Producer.EnqueueAsync(entry, cancellationToken);
                }

                // A transaction that is interrupted while its records are in flight can still be aborted.
                await Setup.Producer.DrainAsync(cancellationToken);
            }

            _state = TransactionState.Ending;
            using (Watch("the transaction coordinator to commit a transaction"))
                await Setup.Producer.CommitTransactionAsync(cancellationToken);
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            if (error is TransactionAbortableException && _state == TransactionState.Ending)
                _state = TransactionState.Open;
            await AwaitCauseAsync(error, cancellationToken);
            throw _rejection ?? new ConnectException($"Failed to flush offsets and/or records for task {Id}: {error.Message}", error);
        }

        _state = TransactionState.None;
        Records.Settle(RecordOutcome.Delivered, _uncommitted.Records);
        Records.Settle(RecordOutcome.DeadLettered, _uncommitted.DeadLetters);
        _uncommitted = default;
        _offsets.Clear();
        ConnectorOffsets?.Mirror(records);
        Journal?.OnWritten(null);
    }
}
