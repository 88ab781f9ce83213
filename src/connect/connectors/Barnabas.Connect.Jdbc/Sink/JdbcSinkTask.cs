using System.Data;
using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Writes each put atomically in one transaction. If the database rejects a put, the invalid rows are isolated: either the valid rows are written and the
/// others reported, or the task fails and names the first. If the database is at fault, the whole put is retried. If errors are tolerated, only the
/// rows that lack their parent are retried.
/// </summary>
public sealed class JdbcSinkTask : SinkTask
{
    // The sink cannot resolve the conflict. It does not know whether a later record replaces this one, and must not change the other row.
    private const string UniqueIndexAdvice =
        "A row with another key has this value in a unique index. If the value has moved between rows in the source, the cause is a record that was "
        + "redelivered after a restart, or that overtook a record of another partition. Replace that index with a non-unique one, and restart the task.";

    // Further changes follow after a backoff.
    private const int MaxColumnChanges = 1000;

    private JdbcSinkConfig? _config;
    private ISinkDialect? _dialect;
    private Connections? _connections;
    private RecordWriter? _writer;
    private TargetCheck? _targets;
    private TableEvolution? _evolution;
    private SinkTaskContext? _context;
    private DbConnection? _connection;
    private OrphanRows? _orphans;
    private (long Transaction, HashSet<SinkRecord> Records)? _uncertain;
    private int _retriesLeft;

    // The number of records that the last put has left for a retry, and the start of the current backoff.
    private int _remaining;
    private long _backoffStartedAt;

    /// <summary>The registered dialects.</summary>
    internal IReadOnlyList<IDatabaseDialectProvider> Dialects { get; init; } = [];

