using System.Data.Common;
using System.Runtime.CompilerServices;
using Barnabas.Configuration;
using Barnabas.Connect.Jdbc.Dialects;
using Npgsql;
using Npgsql.Replication;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>The connections to a PostgreSQL database. Not thread-safe.</summary>
internal sealed class PostgreSqlDatabase : IDatabase
{
    private const int MaxRecentTransactions = 4096;
    private static readonly TimeSpan SnapshotLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan VisibilityTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan VisibilityPollInterval = TimeSpan.FromMilliseconds(5);

    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly PostgreSqlAddress _address;
    private readonly PostgreSqlLog _log;
    private readonly Queue<uint> _recentTransactions = [];
    private (TransactionSnapshot Snapshot, long TakenAt)? _latestSnapshot;
    private SqlSession? _sql;
    private TableLock _lock = null!;

    /// <exception cref="ConfigException">A connection or replication setting is invalid.</exception>
    private PostgreSqlDatabase(CdcConfig config, CaptureStatus status)
    {
        (_config, _status) = (config, status);
        var parameters = DebeziumKeys.DriverParameters(config.Values.Originals);
        parameters["PGHOST"] = config.Values.GetString("database.hostname").Trim('[', ']');
        parameters["PGPORT"] = config.Values.GetInt("database.port").ToString(CultureInfo.InvariantCulture);
        parameters["PGDBNAME"] = config.Values.GetString("database.dbname");
        parameters["options"] = $"{parameters.GetValueOrDefault("options")} {PostgreSqlText.SessionOptions}";
        var (user, password) = (config.Values.GetString("database.user"), config.Values.FindString("database.password"));
        try
        {
            _address = PostgreSqlUrl.Parse("jdbc:postgresql:", user, password, parameters.Select(pair => (pair.Key, pair.Value)));
        }
        catch (ConfigException error)
        {
            throw new ConfigException(
                error.Message.Replace("[hidden] for configuration connection.url", "in the database.* settings", StringComparison.Ordinal)
            );
        }
        (Publication, Slot, Rows) = (new Publication(this, config, status), new ReplicationSlot(this, config, status), new PublishedRows(this, config));
        (Identities, History) = (new ReplicaIdentities(this, config), new TableHistory(status));
        _log = new PostgreSqlLog(this, config, status);
    }

    public static DatabaseKind Kind { get; } =
        new(
            "postgresql",
            DatabaseKind.KeysWith("cdc-postgresql.txt"),
            "schema",
            ["pg_catalog", "information_schema"],
            EventSchemas
                .Source("postgresql")
                .Field("schema", Schema.String)
                .Field("table", Schema.String)
                .Field("txId", Schema.OptionalInt64)
                .Field("lsn", Schema.OptionalInt64)
                .Field("xmin", Schema.OptionalInt64)
                .Field("origin", Schema.OptionalString)
                .Field("origin_lsn", Schema.OptionalInt64)
                .Build(),
            (config, status) => new PostgreSqlDatabase(config, status),
            offset => PostgreSqlLog.PositionOf(offset)
        )
        {
            ResourceOf = ReplicationSlot.ResourceOf,
            Notice =
                "If a migration drops the primary key of a published table, PostgreSQL rejects its updates and deletes until it has a key again, even in the "
                + "same transaction. Run ALTER TABLE name REPLICA IDENTITY FULL before such a migration.",
        };

    public string Address => _address.Place;

    public SqlSession Sql => _sql ?? throw new InvalidOperationException("The database is not open.");

    public IChangeLog Log => _log;

    public bool IsCopyPinned => _log.PinnedSnapshot is not null;

    public string ColumnsQuery =>
        """
            select nspname, relname, attname from pg_attribute join pg_class c on c.oid = attrelid join pg_namespace n on n.oid = relnamespace
            where relkind in ('r', 'p') and attnum > 0 and not attisdropped
            """;

    // pg_upgrade writes all catalog rows again.
    public long PartsVersion => Version;

    public Publication Publication { get; }

    public PublishedRows Rows { get; }

    public ReplicaIdentities Identities { get; }

    public ReplicationSlot Slot { get; }

    public TableHistory History { get; }

    public PostgreSqlCatalog Catalog { get; private set; } = null!;

