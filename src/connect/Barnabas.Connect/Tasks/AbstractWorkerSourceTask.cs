using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Connect.Converters;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Threading;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>The poll loop of a source task. Subclasses decide how records and offsets are written. Only the loop calls the plugin.</summary>
internal abstract class AbstractWorkerSourceTask : WorkerTask
{
    private protected const string DeadLetterWait = "Kafka to store a record in the dead letter topic {0}";

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _sending = new();
    private readonly Lock _deadlineGate = new();
    private readonly HashSet<string> _unresumableTopics = [];
    private readonly SkippedRecords _skipped;
    private readonly TruncationRouter _truncations;
    private ITimer? _sendDeadline;
    private int _failedPolls;
    private (ConsumerOptions, AdminClientOptions)? _reader;

    private protected AbstractWorkerSourceTask(
        ConnectorTaskId id,
        SourceTask task,
        SourceTaskSetup setup,
        ITaskListener listener,
        TimeProvider time,
        ILogger logger
    )
        : base(id, listener, time, logger)
    {
        Source = task;
        Setup = setup;
        _skipped = new SkippedRecords(id, setup.Errors, Records, time, logger);
        _truncations = new TruncationRouter(id, setup, time, logger);
        Conversion = new SourceRecordConversion(setup, Uses, _skipped, Records, _truncations)
        {
            WaitsFor = Waits.Retrying,
            WriteDeadLetter = setup.DeadLetters is null ? null : WatchDeadLetterAsync,
        };
        setup.Topics.Watch = topic => Watch("the topic {0} to be created", topic);
        WantsRecordCommits = IsOverridden(task.CommitRecordAsync);
        WantsCommits = IsOverridden(task.CommitAsync);
    }

    /// <inheritdoc/>
    protected sealed override ConnectTask Inner => Source;

    private protected sealed override IEnumerable<Client.Networking.ClusterClient> Clients =>
        Setup.DeadLetters is { } queue ? [Setup.Producer.Cluster, queue.Cluster] : [Setup.Producer.Cluster];

    // An at-least-once task can continue without the worker's offsets topic, and its restart would not create that topic again.
    private protected sealed override string? FatalProblem => (Setup.Transactions is null ? ConnectorOffsets : (Offsets as ProtectedOffsetStore)?.Inner)?.Loss;

    private protected SourceTask Source { get; }

    private protected SourceTaskSetup Setup { get; }

    private protected SourceRecordConversion Conversion { get; }

    /// <summary>The plugin's journal; null if it has none or has not started.</summary>
    private protected IDeliveryJournal? Journal { get; private set; }

    /// <summary>The journal, if it retries the records that Kafka rejects. At-least-once tasks with <c>errors.tolerance=all</c> skip them instead.</summary>
    private protected IDeliveryJournal? RetryingJournal =>
        Journal is { RetriesRejections: true } && (Setup.Transactions is not null || !Setup.Errors.IsTolerant) ? Journal : null;

    /// <summary>Whether the plugin overrides <see cref="SourceTask.CommitRecordAsync"/>.</summary>
    private protected bool WantsRecordCommits { get; }

    /// <summary>Whether the plugin overrides <see cref="SourceTask.CommitAsync"/>.</summary>
    private protected bool WantsCommits { get; }

    /// <summary>The connector's offsets; null until the task is prepared.</summary>
    private protected IOffsetStore? Offsets { get; private set; }

    /// <summary>The part of <see cref="Offsets"/> that manages a connector-specific topic, or null.</summary>
    private protected ConnectorOffsetStore? ConnectorOffsets => (Offsets as ProtectedOffsetStore)?.Inner as ConnectorOffsetStore;

    /// <summary>Cancelled some time after <see cref="WorkerTask.Stopping"/>, so that a stopping task can finish its batch or its commit.</summary>
    private protected CancellationToken Sending => _sending.Token;

    /// <summary>The context in which the connector defines its transaction boundaries, or null.</summary>
    private protected virtual TransactionContext? Transactions => null;

