using System.Data.Common;
using Barnabas.Configuration;
using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Cdc.MySql.Ddl;
using Barnabas.Connect.Config;
using Barnabas.Connect.Jdbc.Dialects;
using MySqlConnector;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>The connections to a MySQL or MariaDB server. Either connector class works with either server. Not thread-safe.</summary>
internal sealed class MySqlDatabase : IDatabase
{
    public const string LockWarning = "lock";

    private static readonly ConfigDef Keys = DatabaseKind.KeysWith("cdc-mysql.txt");

    private static readonly (string Key, string Parameter)[] Parameters =
    [
        ("database.ssl.mode", "sslMode"),
        ("database.ssl.truststore", "trustStore"),
        ("database.ssl.truststore.password", "trustStorePassword"),
        ("database.ssl.keystore", "keyStore"),
        ("database.ssl.keystore.password", "keyStorePassword"),
        ("connect.timeout.ms", "connectTimeout"),
    ];

    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly MySqlDialect _dialect;
    private readonly MySqlLog _log;
    private SqlSession? _sql;

    // The connection of a copy's transaction, which stays open while the stream uses the other one to catch up.
    private SqlSession? _pin;
    private bool _usesPin;
    private string _statusQuery = "";

    /// <exception cref="ConfigException">A connection setting is invalid.</exception>
    private MySqlDatabase(CdcConfig config, CaptureStatus status)
    {
        (_config, _status, Types) = (config, status, new MySqlTypes(config));
        var parameters = new Dictionary<string, string>(DebeziumKeys.DriverParameters(config.Values.Originals), StringComparer.OrdinalIgnoreCase);
        foreach (var (key, parameter) in Parameters)
            if (config.Values.Originals.GetValueOrDefault(key) is { Length: > 0 } value)
                parameters[parameter] = value;
        (parameters["user"], parameters["password"]) = (config.Values.GetString("database.user"), config.Values.FindString("database.password") ?? "");
        var host = (config.Values.GetString("database.hostname").Trim('[', ']'), (ushort)config.Values.GetInt("database.port"));
        try
        {
            var url = new MySqlUrl([host], "", new MySqlOptions(parameters, config.Kind.Name == "mariadb"));
            (_dialect, Login) = (new MySqlDialect(url, new DialectSettings { Url = "" }), new BinlogLogin(url, status.Time));
        }
        catch (FormatException error)
        {
            throw new ConfigException($"Invalid value in the database.* settings: {error.Message}");
        }
        (_log, Read) = (new MySqlLog(this, config, status), new ReadTransaction(this, config, status.Time));
        Cascades = new CascadingKeys(this, config, status);
    }

    public static DatabaseKind MySql { get; } = KindNamed("mysql");

    public static DatabaseKind MariaDb { get; } = KindNamed("mariadb");

    public string Address => _dialect.Place.TrimEnd('/');

    public SqlSession Sql => (_usesPin ? _pin : _sql) ?? throw new InvalidOperationException("The database is not open.");

    public IChangeLog Log => _log;

    public string ColumnsQuery => "SELECT table_schema, table_name, column_name FROM information_schema.columns";

    public long PartsVersion => 0;

    public bool IsCopyPinned => _usesPin && Read.IsPinned;

    public BinlogLogin Login { get; }

    public ReadTransaction Read { get; }

    public CascadingKeys Cascades { get; }

    public MySqlTypes Types { get; }

    public MySqlCatalog Catalog { get; private set; } = null!;

    public ServerDialect Dialect { get; private set; } = null!;

    public long LockTimeoutSeconds => Math.Clamp(_config.Values.GetLong("snapshot.lock.timeout.ms") / 1000, 1, 31_536_000);

    public bool IsMariaDb { get; private set; }

    /// <summary>The server's global variables that concern the binlog.</summary>
    public Dictionary<string, string> Variables { get; private set; } = [];

    /// <summary>The connection that blocks writes until the snapshot ends, or null.</summary>
    public SqlSession? SnapshotLock { get; set; }