    /// <inheritdoc/>
    public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _context = context;
        _config = new JdbcSinkConfig(configs);
        var dialect = DialectCatalog.Create(_config.Values, Dialects);
        _dialect = dialect.Sink;
        _connections = new Connections(dialect, _config.Values, context.Time, context.Logger) { WaitsFor = context.WaitsFor };
        _evolution = new TableEvolution(_dialect, _config, context.Logger) { Warns = context.Warns, IsTolerant = context.Errants is not null };
        _writer = new RecordWriter(_dialect, _config, context.ConnectorName, _evolution, OnMissingTableAsync, context.Logger);
        _targets = new TargetCheck(dialect, _writer.Names, context);
        var handling =
            _config.Deletes ? TruncationHandling.Apply
            : _config.KeyMode is PrimaryKeyMode.None or PrimaryKeyMode.Kafka ? TruncationHandling.Store
            : TruncationHandling.Skip;
        context.Truncations?.Configure(_ => handling);
        _retriesLeft = _config.Values.GetInt("max.retries");
        _orphans = new OrphanRows(_retriesLeft);
        context.RetryDelay = _config.Values.GetMilliseconds("retry.backoff.ms");
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        // Another task may have stored offsets of these partitions.
        _writer!.ClearCache();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (_config!.Deletes && records.Any(Truncations.Matches))
            records = await WithoutSkippedTruncationsAsync(records, cancellationToken);
        IReadOnlyList<SinkRecord> written = [];
        foreach (var part in SchemaChanges.Split(records, _config!))
        {
            AcknowledgeAll(written);
            await PutPartAsync(written = part, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public override Task StopAsync() => _connection is { } connection ? _connections!.CloseAsync(() => connection.DisposeAsync().AsTask()) : Task.CompletedTask;

    private async Task PutPartAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
            return;

        // Records that were read ahead cause early retries, which must not shorten the time that max.retries allows.
        var isEarly = _remaining > 0 && records.Count > _remaining && _context!.Time.GetElapsedTime(_backoffStartedAt) < _context.RetryDelay;
        if (!isEarly)
            _backoffStartedAt = _context!.Time.GetTimestamp();
        (_remaining, _writer!.Current) = (0, null);
        List<RejectedRecord> waiting = [];
        try
        {
            _connection ??= await _connections!.OpenAsync(cancellationToken);
            records = await WithoutCommittedAsync(_connection, records, cancellationToken);
            await _targets!.VerifyAsync(_connection, records, cancellationToken);
            if (records.Count > 0)
                await EvolveAndWriteAsync(records, waiting, cancellationToken);
            _retriesLeft = _config!.Values.GetInt("max.retries");
            if (waiting.Count > 0)
                AcknowledgeAll(Written(records, waiting));
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            await RetryOrFailAsync(new TimeoutException(error.Message, error), records, isEarly);
        }
        catch (OvertakenRowException)
        {
            // The put was rolled back, and is retried without later records.
            _orphans!.OnPut(waiting, countsAsRetry: true);
            throw MissingParent(waiting);
        }
        catch (Exception error) when (WriteFailures.IsRetriable(error) || (_retriesLeft > 0 && WriteFailures.ViolatesForeignKey(error)))
        {
            if (error is UncertainCommitException commit)
                _uncertain = (commit.Transaction, Written(records, waiting));

            // The parent row may follow, as it does while its table is copied after a truncation.
            if (error is MissingTargetException { IsUndecided: true } || WriteFailures.ViolatesForeignKey(error))
                ReadAhead(records.Count);
            await RetryOrFailAsync(error, records, isEarly);
        }

        _orphans!.OnPut(waiting, countsAsRetry: !isEarly);
        if (waiting.Count == 0)
            return;
        ReadAhead(waiting.Count);
        throw MissingParent(waiting);
    }

    private static HashSet<SinkRecord> Written(IReadOnlyList<SinkRecord> records, List<RejectedRecord> waiting)
    {
        var written = new HashSet<SinkRecord>(records, ReferenceEqualityComparer.Instance);
        written.ExceptWith(waiting.Select(row => row.Record));
        return written;
    }

    private RetriableException MissingParent(List<RejectedRecord> waiting) =>
        new($"{Locate(waiting[0].Record)} waits for its parent row: {WriteFailures.Describe(waiting[0].Error)}", waiting[0].Error);

    private string Locate(SinkRecord record) => $"The {RecordCheck.Place(record)} for the table {_writer!.Names.TableOf(record.Topic)}";

    private string DescribeSkip(SinkRecord record, IReadOnlyList<SinkRecord> records) =>
        RebuildAdvice.DescribeSkip(_context!.GroupId ?? $"connect-{_context.ConnectorName}", record, records, _writer!.Names);

    private Func<SinkRecord, bool> SharesTableWith(SinkRecord record) => other => _writer!.Names.TableOf(other.Topic) == _writer.Names.TableOf(record.Topic);

    private async Task<string?> FindRebuildAdviceAsync(SinkRecord record, IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) =>
        _context!.Truncations is { } guard && await guard.FindOrderObstacleAsync(record, SharesTableWith(record), cancellationToken) is { } obstacle
            ? $"records with both types can follow, because {obstacle}. Do not alter the column, but skip the backlog. {DescribeSkip(record, records)}"
            : null;

    private void ReadAhead(int remaining) => (_context!.IsReadAheadRequested, _remaining) = (true, remaining);

    private void AcknowledgeAll(IEnumerable<SinkRecord> records)
    {
        foreach (var record in records)
            _context!.Acknowledge(record);
    }

    private async Task<List<SinkRecord>> WithoutSkippedTruncationsAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        var kept = new List<SinkRecord>(records.Count);
        foreach (var record in records)
        {
            if (!Truncations.Matches(record) || await _context!.MayTruncateAsync(record, SharesTableWith(record), cancellationToken))
                kept.Add(record);
        }

        return kept;
    }

    private async Task OnMissingTableAsync(TableId table, CancellationToken cancellationToken)
    {
        try
        {
            if (_context!.Truncations is { } guard)
                await guard.OnTargetMissingAsync(topic => _writer!.Names.TableOf(topic) == table, cancellationToken);
        }
        catch (RetriableException error)
        {
            // The writer would blame the record for another exception.
            throw new MissingTargetException($"Table {table} is missing, and the sink waits for Kafka to store that report: {error.Message}");
        }
    }

    private async Task EvolveAndWriteAsync(IReadOnlyList<SinkRecord> records, List<RejectedRecord> waiting, CancellationToken cancellationToken)
    {
        for (var changes = 0; ; changes++)
        {
            try
            {
                await WriteAsync(_connection!, records, waiting, cancellationToken);
                return;
            }
            catch (ColumnChangeException change)
            {
                if (changes >= MaxColumnChanges)
                    throw new TableChangedException(change.Table);
                waiting.Clear();
                await _evolution!.ApplyAsync(_connection!, change, cancellationToken);
                _writer!.ClearCache();
            }
            catch (UnknownOrderException unknown)
            {
                waiting.Clear();
                _evolution!.SetRebuildAdvice(unknown.Record, await FindRebuildAdviceAsync(unknown.Record, records, cancellationToken));
            }
        }
    }

