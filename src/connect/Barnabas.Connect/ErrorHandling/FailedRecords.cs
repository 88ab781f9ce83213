using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Threading;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>
/// Logs the skipped records of a sink task and writes them to the dead letter topic, according to <c>errors.*</c>. The sink need not await its reports:
/// the worker calls <see cref="SettleAsync"/> before it commits. Thread-safe.
/// </summary>
/// <param name="task">The task's id.</param>
/// <param name="taskClass">The class name of the sink's task.</param>
/// <param name="setup">The task's error options, converters and dead letter queue.</param>
/// <param name="skipped">Logs the records.</param>
/// <param name="ledger">Counts the records.</param>
internal sealed class FailedRecords(ConnectorTaskId task, string taskClass, SinkTaskSetup setup, SkippedRecords skipped, SinkLedger ledger)
    : IErrantRecordReporter
{
    private readonly Lock _gate = new();

    // A failed report stays in the list, so that no later commit can pass its record.
    private readonly List<(TopicPartition Partition, long Bytes, Task Stored)> _reports = [];
    private volatile bool _isClosed;

    /// <summary>Whether each record must keep its consumed bytes for the dead letter topic.</summary>
    public bool KeepsOriginals => setup.DeadLetters is not null;

    public Task ReportAsync(SinkRecord record, Exception error)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(error);
        if (_isClosed)
            return Task.FromException(new ConnectException($"Task {task} has stopped and can no longer report records."));
        var failure = new RecordFailure(ErrorStage.TaskPut, taskClass, error, 1);
        var stored = record.Original is { } original ? SkipAsync(original, failure, CancellationToken.None) : SkipCreatedAsync(record, failure);
        if (stored.IsCompletedSuccessfully)
            return stored;
        var bytes = PendingLetters.SizeOf(record.Original?.Key, record.Original?.Value);
        lock (_gate)
            _reports.Add((new TopicPartition(record.OriginalTopic, record.OriginalPartition), bytes, stored));
        return stored;
    }

    /// <summary>Logs a skipped record, and completes when it is in the dead letter topic.</summary>
    /// <exception cref="ConnectException">It cannot be written.</exception>
    public async Task SkipAsync(ConsumedRecord record, RecordFailure failure, CancellationToken cancellationToken)
    {
        PluginThreads.Leave();
        var partition = new TopicPartition(record.Topic, record.Partition);
        ledger.Take(partition, record.Offset);
        var reason = skipped.Add(record.Location, failure);
        try
        {
            if (setup.DeadLetters is { } queue)
            {
                await queue.WriteAsync(DeadLetter.Of(record), failure, cancellationToken);
                ledger.Records.Settle(RecordOutcome.DeadLettered);
            }
            else
            {
                ledger.Records.Settle(RecordOutcome.Discarded);
                ledger.Lose(partition, record.Offset + 1, 1, reason);
            }
        }
        catch
        {
            ledger.Records.Release(1);
            throw;
        }
    }

    /// <summary>Whether the task must call <see cref="SettleAsync"/> before it polls again: a report has failed, or too many are pending.</summary>
    public bool MustWait(long bufferBytes)
    {
        var maxBytes = Math.Min(PendingLetters.MaxBytes, bufferBytes);
        lock (_gate)
        {
            _reports.RemoveAll(report => report.Stored.IsCompletedSuccessfully);
            return _reports.Count > 0 && (_reports.Exists(report => report.Stored.IsCompleted) || _reports.Sum(report => report.Bytes) > maxBytes);
        }
    }

    /// <summary>Completes when all reports so far are stored.</summary>
    /// <exception cref="ConnectException">One of them has failed. Every later call throws too.</exception>
    public async Task SettleAsync(CancellationToken cancellationToken)
    {
        List<Task> pending;
        lock (_gate)
            pending = [.. _reports.Select(report => report.Stored).OrderByDescending(stored => stored.IsCompleted)];
        if (pending is [.., { IsCompleted: false }])
            setup.DeadLetters?.EndLinger();
        foreach (var stored in pending)
            await stored.Joined().WaitAsync(cancellationToken);
    }

    /// <summary>Stops waiting for the reports of lost partitions, whose offsets this task does not commit.</summary>
    public void Discard(IReadOnlyCollection<TopicPartition> partitions)
    {
        var lost = partitions.ToHashSet();
        lock (_gate)
            _reports.RemoveAll(report => lost.Contains(report.Partition));
    }

    /// <summary>Rejects further reports, and fails those that are pending.</summary>
    public Task CloseAsync()
    {
        _isClosed = true;
        return setup.DeadLetters?.AbortAsync() ?? Task.CompletedTask;
    }

    private async Task SkipCreatedAsync(SinkRecord record, RecordFailure failure)
    {
        var serialized = await SerializeAsync(record);
        PluginThreads.Leave();
        await SkipAsync(serialized, failure, CancellationToken.None);
    }

    // A record that the sink created has no consumed bytes.
    private async ValueTask<ConsumedRecord> SerializeAsync(SinkRecord record)
    {
        var place = new ConsumedRecord(record.OriginalTopic, record.OriginalPartition, record.Offset, null, null, [], record.Timestamp);
        if (setup.DeadLetters is null)
            return place;
        var pipeline = setup.Pipeline;
        return place with
        {
            Key = await pipeline.KeyConverter.FromConnectDataAsync(record.Topic, record.Headers, record.KeySchema, record.Key, CancellationToken.None),
            Value = await pipeline.ValueConverter.FromConnectDataAsync(record.Topic, record.Headers, record.ValueSchema, record.Value, CancellationToken.None),
            Headers = pipeline.HeadersOf(record),
        };
    }
}