    public async Task OpenAsync(bool isNew, CancellationToken cancellationToken)
    {
        foreach (var remark in _dialect.Remarks)
            _status.Warn(remark);
        _sql = await ConnectAsync(cancellationToken);
        await _sql.InitializeAsync(_config, cancellationToken);
        const string Query = """
            SHOW GLOBAL VARIABLES WHERE variable_name LIKE 'binlog\_%' OR variable_name LIKE 'log\_%\_updates'
                OR variable_name IN ('version', 'log_bin', 'gtid_mode', 'server_id', 'server_uuid', 'lower_case_table_names', 'innodb_native_foreign_keys',
                    'expire_logs_days')
            """;
        Variables = (await _sql.QueryAsync(Query, cancellationToken)).ToDictionary(row => row[0]!, row => row[1] ?? "");
        IsMariaDb = Variables["version"].Contains("MariaDB", StringComparison.OrdinalIgnoreCase);
        var isRenamed =
            !IsMariaDb && Version.TryParse(string.Join('.', Variables["version"].Split('.').Take(2)), out var version) && version >= new Version(8, 2);
        _statusQuery = isRenamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS";
        Catalog = new MySqlCatalog(_sql, IsMariaDb);
        Dialect = await Catalog.ReadDialectAsync(cancellationToken) with { LowercasesNames = Variables["lower_case_table_names"] == "1" };
        if (await MySqlChecks.FindProblemsAsync(this, _config, _status, cancellationToken) is { Count: > 0 } problems)
            throw new ConnectException(string.Join('\n', problems));
    }