    private async Task WriteAsync(DbConnection connection, IReadOnlyList<SinkRecord> records, List<RejectedRecord> waiting, CancellationToken cancellationToken)
    {
        try
        {
            await _writer!.WriteAsync(connection, records, cancellationToken);
        }
        catch (Exception error) when (error is TableChangedException || WriteFailures.IsRowRejection(error))
        {
            if (connection.State != ConnectionState.Open)
            {
                await connection.DisposeAsync();
                connection = _connection = await _connections!.OpenAsync(cancellationToken);
            }

            var refused = new List<RejectedRecord>();
            await _writer!.WriteValidRowsAsync(
                connection,
                records,
                row => Refuse(row, records, refused, waiting),
                () => ReportAsync(refused, waiting),
                cancellationToken
            );
            if (refused.Count > 0)
                JdbcLogMessages.RecordsRefused(
                    _context!.Logger,
                    refused.Count,
                    records.Count,
                    RecordCheck.Place(refused[0].Record),
                    WriteFailures.Describe(refused[0].Error)
                );
        }
    }

    private void Refuse(RejectedRecord row, IReadOnlyList<SinkRecord> records, List<RejectedRecord> refused, List<RejectedRecord> waiting)
    {
        if (_context!.Errants is not null)
        {
            (_orphans!.MayWait(row) ? waiting : refused).Add(row);
            return;
        }

        var reason = WriteFailures.Describe(row.Error);
        if (_config!.Mode != WriteMode.Insert && WriteFailures.ViolatesUniqueIndex(row.Error))
            reason = $"{reason.TrimEnd('.')}. {UniqueIndexAdvice}";
        if (RecordCheck.MayBeKeylessChange(row.Record, _config))
            reason += $" Then skip the backlog, which has the records without a key. {DescribeSkip(row.Record, records)}";
        throw new ConnectException($"{Locate(row.Record)} cannot be written: {reason}", row.Error);
    }

    private async Task ReportAsync(List<RejectedRecord> refused, List<RejectedRecord> waiting)
    {
        if (waiting.Exists(row => row.IsOvertaken))
            throw new OvertakenRowException();
        var records = refused.OrderBy(row => row.Record.Offset).ToList();
        await Task.WhenAll(records.Select(row => _context!.Errants!.ReportAsync(row.Record, row.Error)));
        AcknowledgeAll(records.Select(row => row.Record));
    }

    // If the response to the last commit was lost, the database knows whether its records are stored.
    private async Task<IReadOnlyList<SinkRecord>> WithoutCommittedAsync(
        DbConnection connection,
        IReadOnlyList<SinkRecord> records,
        CancellationToken cancellationToken
    )
    {
        if (_uncertain is var (transaction, written) && records.Any(written.Contains))
        {
            var isCommitted = await _dialect!.OutcomeAsync(connection, transaction, cancellationToken)
                ?? throw new TimeoutException(
                    string.Create(CultureInfo.InvariantCulture, $"Transaction {transaction} is still in progress after its connection was lost")
                );
            if (isCommitted)
            {
                AcknowledgeAll(records.Where(written.Contains));
                records = [.. records.Where(record => !written.Contains(record))];
            }
        }

        _uncertain = null;
        return records;
    }

    private async Task RetryOrFailAsync(Exception error, IReadOnlyList<SinkRecord> records, bool isEarly)
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        _connection = null;
        _writer!.ClearCache();
        _evolution!.ClearFailures();
        var (tables, reason) = (_writer.Names.Describe(_writer.Current is { } current ? [current] : records), WriteFailures.Describe(error));
        if (error is MissingTargetException { IsKeyMismatch: true } && _writer.Current is { } record)
        {
            reason =
                $"{reason.TrimEnd('.')}. If the topic {record.OriginalTopic} has several partitions, records with the old key can still follow, and its "
                + $"backlog must be skipped. {DescribeSkip(record, records)}";
        }

        // Unless max.retries is set, a write is retried indefinitely. A foreign key violation is always limited, because the parent row may never arrive.
        var isLimited = _config!.Values.IsGiven("max.retries") || WriteFailures.ViolatesForeignKey(error);
        if (isLimited && !isEarly && _retriesLeft-- <= 0)
            throw new ConnectException($"Writing to {tables} failed after {_config!.Values.GetInt("max.retries")} retries: {reason}", error);
        throw new RetriableException($"Writing to {tables} failed: {reason}", error);
    }

    /// <summary>Aborts a write in which a later change of a key was accepted while an earlier one waits: its retry would overwrite the later one.</summary>
    private sealed class OvertakenRowException : Exception;
}
