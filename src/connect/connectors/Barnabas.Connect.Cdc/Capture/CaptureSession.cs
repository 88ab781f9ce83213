using System.Data.Common;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>
/// Captures changes over one set of connections: finds the position, takes the initial snapshot and streams the log. Its whole state is in the offset of each
/// batch, and it is discarded after any failure.
/// </summary>
internal sealed class CaptureSession(CdcConfig config, IDatabase database, CaptureOutput output, CaptureStatus status, TimeProvider time) : IChangeHandler
{
    private const int MaxBatchBytes = 2 * 1024 * 1024;
    private static readonly TimeSpan IdleTick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxBlockedTime = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _statusInterval = config.Values.GetMilliseconds("status.update.interval.ms");
    private readonly TimeSpan _heartbeatInterval = config.Values.GetMilliseconds("heartbeat.interval.ms");
    private readonly DatabaseMonitor _monitor = new(config, database, status);
    private readonly Queue<(StaleReport Report, string Topic)> _orderChecks = [];
    private TableCoverage _coverage = null!;
    private CapturedTables _tables = null!;
    private SurveySchedule _surveys = null!;
    private BlockingSnapshot? _snapshot;
    private IncrementalSnapshot _incremental = null!;
    private Action _onProgress = () => { };
    private long _batchBytes;
    private long _lastCheckpoint = time.GetTimestamp();
    private long _lastHeartbeat;
    private bool _copiesAgain;
    private bool _isStreaming;
    private bool _isOffsetResumable;
    private bool _isCommitRequested;
    private bool _hasWrittenSinceCheckpoint;
    private bool _hasUncommittedBatch;

    public EventWriter Writer { get; private set; } = null!;

    private IChangeLog Log => database.Log;