    /// <summary>The timeout for one shutdown step. It is at most half of the remaining shutdown time, so that later steps can still run.</summary>
    private protected TimeSpan ShutdownStepTimeout =>
        TimerLimits.Clamp(UntilAbandoned / 2 is { } half && half < Setup.FlushTimeout ? half : Setup.FlushTimeout);

    /// <summary>Whether the task has failed at a record, after it sent others that its offsets do not cover.</summary>
    internal bool RestartWouldDuplicate { get; private set; }

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync()
    {
        _skipped.Publish(Services?.Metrics);
        if (Setup.Pipeline.ValueConverter is IDescribedConverter { SourceWarning: { } warning })
            TaskLogMessages.ConverterWarning(Logger, Id, warning);
        using (Watch("the task's StartAsync call to return"))
            await Source.StartAsync(CreateContext(), Setup.TaskConfigs, Stopping);
        Conversion.Journal = Journal = Source.Journal;
        using (AllowTimeToFinish())
        {
            await AfterStartAsync();
            if (Source.StartOffsets is { Count: > 0 } offsets)
                using (Watch("the task's initial offsets to be committed"))
                    await CommitStartOffsetsAsync(offsets);
        }

        TaskLogMessages.Started(Logger, Id);
        try
        {
            await PollUntilStoppedAsync();
        }
        catch (Exception error)
        {
            RestartWouldDuplicate = _unresumableTopics.Count > 0 && WouldRecur(error);
            throw;
        }
    }

    private static bool WouldRecur(Exception? error) =>
        error switch
        {
            null => false,
            KafkaException rejection => IsCausedByRecord(rejection),
            _ => error is Data.DataException or DependencyException { IsTransient: false } || WouldRecur(error.InnerException),
        };

    private async Task PollUntilStoppedAsync()
    {
        var isSourcePaused = false;
        while (!Stopping.IsCancellationRequested)
        {
            if (IsPaused)
            {
                if (!isSourcePaused)
                    using (Watch("the task's PauseAsync call to return"))
                        await Source.PauseAsync(Stopping);
                isSourcePaused = true;
                using (AllowTimeToFinish())
                    await WhilePausedAsync();
                Paused();
                await PauseAsync(FirstBackoff);
                continue;
            }

            Running();
            if (!await PrepareToPollAsync())
                continue;
            isSourcePaused = false;
            var records = await PollAsync();
            if (IsAbandoned)
                return;
            if (records.Count > 0)
                Conversion.ReportTopicsAgain();
            Records.Read(CountOf(records));
            using (AllowTimeToFinish())
            using (Watch("a batch of records to be transformed and converted"))
                await SendAsync(records);
            if (records is [.., { IsUnresumable: true } last])
                _unresumableTopics.Add(last.Topic);
            else if (records.Count > 0 && _unresumableTopics.Count > 0)
                _unresumableTopics.Remove(records[^1].Topic);
        }
    }

    /// <inheritdoc/>
    protected sealed override async Task CloseAsync(Exception? error)
    {
        _skipped.LogTotal();
        await ReleaseAsync(() => FinishAsync(error));
        await ReleaseAsync(CloseProducersAsync);
        await ReleaseAsync(() => ConnectorOffsets?.CloseAsync(ShutdownStepTimeout) ?? Task.CompletedTask);
        lock (_deadlineGate)
            _sendDeadline?.Dispose();
    }

    private protected override async Task PrepareAsync()
    {
        using (Watch("the connector's offsets topic to be created and read"))
            Offsets = await Setup.Offsets(Stopping);
        if (Setup.DeadLetters is not { } deadLetters)
            return;
        using (Watch("Kafka to find or create the dead letter topic {0}", deadLetters.Topic))
            await deadLetters.StartAsync(Stopping);
    }

    private protected override async Task AbandonAsync()
    {
        await ReleaseAsync(() => ConnectorOffsets?.CloseAsync(TimeSpan.Zero) ?? Task.CompletedTask);
        await CloseProducersAsync();
    }

