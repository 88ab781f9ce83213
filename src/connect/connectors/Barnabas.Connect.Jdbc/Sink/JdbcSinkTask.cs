using System.Data;
using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Writes each put atomically in one transaction. If the database rejects a put, the invalid rows are isolated: either the valid rows are written and the
/// others reported, or the task fails and names the first. If the database is at fault, the whole put is retried.
/// </summary>
public sealed class JdbcSinkTask : SinkTask
{
    // The sink cannot resolve the conflict. It does not know whether a later record replaces this one, and must not change the other row.
    private const string UniqueIndexAdvice =
        "A row with another key has this value in a unique index. If the value has moved between rows in the source, the cause is a record that was "
        + "redelivered after a restart, or that overtook a record of another partition. Replace that index with a non-unique one, and restart the task.";

    private JdbcSinkConfig? _config;
    private ISinkDialect? _dialect;
    private Connections? _connections;
    private RecordWriter? _writer;
    private SinkTaskContext? _context;
    private DbConnection? _connection;
    private (long Transaction, SinkRecord First, int Count)? _uncertain;
    private int _retriesLeft;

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
        _writer = new RecordWriter(_dialect, _config, context.ConnectorName, context.Logger);
        _retriesLeft = _config.Values.GetInt("max.retries");
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
            return;
        try
        {
            _connection ??= await _connections!.OpenAsync(cancellationToken);
            if (!await IsAlreadyCommittedAsync(_connection, records, cancellationToken))
                await WriteAsync(_connection, records, cancellationToken);
            _uncertain = null;
            _retriesLeft = _config!.Values.GetInt("max.retries");
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            await RetryOrFailAsync(new TimeoutException(error.Message, error));
        }
        catch (Exception error) when (WriteFailures.IsRetriable(error) || (_retriesLeft > 0 && WriteFailures.ViolatesForeignKey(error)))
        {
            if (error is UncertainCommitException commit)
                _uncertain = (commit.Transaction, records[0], records.Count);
            await RetryOrFailAsync(error);
        }
    }

    /// <inheritdoc/>
    public override Task StopAsync() => _connection is { } connection ? _connections!.CloseAsync(() => connection.DisposeAsync().AsTask()) : Task.CompletedTask;

    private async Task WriteAsync(DbConnection connection, IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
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
            await _writer!.WriteValidRowsAsync(connection, records, row => Refuse(row, refused), () => ReportAsync(refused), cancellationToken);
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

    private void Refuse(RejectedRecord row, List<RejectedRecord> refused)
    {
        refused.Add(row);
        if (_context!.Errants is not null && (_retriesLeft <= 0 || !WriteFailures.ViolatesForeignKey(row.Error)))
            return;
        var reason = WriteFailures.Describe(row.Error);
        if (_config!.Mode != WriteMode.Insert && WriteFailures.ViolatesUniqueIndex(row.Error))
            reason = $"{reason.TrimEnd('.')}. {UniqueIndexAdvice}";
        throw row.Error is ConnectException and not Data.DataException
            ? row.Error
            : new ConnectException($"The {RecordCheck.Place(row.Record)} cannot be written: {reason}", row.Error);
    }

    private async Task ReportAsync(List<RejectedRecord> refused)
    {
        foreach (var row in refused.OrderBy(row => row.Record.Offset))
            await _context!.Errants!.ReportAsync(row.Record, row.Error);
    }

    private async Task<bool> IsAlreadyCommittedAsync(DbConnection connection, IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (_uncertain is not { } commit || commit.Count != records.Count || !ReferenceEquals(commit.First, records[0]))
            return false;
        return await _dialect!.OutcomeAsync(connection, commit.Transaction, cancellationToken)
            ?? throw new TimeoutException(
                string.Create(CultureInfo.InvariantCulture, $"Transaction {commit.Transaction} is still in progress after its connection was lost")
            );
    }

    private async Task RetryOrFailAsync(Exception error)
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        _connection = null;
        _writer!.ClearCache();
        // Without an explicit limit, only the wait for a parent row ends.
        var isLimited = _config!.Values.IsGiven("max.retries") || WriteFailures.ViolatesForeignKey(error);
        if (isLimited && _retriesLeft-- <= 0)
            throw new ConnectException(
                $"Writing to the database failed after {_config!.Values.GetInt("max.retries")} retries: {WriteFailures.Describe(error)}",
                error
            );
        _context!.RetryDelay = _config!.Values.GetMilliseconds("retry.backoff.ms");
        throw new RetriableException($"Writing to the database failed: {WriteFailures.Describe(error)}", error);
    }
}