    /// <summary>The server's major version.</summary>
    public int Version { get; private set; }

    public async Task OpenAsync(bool isNew, CancellationToken cancellationToken)
    {
        foreach (var remark in _address.Remarks)
            _status.Warn(remark);
        try
        {
            _sql = await ConnectAsync(cancellationToken);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ConnectException($"Failed to connect to {Address}: {error.MessageText}. Grant CONNECT on the database to the user.", error);
        }
        await _sql.InitializeAsync(_config, cancellationToken);
        var row = (await _sql.QueryAsync("select current_setting('server_version_num')::int / 10000, scale(0::money::numeric)", cancellationToken))[0];
        Version = int.Parse(row[0]!, CultureInfo.InvariantCulture);
        Catalog = new PostgreSqlCatalog(this, new PostgreSqlTypes(_config, int.Parse(row[1]!, CultureInfo.InvariantCulture)));
        if (await PostgreSqlChecks.FindProblemsAsync(this, _config, isNew, cancellationToken) is { Count: > 0 } problems)
            throw new ConnectException(string.Join('\n', problems));
    }

    public async Task<SqlSession> ConnectAsync(CancellationToken cancellationToken)
    {
        var connection = _address.Connect();
        try
        {
            await connection.OpenAsync(cancellationToken);
            return new SqlSession(connection, (command, isPrimitive) => RequestText((NpgsqlCommand)command, isPrimitive));
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async Task<LogicalReplicationConnection> ConnectForReplicationAsync(CancellationToken cancellationToken)
    {
        var settings = new NpgsqlConnectionStringBuilder(_address.ConnectionString) { ApplicationName = ReplicationSlot.ReaderName(_config) };
        var connection = new LogicalReplicationConnection(settings.ConnectionString);
        _address.ConfigureTls(InnerConnectionOf(connection));
        try
        {
            await connection.Open(cancellationToken);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async Task<List<TableName>> ListTablesAsync(CancellationToken cancellationToken) =>
        (await Publication.ListTablesAsync(Sql, cancellationToken)).FindAll(table => table.HasEvents).ConvertAll(table => table.Name);

    public async Task<List<TablePart>> ListPartsAsync(SqlSession sql, CancellationToken cancellationToken) =>
        Rows.ListParts(await Publication.ListTablesAsync(sql, cancellationToken));

    public Task<PartCheck> CheckAsync(SqlSession sql, TablePart part, CancellationToken cancellationToken) => Rows.CheckAsync(sql, part, cancellationToken);

    public Task LogNewTablesAsync(SqlSession sql, CancellationToken cancellationToken) => Publication.ExtendAsync(sql, cancellationToken);

    public bool HasAddedKeyless(TableName table) => Publication.AddedKeyless.Contains(table);

    public async Task<long?> ReadRetainedBytesAsync(SqlSession sql, CancellationToken cancellationToken) =>
        (await Slot.ReadAsync(sql, cancellationToken))?.RetainedBytes;

    /// <summary>Runs a DDL statement that waits for its locks for a limited time, and at most for <c>snapshot.lock.timeout.ms</c>. Thread-safe.</summary>
    /// <exception cref="TimeoutException">A lock was not granted.</exception>
    /// <exception cref="ConnectException">The user lacks a privilege.</exception>
    public async Task RunDdlAsync(SqlSession sql, string statement, TimeSpan lockTimeout, CancellationToken cancellationToken)
    {
        var timeoutMs = Math.Clamp(_config.Values.GetLong("snapshot.lock.timeout.ms"), 1, (long)lockTimeout.TotalMilliseconds);
        try
        {
            // The statements of one command share a transaction.
            await sql.ExecuteAsync($"select set_config('lock_timeout', '{timeoutMs}', true); {statement}", cancellationToken);
            CdcLogMessages.StatementRun(_status.Logger, statement);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw new TimeoutException($"Another transaction holds a lock that this statement needs: {statement}", error);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ConnectException($"Failed to prepare the publication: {error.MessageText}. Run as a superuser: {statement};", error);
        }
    }

    /// <summary>Records a transaction that the log has returned. It may not be visible to queries yet.</summary>
    public void OnStreamed(uint transaction)
    {
        if (_recentTransactions.Count == MaxRecentTransactions)
            _recentTransactions.Dequeue();
        _recentTransactions.Enqueue(transaction);
    }

    /// <summary>Waits until queries see the streamed transactions. Returns false if one still waits, as for a synchronous standby.</summary>
    public async Task<bool> AwaitVisibilityAsync(CancellationToken cancellationToken)
    {
        // In a backlog, one snapshot sees many later calls' transactions. It expires long before their IDs can wrap around.
        if (_latestSnapshot is var (latest, takenAt) && _status.Time.GetElapsedTime(takenAt) < SnapshotLifetime && _recentTransactions.All(latest.Sees))
            _recentTransactions.Clear();
        for (var start = _status.Time.GetTimestamp(); _recentTransactions.Count > 0; await Task.Delay(VisibilityPollInterval, _status.Time, cancellationToken))
        {
            var snapshot = new TransactionSnapshot((await Sql.ValueAsync("select " + TransactionSnapshot.Function, cancellationToken))!);
            _latestSnapshot = (snapshot, _status.Time.GetTimestamp());
            if (_recentTransactions.All(snapshot.Sees))
                break;
            if (_status.Time.GetElapsedTime(start) > VisibilityTimeout)
                return false;
        }
        _recentTransactions.Clear();
        return true;
    }

    public async Task BeginReadAsync(CancellationToken cancellationToken)
    {
        if (!await AwaitVisibilityAsync(cancellationToken))
            throw new TimeoutException("A committed transaction is not visible yet. It may be waiting for a synchronous standby");
        var lockTimeout = Math.Clamp(_config.Values.GetLong("snapshot.lock.timeout.ms"), 0, int.MaxValue);
        await Sql.ExecuteAsync($"begin isolation level repeatable read read only; set local lock_timeout = {lockTimeout}", cancellationToken);
        _lock = new TableLock(Sql, _status.Time);
    }

    public async Task BeginCopyAsync(CancellationToken cancellationToken)
    {
        await BeginReadAsync(cancellationToken);
        if (_log.PinnedSnapshot is { } name)
            await Sql.ExecuteAsync($"set transaction snapshot {PostgreSqlText.Literal(name)}", cancellationToken);
    }

    public Task EndReadAsync(CancellationToken cancellationToken) => Sql.ExecuteAsync("commit", cancellationToken);

    public async Task<TableDefinition?> OpenTableAsync(TableName table, CancellationToken cancellationToken) =>
        await _lock.MoveToAsync(table, cancellationToken) is { } oid ? await Catalog.ReadAsync(oid, table, cancellationToken) : null;

    public ValueTask YieldTableAsync(CancellationToken cancellationToken) => _lock.YieldAsync(cancellationToken);

    public string Quote(string identifier) => PostgreSqlText.Identifier(identifier);

    // An inheriting table has its own events, but the rows of a partitioned table are in its partitions.
    public string From(TableName table) => (Publication.IsPartitioned(table) ? "" : "ONLY ") + PostgreSqlText.Identifier(table);

    public string SelectExpression(TableColumn column) => Quote(column.Name);

    public bool IsPageable(TableColumn column) => true;

    public string IsGreater(IReadOnlyList<TableColumn> columns, IReadOnlyList<string> key) =>
        $"(({string.Join(", ", columns.Select(SelectExpression))}) > ({string.Join(", ", key.Select(PostgreSqlText.Literal))}))";

    public bool IsPermanent(DbException error) => error.SqlState is ['4', '2', ..] or ['2', '2' or '3' or '5', ..];

    public async ValueTask DisposeAsync()
    {
        await _log.DisposeAsync();
        if (_sql is not null)
            await _sql.DisposeAsync();
    }

    private static void RequestText(NpgsqlCommand command, bool[]? isPrimitive)
    {
        if (isPrimitive is null)
            command.AllResultTypesAreUnknown = true;
        else
            command.UnknownResultTypeList = Array.ConvertAll(isPrimitive, isBinary => !isBinary);
    }

    // Npgsql has no TLS callback for replication connections, and its connection string cannot name a key in the JDBC driver's format.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_npgsqlConnection")]
    private static extern ref NpgsqlConnection InnerConnectionOf(ReplicationConnection connection);
}