    // Any other denial comes from a client of the plugin.
    private protected override string? ExplainDenial(KafkaException error) =>
        Setup.Transactions is { } transactions
        && (
            error.ErrorCode == ErrorCode.TransactionalIdAuthorizationFailed
            || ErrorClassification.UnauthorizedTopicsOf(error).Contains(transactions.OffsetsTopic)
        )
            ? Denials.OfProducer(error, Setup.Producer.Options, transactions.OffsetsTopic)
            : null;

    private protected override Task DisposePipelineAsync() =>
        Setup.Pipeline.CloseAsync((plugin, error) => TaskLogMessages.CloseFailed(Logger, Id, $"{plugin}: {error.Message}", error));

    private protected abstract Task AfterStartAsync();

    /// <summary>Commits <see cref="SourceTask.StartOffsets"/> and waits until they are stored. No other offset is outstanding at this point.</summary>
    private protected virtual async Task CommitStartOffsetsAsync(IReadOnlyList<SourceRecord> records)
    {
        var offsets = new SourceOffsets();
        foreach (var record in records)
            offsets.Add(record);
        var serialized = new Dictionary<ByteKey, byte[]?>();
        offsets.MoveTo(serialized, Id.Connector, new OffsetKeys());
        try
        {
            await Offsets!.SetAsync([.. serialized.Select(offset => KeyValuePair.Create(offset.Key.Bytes, offset.Value))], Sending).Joined().WaitAsync(Sending);
        }
        catch (OperationCanceledException)
        {
            // The write must not arrive later and overwrite a reset or a successor's offsets.
            await ReleaseAsync(Offsets!.DiscardPendingAsync);
            throw;
        }
    }

    /// <summary>Waits until the task may poll. Returns false if it was paused in the meantime.</summary>
    private protected abstract ValueTask<bool> PrepareToPollAsync();

    /// <summary>Converts and sends the records of one poll, which may be none.</summary>
    private protected abstract ValueTask SendAsync(IReadOnlyList<SourceRecord> records);

    /// <summary>Called before the task reports that it is paused, and periodically until it resumes.</summary>
    private protected abstract ValueTask WhilePausedAsync();

    /// <summary>Commits or discards the outstanding work before the producer is closed.</summary>
    private protected abstract Task FinishAsync(Exception? error);

    /// <summary>Starts to write a dead letter, whose record is counted once it is stored. No offset may pass it before that.</summary>
    private protected abstract Task WriteDeadLetterAsync(DeadLetter letter, RecordFailure failure);

    /// <summary>The number of records in a poll, including those of forwarded batches.</summary>
    private protected static int CountOf(IReadOnlyList<SourceRecord> records)
    {
        var count = 0;
        for (var i = 0; i < records.Count; i++)
            count += CountOf(records[i]);
        return count;
    }

    private protected static int CountOf(SourceRecord record) => record.IsOffsetOnly ? 0 : record.Batch?.Records.RecordCount ?? 1;

    // An invalid topic name or a missing ACL affects every record of a topic, so skipping would lose all of them.
    private protected static bool IsCausedByRecord(KafkaException error) =>
        error.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp;

    private protected static bool IsCausedByTopic(KafkaException error) =>
        error.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException;

    private protected ConnectException SendFailure(RecordOrigin record, KafkaException error) =>
        new($"Unrecoverable exception from producer send for the record {record}: {Denials.OfProducer(error, Setup.Producer.Options, record.Topic)}", error);

    /// <summary>Passes a record to the producer, which waits while it lacks metadata or buffer memory.</summary>
    private protected ValueTask EnqueueAsync(ProducerRecord<byte[]?, byte[]?> record, CompressionType? codec, IDeliveryHandler handler, object? state)
    {
        if (codec is not null && record.Partition is >= 0 and var partition)
            Setup.Producer.UseCompression(new TopicPartition(record.Topic, partition), codec.Value);
        var accepted = Setup.Producer.EnqueueAsync(record, handler, state, Sending);
        return accepted.IsCompleted ? accepted : WatchSendAsync(accepted, record.Topic);
    }