    public async Task<SqlSession> ConnectAsync(CancellationToken cancellationToken)
    {
        var sql = new SqlSession(await _dialect.OpenAsync(cancellationToken), (_, _) => { });
        try
        {
            await sql.ExecuteAsync($"SET time_zone = '+00:00', sql_mode = '', lock_wait_timeout = {LockTimeoutSeconds}", cancellationToken);
            await sql.ExecuteAsync("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", cancellationToken);
            return sql;
        }
        catch
        {
            await sql.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the end of the binlog, and MySQL's executed GTIDs if it assigns them.</summary>
    public async Task<(BinlogPosition End, string? Gtids)> ReadEndAsync(CancellationToken cancellationToken)
    {
        var row = (await Sql.QueryAsync(_statusQuery, cancellationToken))[0];
        return (new(row[0]!, long.Parse(row[1]!, CultureInfo.InvariantCulture)), Variables.GetValueOrDefault("gtid_mode") == "ON" ? row[4] : null);
    }

    /// <summary>Returns the databases that <c>binlog-do-db</c> or <c>binlog-ignore-db</c> excludes from the binlog.</summary>
    public async Task<List<string>> FindUnloggedAsync(IEnumerable<string> databases, CancellationToken cancellationToken)
    {
        var row = (await Sql.QueryAsync(_statusQuery, cancellationToken))[0];
        var (logged, ignored) = ((row[2] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries), (row[3] ?? "").Split(','));
        return [.. databases.Where(name => logged.Length > 0 ? !logged.Contains(name, StringComparer.OrdinalIgnoreCase) : ignored.Contains(name))];
    }

    public Task<List<TableName>> ListTablesAsync(CancellationToken cancellationToken) => Catalog.ListTablesAsync(cancellationToken);

    // A name identifies a part, because an online schema change replaces a table without changing its rows.
    public async Task<List<TablePart>> ListPartsAsync(SqlSession sql, CancellationToken cancellationToken) =>
        [.. (await new MySqlCatalog(sql, IsMariaDb).ListTablesAsync(cancellationToken)).Where(_config.IsCaptured).Select(table => new TablePart(table, ""))];

    // The binlog has the changes of every table from its creation.
    public Task<PartCheck> CheckAsync(SqlSession sql, TablePart part, CancellationToken cancellationToken) =>
        Task.FromResult(new PartCheck(part, LoggedRows.All));

    public Task CheckUnloggedChangesAsync(SqlSession sql, CancellationToken cancellationToken) => Cascades.CheckAsync(sql, cancellationToken);

    public Task LogNewTablesAsync(SqlSession sql, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<long?> ReadRetainedBytesAsync(SqlSession sql, CancellationToken cancellationToken) => Task.FromResult<long?>(null);

    // The server commits in the order of the binlog, so the watermark that precedes a read has made all earlier changes visible.
    public Task BeginReadAsync(CancellationToken cancellationToken) => Read.BeginAsync(cancellationToken);

    /// <summary>Starts the transaction of the next copy on another connection. Returns its position, or null if there is no such transaction.</summary>
    public async Task<(BinlogPosition End, string? Gtids)?> PinAsync(SnapshotStart start, BinlogPosition streamed, CancellationToken cancellationToken)
    {
        try
        {
            _pin = await ConnectAsync(cancellationToken);
        }
        catch (MySqlException error) when (!cancellationToken.IsCancellationRequested)
        {
            CdcLogMessages.Warning(_status.Logger, $"Failed to open a connection for a copy: {error.Message.TrimEnd('.')}. Using the main connection.");
            return null;
        }
        await _pin.InitializeAsync(_config, cancellationToken);
        _usesPin = true;
        var position = await start.TryBeginCopyAsync(streamed, cancellationToken);
        _usesPin = false;
        if (position is null)
            await UnpinAsync();
        return position;
    }

    public async ValueTask UnpinAsync()
    {
        (var pin, _pin, _usesPin) = (_pin, null, false);
        await (pin?.DisposeAsync() ?? default);
    }

    public async Task BeginCopyAsync(CancellationToken cancellationToken)
    {
        _usesPin = _pin is not null;
        if (_usesPin)
            Read.Reset(isPinned: true);
        else
            await BeginReadAsync(cancellationToken);
    }

    public async Task EndReadAsync(CancellationToken cancellationToken)
    {
        await Sql.ExecuteAsync("COMMIT", cancellationToken);
        await UnlockAsync();
    }

    public async ValueTask UnlockAsync()
    {
        (var held, SnapshotLock) = (SnapshotLock, null);
        if (held is null)
            return;
        await held.DisposeAsync();
        _status.SetWarning(LockWarning, null);
    }

    public async Task<TableDefinition?> OpenTableAsync(TableName table, CancellationToken cancellationToken) =>
        await Read.OpenAsync(table, cancellationToken) is { } found ? Types.Define(found) : null;

    public ValueTask YieldTableAsync(CancellationToken cancellationToken) => Read.YieldAsync(cancellationToken);

    public string Quote(string identifier) => MySqlText.Identifier(identifier);

    public string From(TableName table) => $"{Quote(table.Namespace)}.{Quote(table.Name)}";

    // The server prints only six digits of a FLOAT, and rounds a DOUBLE that is cast to text.
    public string SelectExpression(TableColumn column) =>
        BaseTypeOf(column) switch
        {
            "FLOAT" or "DOUBLE" => $"{Quote(column.Name)} + 0e0",
            "BIT" or "DECIMAL" => $"CAST({Quote(column.Name)} + 0 AS CHAR)",
            "DATE" or "TIME" or "DATETIME" or "TIMESTAMP" or "YEAR" or "TINYINT" => $"CAST({Quote(column.Name)} AS CHAR)",
            _ => Quote(column.Name),
        };

    public bool IsPageable(TableColumn column) => BaseTypeOf(column) is not ("FLOAT" or "DOUBLE" or "ENUM" or "SET" or "BIT");

    // The optimizer uses no index range for a comparison of row values.
    public string IsGreater(IReadOnlyList<TableColumn> columns, IReadOnlyList<string> key)
    {
        var alternatives = columns.Select(
            (_, last) =>
                string.Join(" AND ", columns.Take(last + 1).Select((column, i) => $"{Quote(column.Name)} {(i < last ? "=" : ">")} {Literal(column, key[i])}"))
        );
        return $"(({string.Join(") OR (", alternatives)}))";
    }

    // 1290 and 1792 mean a read-only server, and 1406 a signal table whose columns are too short.
    public bool IsPermanent(DbException error) =>
        error is MySqlException failure && (MySqlFailures.RejectsQuery(failure) || failure.Number is 1290 or 1406 or 1792);

    public async ValueTask DisposeAsync()
    {
        await UnlockAsync();
        await UnpinAsync();
        await _log.DisposeAsync();
        await Read.DisposeAsync();
        if (_sql is not null)
            await _sql.DisposeAsync();
    }

    private static string BaseTypeOf(TableColumn column) => column.TypeName.Split(' ')[0];

    // A quoted number would be compared as a double.
    private static string Literal(TableColumn column, string value) =>
        MySqlTypes.IsBinary(column.TypeName) ? "X" + MySqlText.Literal(value)
        : BaseTypeOf(column) is "DECIMAL" or "YEAR" or [.., 'I', 'N', 'T'] && value.All(c => char.IsAsciiDigit(c) || c is '-' or '.') ? value
        : MySqlText.Literal(value);

    private static DatabaseKind KindNamed(string name) =>
        new(
            name,
            Keys,
            "database",
            ["mysql", "sys", "information_schema", "performance_schema"],
            EventSchemas
                .Source(name)
                .Field("table", Schema.OptionalString)
                .Field("server_id", Schema.Int64)
                .Field("gtid", Schema.OptionalString)
                .Field("file", Schema.String)
                .Field("pos", Schema.Int64)
                .Field("row", Schema.Int32)
                .Field("thread", Schema.OptionalInt64)
                .Field("query", Schema.OptionalString)
                .Build(),
            (config, status) => new MySqlDatabase(config, status),
            offset => MySqlLog.PositionOf(offset)
        );
}