    /// <summary>Runs until it fails or is cancelled.</summary>
    /// <param name="onProgress">Called whenever the session has proven to work.</param>
    /// <param name="cancellationToken">Stops the session.</param>
    public async Task RunAsync(Action onProgress, CancellationToken cancellationToken)
    {
        _onProgress = onProgress;
        await database.OpenAsync(isNew: output.Offset is null, cancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var background = ReportAsync(ending.Token);
        try
        {
            await FindPositionAsync(ending.Token);
            if (config.Snapshot.Streams)
                background = Task.WhenAll(background, _monitor.RunAsync(ending.Token), Log.MaintainAsync(output.ReadCommittedAsync, time, ending.Token));
            await TakeInitialSnapshotAsync(ending.Token);
            var survey = await _tables.SurveyAsync(database.Sql, ending.Token);
            await (config.Snapshot.Streams ? StreamAsync(survey, ending) : ApplyAsync(survey, ending.Token));
            onProgress();
            await Task.Delay(Timeout.InfiniteTimeSpan, time, ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
            await background.Ended();
            status.OnDisconnected();
            status.Report();
        }
    }

    public void OnChange(in Change change, bool isWritten)
    {
        var isNew = Writer.CountChange(change.Table.Name.ToString()) && !isWritten;
        if (isNew)
            _incremental.OnChange(change, Writer);
        if (change.Table.IsCaptured && change.Operation == "t")
            WriteTruncation(change, isNew);
        else if (change.Table.IsCaptured && !(change.Table.KeySchema is null && _tables.LeaveToCopy(change.Table.Name)))
            Writer.Write(change, isNew);
    }

    public void ReportStale(TableName table, Staleness kind, string reason) => _tables.Report(new(table, kind, reason));

    public void RequestCommit() => _isCommitRequested = true;

    private void WriteTruncation(in Change change, bool isNew)
    {
        var obstacle = Writer.WriteTruncate(change.Table, change.Source, isNew);
        if (isNew && obstacle is not null)
            Report(new(change.Table.Name, Staleness.Rows, "it was truncated"), obstacle);
        else if (isNew && change.Table.KeySchema is not null)
            _tables.OnTruncated(change.Table.Name);
    }

    // The transforms route a table's rows like its truncate event.
    private void ReportIfUnordered(StaleReport report) =>
        _orderChecks.Enqueue((report, Writer.RouteTruncate(SchemaOf(report.Table), SourceOf(report.Table)).Topic));

    private TableSchema SchemaOf(TableName table) => new(new(table, [], []), config, status);

    private Struct SourceOf(TableName table) => Log.SnapshotSource(table, "false", EventSchemas.ToMicros(time.GetUtcNow()));

    // Runs before the next flush, so the offset of a change that sinks need in order has its report.
    private async Task CheckOrderAsync(CancellationToken cancellationToken)
    {
        try
        {
            for (; _orderChecks.TryPeek(out var next); _orderChecks.Dequeue())
                if (await Writer.FindOrderObstacleAsync(next.Topic, cancellationToken) is { } obstacle)
                    Report(next.Report, obstacle);
        }
        catch (RetriableException error)
        {
            CdcLogMessages.Warning(status.Logger, $"{error.Message.TrimEnd('.')}. Reporting the changed tables as stale.");
            while (_orderChecks.TryDequeue(out var next))
                Report(next.Report, $"the partitions of the topic {next.Topic} are unknown");
        }
    }

    private void Report(StaleReport report, string obstacle) => _tables.Report(report with { Reason = $"{report.Reason}, and {obstacle}" });

    private async Task FindPositionAsync(CancellationToken cancellationToken)
    {
        var (offset, policy) = (output.Offset, config.Snapshot);
        var keys = new RecordKeys(config, status, offset);
        var (copiesRows, stale) = (offset is null && policy.CopiesRows, new StaleTables(config, status, offset));
        keys.OnChanged = stale.Add;
        if (offset is not null && await Log.ResumeAsync(offset, cancellationToken) is { } gap)
        {
            if (!policy.RecoversFromGap)
            {
                throw new ConnectException(
                    $"{gap} Changes may be missing. To copy the tables again, reset the connector's offsets, or set snapshot.mode=when_needed. "
                        + "A new snapshot has no events for rows that were deleted meanwhile, so then rebuild the tables as the status advises."
                );
            }
            status.Warn($"{gap} Taking a new snapshot.");
            stale.Add(new(StaleTables.AllTables, Staleness.Rows, "the log position was lost, and a snapshot has no events for deleted rows"));
            (offset, copiesRows) = (null, true);
        }

        // Filters that have matched no table yet are probably being corrected.
        _coverage = new TableCoverage(config.FiltersHash, database.PartsVersion, offset);
        var resumesSnapshot = policy.CopiesRows && (offset is { IsInSnapshot: true } || _coverage is { IsEmpty: true, HasOtherFilters: true });
        _copiesAgain = !resumesSnapshot && !copiesRows && !output.HasWritten && config.Choice("snapshot.mode") == "always";
        copiesRows |= resumesSnapshot;
        Writer = new EventWriter(config, offset, output.Headers, time)
        {
            Keys = keys,
            Skip = status.Skip,
            Router = output.Router,
        };
        _tables = new CapturedTables(config, database, status, _coverage, stale, offset)
        {
            OnReported = table => _incremental.Restart(table),
            ReportIfUnordered = ReportIfUnordered,
        };
        _incremental = new IncrementalSnapshot(config, database, status, offset) { OnFinished = _tables.OnCopied, DiscardReports = stale.Discard };
        _surveys = new SurveySchedule(Log, _tables, _monitor);
        await _tables.StartAsync(Writer.Topics, _copiesAgain, cancellationToken);
        if (copiesRows && output.Offset is null)
            await ReportEarlierEventsAsync(cancellationToken);
        if (copiesRows)
            await Task.Delay(config.Values.GetMilliseconds("snapshot.delay.ms"), time, cancellationToken);
        if (offset is null)
            await Log.InitializeAsync(copiesRows, cancellationToken);
        else if (copiesRows)
            await database.BeginReadAsync(cancellationToken);

        if (copiesRows)
            _snapshot = new BlockingSnapshot(config, database, status, _coverage, _tables) { IsInitial = true };
        else
            await _tables.AdoptAsync(cancellationToken);
        if (offset is not null)
            return;

        // A restart must not choose a later position after rows have been written.
        await FlushAsync(commitsAtOnce: true, cancellationToken);
        await output.AwaitCommitAsync(cancellationToken);
    }

    // No row is written before the first offset, so a topic's records are from before a reset of the offsets, or from another connector with this prefix.
    private async Task ReportEarlierEventsAsync(CancellationToken cancellationToken)
    {
        if (output.Router is null)
            return;
        var tables = (await database.ListTablesAsync(cancellationToken)).FindAll(config.IsCaptured);
        var byTopic = tables.ToLookup(table => Writer.FindOwnTopic(SchemaOf(table), SourceOf(table)));
        try
        {
            var used = await output.Router.FindUsedAsync([.. byTopic.Select(topic => topic.Key).OfType<string>()], cancellationToken);
            foreach (var table in used.Order(StringComparer.Ordinal).SelectMany(topic => byTopic[topic]))
                _tables.Report(new(table, Staleness.Rows, "its topic has events from before the snapshot, which has none for deleted rows"));
        }
        catch (RetriableException error)
        {
            status.Warn($"{error.Message.TrimEnd('.')}. If the connector's offsets were reset, sinks may have rows that were deleted meanwhile.");
        }
    }

    private async Task TakeInitialSnapshotAsync(CancellationToken cancellationToken)
    {
        if (_snapshot is null)
            return;
        try
        {
            await CopyAsync(await _tables.PlanSnapshotAsync(cancellationToken), cancellationToken);
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            throw new ConnectException($"Failed to take the snapshot: {error.Message}", error);
        }
    }

    // Copies the rows that the log has missed. A table that cannot be read must not stop the other tables.
    private async Task ApplyAsync(TableSurvey survey, CancellationToken cancellationToken)
    {
        var copies = await _tables.ApplyAsync(survey, Writer, cancellationToken);
        await CheckOrderAsync(cancellationToken);
        if (copies.Count == 0)
            return;
        try
        {
            await database.BeginCopyAsync(cancellationToken);
            _snapshot = new BlockingSnapshot(config, database, status, _coverage, _tables) { IsInitial = false, RepeatsInitial = _copiesAgain };
            _copiesAgain = false;
            await CopyAsync(copies, cancellationToken);
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            await database.Sql.ExecuteAsync("ROLLBACK", cancellationToken);
            status.Warn($"Failed to copy the rows that the log lacks: {error.Message}");
            status.SetSnapshot(null, 0);
            _tables.Abandon(copies);
            _snapshot = null;
        }
    }

    private async Task CopyAsync(List<TableCopy> copies, CancellationToken cancellationToken)
    {
        await _snapshot!.RunAsync(copies, Writer, bytes => IsBatchFull(bytes) ? FlushAsync(false, cancellationToken) : default, cancellationToken);
        _snapshot = null;
        await FlushAsync(commitsAtOnce: true, cancellationToken);
    }

    private async Task StreamAsync(TableSurvey survey, CancellationTokenSource ending)
    {
        var cancellationToken = ending.Token;
        var position = await Log.StartAsync(this, cancellationToken);
        _isStreaming = true;
        _monitor.StartSurveys(_tables, survey);
        CdcLogMessages.StreamingStarted(status.Logger, position);
        while (true)
        {
            if (_orderChecks.Count > 0)
                await CheckOrderAsync(cancellationToken);
            if (_incremental.HasWork)
                await _incremental.AdvanceAsync(cancellationToken);
            if (_isCommitRequested || IsBatchFull(0))
                await FlushAsync(_isCommitRequested, cancellationToken);
            await RunTimersAsync(cancellationToken);
            var read = Log.ReadAsync(cancellationToken);
            _batchBytes += read.IsCompleted ? await read : await WaitAsync(read.AsTask(), ending);
            if (_surveys.IsWaiting)
                await ApplyDueSurveyAsync(cancellationToken);
            await Log.HandleAsync(cancellationToken);
        }
    }

    private async Task<int> WaitAsync(Task<int> read, CancellationTokenSource ending)
    {
        try
        {
            if (Writer.Records.Count > 0)
                await FlushAsync(commitsAtOnce: false, ending.Token);
            for (var waited = TimeSpan.Zero; ; waited += IdleTick)
            {
                await read.WaitAsync(IdleTick, time, ending.Token).Ended();
                if (read.IsCompleted)
                    return await read;
                ending.Token.ThrowIfCancellationRequested();
                if (waited > Log.ReadTimeout)
                    throw new TimeoutException($"The server has sent nothing for {Log.ReadTimeout.TotalSeconds} seconds");
                _onProgress();
                Log.OnIdle();
                await RunTimersAsync(ending.Token);
            }
        }
        catch when (!read.IsCompleted)
        {
            // A connection must not be closed during a read.
            await ending.CancelAsync();
            await read.Ended();
            throw;
        }
    }

    private async ValueTask ApplyDueSurveyAsync(CancellationToken cancellationToken)
    {
        if (Writer.IsInTransaction || await _surveys.TakeAsync(cancellationToken) is not { } survey)
            return;
        await ApplyAsync(survey, cancellationToken);
        await Log.UnpinAsync();
        _monitor.OnApplied();
        if (Writer.Records.Count > 0)
            await FlushAsync(commitsAtOnce: false, cancellationToken);
    }

    private async ValueTask RunTimersAsync(CancellationToken cancellationToken)
    {
        if (_monitor.Survey is not null)
            await ApplyDueSurveyAsync(cancellationToken);
        if (_heartbeatInterval > TimeSpan.Zero && time.GetElapsedTime(_lastHeartbeat) >= _heartbeatInterval)
        {
            await RunHeartbeatQueryAsync(cancellationToken);
            Writer.WriteHeartbeat();
            await FlushAsync(commitsAtOnce: false, cancellationToken);
            _lastHeartbeat = time.GetTimestamp();
        }
        if (time.GetElapsedTime(_lastCheckpoint) < _statusInterval)
            return;

        // The position of a quiet connector must be committed too, or the server would retain or purge the log after it.
        if (!_hasWrittenSinceCheckpoint && (_hasUncommittedBatch || output.Offset?.HasFields(CurrentOffset()) != true))
            await FlushAsync(commitsAtOnce: true, cancellationToken);
        (_lastCheckpoint, _hasWrittenSinceCheckpoint) = (time.GetTimestamp(), false);

        // Servers and firewalls close idle connections.
        await database.Sql.ExecuteAsync("SELECT 1", cancellationToken);
    }

    private async Task RunHeartbeatQueryAsync(CancellationToken cancellationToken)
    {
        if (config.Values.GetString("heartbeat.action.query") is not { Length: > 0 } query)
            return;
        try
        {
            await database.Sql.ExecuteAsync(query, cancellationToken);
            status.SetWarning("heartbeat", null);
        }
        catch (DbException error)
        {
            // The next checkpoint detects a broken connection.
            status.Warn($"Failed to run heartbeat.action.query: {error.Message}", key: "heartbeat");
        }
    }

    private bool IsBatchFull(int addedBytes) =>
        (_batchBytes += addedBytes) >= Math.Min(MaxBatchBytes, output.Memory.PollBytes) && Writer.Records.Count > 0
        || Writer.Records.Count >= output.MaxBatchRecords;

    private async ValueTask FlushAsync(bool commitsAtOnce, CancellationToken cancellationToken)
    {
        var isFull = IsBatchFull(0);
        await WaitForRoomAsync(cancellationToken);
        var records = Writer.TakeRecords();
        status.CountEvents(records.Count);
        _hasWrittenSinceCheckpoint |= records.Count > 0;
        (_batchBytes, _isCommitRequested, _hasUncommittedBatch) = (0, false, !commitsAtOnce);
        _onProgress();
        await output.WriteAsync(records, CurrentOffset(), commitsAtOnce, cancellationToken);
        _isOffsetResumable = _snapshot?.IsResumable != false;

        // One batch of read-ahead keeps the worker busy. A second one would only give each garbage collection more objects to copy.
        if (isFull)
            await WaitForRoomAsync(cancellationToken);
    }

    private async ValueTask WaitForRoomAsync(CancellationToken cancellationToken)
    {
        if ((_isStreaming || _isOffsetResumable) && output.WaitForRoomAsync(cancellationToken) is { IsCompleted: false } room)
        {
            await room.WaitAsync(MaxBlockedTime, time, cancellationToken).Ended();
            if (!room.IsCompleted && !cancellationToken.IsCancellationRequested)
                throw new OutputBlockedException();
        }
    }

    private Dictionary<string, object?> CurrentOffset()
    {
        var offset = new Dictionary<string, object?> { [StoredOffset.FormatKey] = StoredOffset.Format };
        _tables.Save(offset);
        Log.Save(offset);
        Writer.Save(offset);
        _snapshot?.Save(offset);
        _incremental.Save(offset);
        return offset;
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        for (var delay = IdleTick; ; delay = delay * 2 < _statusInterval ? delay * 2 : _statusInterval)
        {
            await Task.Delay(delay, time, cancellationToken);
            status.Report();
        }
    }
}