    /// <summary>Passes a record's <see cref="SourceRecord.Batch"/> to the producer. The handler is called for each record of that batch.</summary>
    private protected async ValueTask ForwardAsync(SourceRecord record, IDeliveryHandler handler, Func<RecordOrigin, SentRecord> stateOf)
    {
        await Conversion.UseTopicAsync(record.Topic, Sending);
        var target = new TopicPartition(record.Topic, record.Partition!.Value);
        var accepted = Setup.Producer.ForwardAsync(target, record.Batch!.Records, handler, index => stateOf(RecordOrigin.Of(record, index)), Sending);
        await WatchSendAsync(new ValueTask(accepted), record.Topic);
    }

    /// <summary>Calls <see cref="SourceTask.CommitRecordAsync"/> for the acknowledged records at the start of the queue, and removes them.</summary>
    private protected async ValueTask CommitRecordsAsync(Queue<SentRecord> sent)
    {
        var isLogged = false;
        while (!IsAbandoned && sent.TryPeek(out var first) && first.IsAcknowledged)
        {
            sent.Dequeue();
            try
            {
                using (Watch("the task's CommitRecordAsync call to return"))
                    await Source.CommitRecordAsync(first.Record!, first.Place);
            }
            catch (Exception error)
            {
                // One message per batch, because the other records usually fail for the same reason.
                if (!isLogged)
                    SourceTaskLogMessages.CallbackFailed(Logger, Id, nameof(SourceTask.CommitRecordAsync), error.Message, error);
                isLogged = true;
            }
        }
    }

    /// <summary>Calls <see cref="SourceTask.CommitAsync"/>. The offsets are already committed, so a failure is only logged, as in Apache Kafka.</summary>
    private protected async ValueTask CommitSourceAsync(CancellationToken cancellationToken)
    {
        if (!WantsCommits || IsAbandoned)
            return;
        try
        {
            using (Watch("the task's CommitAsync call to return"))
                await Source.CommitAsync(cancellationToken);
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            SourceTaskLogMessages.CallbackFailed(Logger, Id, nameof(SourceTask.CommitAsync), error.Message, error);
        }
    }

    private static bool IsOverridden(Delegate method) => method.Method.DeclaringType != typeof(SourceTask);

    private Task CloseProducersAsync() =>
        Setup is { Transactions: null, DeadLetters: { } queue }
            ? Task.WhenAll(Setup.Producer.CloseAsync(TimeSpan.Zero).Joined(), queue.AbortAsync().Joined())
            : Setup.Producer.CloseAsync(TimeSpan.Zero);

    private async Task WatchDeadLetterAsync(DeadLetter letter, RecordFailure failure)
    {
        using (Watch(DeadLetterWait, Setup.DeadLetters!.Topic))
            await WriteDeadLetterAsync(letter, failure);
    }

    private void CountSkipped(string reason)
    {
        Records.Explain(reason);
        Records.Read(1);
        Records.Settle(RecordOutcome.Skipped);
    }

    private void CountDiscarded(string reason)
    {
        Records.Explain(reason);
        Records.Read(1);
        Records.Discard();
    }

    private SourceTaskContext CreateContext()
    {
        var context = new SourceTaskContext
        {
            ConnectorName = Id.Connector,
            TaskNumber = Id.Task,
            Offsets = new OffsetReader(Id.Connector, Offsets!, Waits.ReadStalled, Time, Stopping),
            Time = Time,
            Memory = Memory,
            Logger = Logger,
            Transactions = Transactions,
            IsExactlyOnce = Setup.Producer.Options.TransactionalId is not null,
            WaitsFor = Waits.SetPluginReason,
            Warns = Waits.Warn,
            Skip = CountSkipped,
            Discard = CountDiscarded,
            IsPauseRequested = () => IsPaused,
            Truncations = _truncations,
            ReportsProgress = ReportProgress,
            ReportsDifference = ReportDifference,
            RegistersSchemas = Setup.Pipeline.ValueConverter is IDescribedConverter,
            ValueFormat = Setup.Pipeline.ValueFormat,
            Partitions = new()
            {
                Paused = (partition, reason) => SourceTaskLogMessages.PartitionPaused(Logger, Id, partition, reason.TrimEnd('.')),
                Changed = Waits.PartitionsPaused,
            },
            ReaderOptions = Setup.ReaderOptions is { } readerOptions ? () => (_reader = readerOptions()).Value : null,
            FindClusterId = FindClusterIdAsync,
            SetSendFailure = (partition, error) =>
            {
                if (Setup.Transactions is null && RetryingJournal is not null)
                    Setup.Producer.SetFailure(partition, error);
            },
            Forwarding = Setup.Pipeline.PreservesBytes && !WantsRecordCommits && Setup.DeadLetters is null ? Setup.Producer.CreateForwarding() : null,
        };
        return Services is { } services ? context with { ClientEnvironment = services.Clients, Metrics = services.Metrics } : context;
    }

    private async Task<string?> FindClusterIdAsync(CancellationToken cancellationToken)
    {
        var metadata = Setup.Producer.Cluster.Metadata;
        while (metadata.Current.Nodes.Count == 0)
        {
            metadata.RequestUpdate();
            await Task.Delay(Setup.Producer.Options.RetryBackoff, Time, cancellationToken);
        }

        return metadata.Current.ClusterId;
    }

    // The time starts with the stop, or with the scope if a poll returns after the stop.
    private CancellationTokenRegistration AllowTimeToFinish() =>
        Stopping.UnsafeRegister(static task => ((AbstractWorkerSourceTask)task!).StartSendDeadline(), this);

    private void StartSendDeadline()
    {
        var timeout = ShutdownStepTimeout;
        lock (_deadlineGate)
            _sendDeadline ??= Time.CreateTimer(state => _ = ReleaseAsync(_sending.CancelLaterAsync), null, timeout, Timeout.InfiniteTimeSpan);
    }

    private async ValueTask WatchSendAsync(ValueTask accepted, string topic)
    {
        using (Watch("Kafka to accept records for the topic {0}: the topic or partition does not exist, or its brokers are unavailable or slow", topic))
            await accepted;
    }

    // Not watched: an idle source may wait in a poll for any length of time.
    private async ValueTask<IReadOnlyList<SourceRecord>> PollAsync()
    {
        try
        {
            var records = await Source.PollAsync(Stopping);
            Waits.Succeeded();
            _failedPolls = 0;
            return records ?? [];
        }
        catch (RetriableException error)
        {
            Waits.Failed(error.Message);
            await BackOffAsync(ExponentialBackoff.After(++_failedPolls, FirstBackoff, MaxBackoff));
            return [];
        }
        catch (ConnectException error) when (_reader is var (consumer, _) && error.InnerException is KafkaException denial && Denials.IsDenial(denial))
        {
            throw new ConnectException(Denials.OfConsumer(denial, consumer), error);
        }
    }

    /// <summary>A record that was passed to the producer or dropped. The producer's thread acknowledges it.</summary>
    private protected class SentRecord(RecordOrigin origin, SourceRecord? record)
    {
        private volatile bool _isAcknowledged;

        public RecordOrigin Origin => origin;

        /// <summary>Null unless the plugin needs it. Records that stay in memory until their acknowledgement make garbage collection expensive.</summary>
        public SourceRecord? Record => record;

        public RecordPlace? Place { get; private set; }

        public bool IsAcknowledged => _isAcknowledged;

        public void Acknowledge(in DeliveryReport report) =>
            (Place, _isAcknowledged) = (new RecordPlace(report.TopicPartition.Topic, report.TopicPartition.Partition, report.Offset), true);

        public void Drop() => (Place, _isAcknowledged) = (null, true);
    }
}
