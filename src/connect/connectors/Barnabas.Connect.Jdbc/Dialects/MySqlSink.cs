using System.Data.Common;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Connect.Data;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Defines and writes MySQL tables for one task.</summary>
internal sealed class MySqlSink(TimeZoneInfo zone) : ISinkDialect, IColumnTypeChooser, IColumnEditor
{
    // Replaces the server's mode, which could truncate values or change the meaning of literals.
    private const string StrictMode = "STRICT_ALL_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION";

    // InnoDB's limit for an index key, and the size of the widest fixed-size column, a DECIMAL(65).
    private const int MaxKeyBytes = 3072;
    private const int MaxFixedBytes = 32;
    private const int MaxBytesPerCharacter = 4;

    // These collations distinguish case, accents and trailing spaces. The first is MariaDB's and the second is MySQL's.
    private const string KeyCollationQuery =
        "SELECT collation_name FROM information_schema.collations WHERE collation_name IN ('utf8mb4_nopad_bin', 'utf8mb4_0900_bin') ORDER BY 1 DESC";

    private const string ChecksQuery = "SELECT check_clause FROM information_schema.check_constraints WHERE constraint_schema = {0} AND table_name = {1}";
    private const string TriggersQuery =
        "SELECT CONCAT(action_timing, ' ', event_manipulation) FROM information_schema.triggers WHERE event_object_schema = {0} AND event_object_table = {1}";

    // The catalog can hide the triggers from other users. It lists no privileges of roles.
    private const string IsTriggerGrant = "WHERE privilege_type = 'TRIGGER' AND REPLACE(grantee, '''', '') = CURRENT_USER()";
    private const string TriggerGrantsQuery =
        $"SELECT privilege_type FROM information_schema.user_privileges {IsTriggerGrant}; "
        + $"SELECT privilege_type FROM information_schema.schema_privileges {IsTriggerGrant} AND CAST({{0}} AS BINARY) LIKE table_schema; "
        + $"SELECT privilege_type FROM information_schema.table_privileges {IsTriggerGrant} AND table_schema = {{0}} AND table_name = {{1}}";
    private const string ParentsQuery =
        "SELECT CONCAT(HEX(referenced_table_schema), ':', referenced_table_name) FROM information_schema.key_column_usage "
        + "WHERE table_schema = {0} AND table_name = {1} AND referenced_table_name IS NOT NULL";
    private const string KeyCollationsQuery =
        "SELECT collation_name FROM information_schema.columns "
        + "WHERE table_schema = {0} AND table_name = {1} AND column_key = 'PRI' AND collation_name IS NOT NULL";
    private const string UniqueKeysQuery =
        "SELECT CONCAT(HEX(index_name), ':', COALESCE(column_name, '')) FROM information_schema.statistics "
        + "WHERE table_schema = {0} AND table_name = {1} AND non_unique = 0";
    private const string DependenciesQuery = $"{TriggersQuery}; {ParentsQuery}; {UniqueKeysQuery}";
    private const string TableTypeQuery = "SELECT table_type FROM information_schema.tables WHERE table_schema = {0} AND table_name = {1}";

    private string? _keyCollation;
    private bool _isMariaDb;
    private (DbTransaction Transaction, string Mode, MySqlSession State)? _session;

    public string PreciseTimestampType => "DATETIME(6)";

    IForeignKeys ISinkDialect.ForeignKeys { get; } = new MySqlForeignKeys();

    bool ISinkDialect.NeedsEveryUpsert => true;

    // ON DUPLICATE KEY UPDATE sees only the row that would be inserted. On MariaDB, a user variable tells it which values are absent. MySQL has deprecated
    // such assignments, so there absence must be the only source of a null.
    Omission ISinkDialect.OmissionOf(TableWrite write, TargetColumn column) =>
        write.Mode switch
        {
            WriteMode.Update => Omission.Supported,
            WriteMode.Insert when column.DefaultSql is not null => Omission.Supported,
            WriteMode.Upsert when _isMariaDb => column.DefaultSql is null || write.Keys[0].Target.IsGenerated ? Omission.Unsupported : Omission.Supported,
            WriteMode.Upsert when column.DefaultSql == "NULL" && !write.Table.ObservesAssignments => Omission.WithoutNulls,
            _ => Omission.Unsupported,
        };

    public string Name(string identifier) => MySqlText.Identifier(identifier);

    public TableId TableOf(string name) => TableId.Parse(WithStandardQuotes(name));

    List<string> ISinkDialect.PartsOf(string name) => TableId.PartsOf(WithStandardQuotes(name));

    private static string WithStandardQuotes(string name) => name.Contains('"', StringComparison.Ordinal) ? name : name.Replace('`', '"');

    public async Task<TargetTable?> FindAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        // Every CREATE TABLE and ALTER TABLE follows a lookup.
        await MySqlSession.ExecuteAsync(connection, $"SET sql_mode = '{StrictMode}'", cancellationToken);
        _isMariaDb = connection.ServerVersion.Contains("MariaDB", StringComparison.Ordinal);
        var columns = await MySqlTableColumn.ReadAllAsync(connection, table, cancellationToken);
        if (columns.Count > 0)
        {
            // Read first, so that a refresh notices a change during the lookup.
            var state = await ReadDependenciesAsync(connection, table, cancellationToken);

            // MariaDB reports a JSON column as LONGTEXT.
            var mayHideJson = _isMariaDb && columns.Exists(column => column.TypeName == "longtext");
            var checks = mayHideJson ? await QueryCatalogAsync(connection, ChecksQuery, table, cancellationToken) : [];
            var targets = columns.Select(column => TargetOf(column, holdsJson: checks.Contains($"json_valid({MySqlText.Identifier(column.Name)})")));
            var keyParts = (await QueryCatalogAsync(connection, UniqueKeysQuery, table, cancellationToken)).ConvertAll(part => part.Split(':', 2));
            var isBaseTable = await QueryCatalogAsync(connection, TableTypeQuery, table, cancellationToken) is ["BASE TABLE"];
            var triggers = await QueryCatalogAsync(connection, TriggersQuery, table, cancellationToken);
            var isObserved = !isBaseTable || triggers.Count > 0 || await QueryCatalogAsync(connection, TriggerGrantsQuery, table, cancellationToken) is [];
            var hasOtherUniqueKey = keyParts.Exists(part => part[0] != Convert.ToHexString("PRIMARY"u8));
            var collations = await QueryCatalogAsync(connection, KeyCollationsQuery, table, cancellationToken);
            var hasBinaryText = !hasOtherUniqueKey && collations.Count > 0 && collations.TrueForAll(name => name.EndsWith("_bin", StringComparison.Ordinal));
            var ancestors = await FindAncestorsAsync(connection, table, cancellationToken);
            return new TargetTable(MySqlText.Identifier(table), [.. targets])
            {
                UniqueKeys = [.. keyParts.GroupBy(part => part[0], part => part[1]).Select(index => index.ToArray())],
                LacksUniqueKey = keyParts.Count == 0 && isBaseTable,
                ObservesAssignments = triggers.Contains("BEFORE INSERT"),
                Dependencies = new(table.Name, isObserved, hasOtherUniqueKey, hasBinaryText, ancestors),
                Types = state,
            };
        }
        await using var command = connection.CreateCommand();
        command.CommandText = KeyCollationQuery;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        _keyCollation = await reader.ReadAsync(cancellationToken) ? MySqlText.Read(reader, 0) : null;
        return null;
    }

    public async Task<TargetTable?> RefreshAsync(DbTransaction transaction, TableId table, TargetTable known, CancellationToken cancellationToken)
    {
        if (await ReadDependenciesAsync(transaction.Connection!, table, cancellationToken) != known.Types)
            return await FindAsync(transaction.Connection!, table, cancellationToken);
        var columns = (await MySqlTableColumn.ReadAllAsync(transaction.Connection!, table, cancellationToken)).ConvertAll(column =>
            TargetOf(column, holdsJson: column.TypeName == "longtext" && known.Find(column.Name)?.HoldsJson == true)
        );
        if (columns.Count == 0)
            return null;
        return columns.SequenceEqual(known.Columns) ? known : known with { Columns = columns };
    }

    public string? TypeFor(Schema schema) =>
        MySqlTypeHints.ColumnTypeFor(schema)
        ?? EpochTime.LogicalTypeOf(schema) switch
        {
            LogicalTypes.Decimal => string.Create(
                CultureInfo.InvariantCulture,
                $"DECIMAL({Math.Min(65, LogicalTypes.PrecisionOf(schema) ?? 65)},{Math.Max(0, LogicalTypes.ScaleOf(schema))})"
            ),
            LogicalTypes.Date => "DATE",
            LogicalTypes.Time => TimeUnits.Of(schema) == "time-micros" ? "TIME(6)" : "TIME(3)",
            LogicalTypes.Timestamp => TimeUnits.Of(schema) == "timestamp-micros" ? PreciseTimestampType : "DATETIME(3)",
            _ => schema.Type switch
            {
                SchemaType.Boolean or SchemaType.Int8 => "TINYINT",
                SchemaType.Int16 => "SMALLINT",
                SchemaType.Int32 => "INT",
                SchemaType.Int64 => "BIGINT",
                SchemaType.Float32 => "FLOAT",
                SchemaType.Float64 => "DOUBLE",
                SchemaType.String => "LONGTEXT CHARACTER SET utf8mb4",
                SchemaType.Bytes => "LONGBLOB",
                _ => "JSON",
            },
        };

    public string? KeyTypeFor(Schema schema, IReadOnlyList<Schema> key)
    {
        if (schema.Type is SchemaType.Struct or SchemaType.Array or SchemaType.Map)
            return null;
        if (!HasVariableSize(schema))
            return TypeFor(schema);
        var variable = key.Count(HasVariableSize);
        var bytes = (MaxKeyBytes - ((key.Count - variable) * MaxFixedBytes)) / variable;
        return schema.Type == SchemaType.String && _keyCollation is not null
            ? string.Create(CultureInfo.InvariantCulture, $"VARCHAR({bytes / MaxBytesPerCharacter}) CHARACTER SET utf8mb4 COLLATE {_keyCollation}")
            : string.Create(CultureInfo.InvariantCulture, $"VARBINARY({bytes})");
    }

    public string Literal(object value, Schema schema)
    {
        var type = TypeFor(schema)!.Split('(', ' ')[0].ToLowerInvariant();
        var sql = new StringBuilder();
        new MySqlValues(zone, TimeSpan.Zero).Append(sql, value, new WriteColumn(new TargetColumn("default", type), schema));

        // The server stores the text of a default expression in utf8mb3, which has no emoji.
        if (type == "longtext" && value is string text && !text.All(c => char.IsAscii(c) && c is not ('\\' or '\'')))
            return $"(CONVERT(X'{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}' USING utf8mb4))";

        // MySQL accepts only an expression as the default of these types.
        return type is "longtext" or "json" or "longblob" ? $"({sql})" : sql.ToString();
    }

    public IEnumerable<string> AddColumns(string table, IReadOnlyList<string> definitions) =>
        [$"ALTER TABLE {table} {string.Join(", ", definitions.Select(definition => "ADD COLUMN " + definition))}"];

    public (string Begin, string Commit, string Rollback) LockFor(TargetTable table)
    {
        var name = $"'auto.evolve.{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(table.Name)), 0, 16)}'";
        return ($"DO GET_LOCK({name}, {365 * 24 * 60 * 60})", $"DO RELEASE_LOCK({name})", $"DO RELEASE_LOCK({name})");
    }

    public async Task<string> DescribeChangeAsync(
        DbConnection connection,
        TableId id,
        TargetTable table,
        TargetColumn column,
        string? type,
        CancellationToken cancellationToken
    )
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "SHOW CREATE TABLE " + table.Name;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        var text = new CreateTableText(MySqlText.Read(reader, 1), column.Name, hasBackslashEscapes: true);

        // The table's default character set may lack characters, and its collation may merge keys.
        if (
            type?.Split('(')[0] is "VARCHAR" or "LONGTEXT"
            && column.TypeName is not ("char" or "varchar" or "tinytext" or "text" or "mediumtext" or "longtext")
        )
            type += " CHARACTER SET utf8mb4" + (column.IsKey ? $" COLLATE {(_isMariaDb ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin")}" : "");
        var definition = type is null ? text.NullableDefinition : text.DefinitionWith(type);

        // MariaDB's JSON type is text with this constraint.
        if (type is not null && column.HoldsJson)
            definition = definition.Replace($" CHECK (json_valid({Name(column.Name)}))", "", StringComparison.Ordinal);
        return $"ALTER TABLE {table.Name} MODIFY COLUMN {definition.TrimEnd()}";
    }

    public string DescribeReplacement(TargetTable table, TargetColumn column, string type)
    {
        var modify = $"ALTER TABLE {table.Name} MODIFY COLUMN {Name(column.Name)}";
        return column.IsKey
            ? $"TRUNCATE TABLE {table.Name}; {modify} {type} NOT NULL"
            : $"{modify} {column.DeclaredType} NULL; UPDATE {table.Name} SET {Name(column.Name)} = NULL; {modify} {type} NULL";
    }

    public Task WriteAsync(DbTransaction transaction, TableWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken) =>
        WriteAlikeAsync(transaction, [new(write, rows)], cancellationToken);

    async Task ISinkDialect.WriteAllAsync(DbTransaction transaction, IReadOnlyList<WriteRun> runs, CancellationToken cancellationToken)
    {
        List<WriteRun> alike = [];
        foreach (var run in runs)
        {
            if (alike is [{ Write: var first }, ..] && ModeOf(first) != ModeOf(run.Write))
            {
                await WriteAlikeAsync(transaction, alike, cancellationToken);
                alike.Clear();
            }
            alike.Add(run);
        }
        await WriteAlikeAsync(transaction, alike, cancellationToken);
    }

    // Otherwise the key 0 would insert a new row with a generated key each time.
    private static string ModeOf(TableWrite write) => write.Keys.Any(key => key.Target.IsIdentity) ? StrictMode + ",NO_AUTO_VALUE_ON_ZERO" : StrictMode;

    private static bool ChecksCasts(TableWrite write) => write.Mode == WriteMode.Delete && write.Keys.Any(key => key.Target.Cast.Length > 0);

    private async Task WriteAlikeAsync(DbTransaction transaction, List<WriteRun> runs, CancellationToken cancellationToken)
    {
        var mode = ModeOf(runs[0].Write);
        var connection = transaction.Connection!;
        if (_session is not { } known || known.Transaction != transaction || known.Mode != mode)
            _session = (transaction, mode, await MySqlSession.RefreshForWriteAsync(connection, mode, cancellationToken));
        var session = _session.Value.State;
        var values = new MySqlValues(zone, session.Offset);

        // MariaDB's strict mode does not apply to DELETE, so a key that CAST truncates or clamps would match another row. Notes could displace its warning.
        var statements =
            from run in runs
            let checksCasts = ChecksCasts(run.Write)
            from statement in new MySqlStatements(run.Write, values, session.MaxPacketBytes, _isMariaDb).For(run.Rows)
            select checksCasts ? $"SET sql_notes = 0; {statement}; SHOW WARNINGS" : statement;

        // The next statement is built while the server runs the current one. The server's error takes precedence, because it concerns earlier rows.
        var running = Task.CompletedTask;
        try
        {
            foreach (var statement in runs.Count == 1 ? statements : MySqlStatements.Join(statements, session.MaxPacketBytes))
            {
                await running;
                running = RunAsync(connection, statement, cancellationToken);
            }
        }
        finally
        {
            await running;
        }
    }

    // The only rows are the warnings of deletes. The caller rolls the request back if it fails.
    private static async Task RunAsync(DbConnection connection, string statements, CancellationToken cancellationToken)
    {
        try
        {
            await using var command = connection.CreateCommand();
            command.CommandText = statements;
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            do
            {
                while (await reader.ReadAsync(cancellationToken))
                {
                    if ((MySqlErrorCode)reader.GetInt32(1) is MySqlErrorCode.WarningDataOutOfRange or MySqlErrorCode.TruncatedWrongValue)
                        throw new DataException($"The tombstone's key does not fit its column: {MySqlText.Read(reader, 2)}");
                }
            } while (await reader.NextResultAsync(cancellationToken));
        }
        catch (MySqlException error) when (MySqlStatements.MatchedOtherKey(error))
        {
            throw new OtherKeyException();
        }
    }

    private static async Task<string> ReadDependenciesAsync(DbConnection connection, TableId table, CancellationToken cancellationToken) =>
        string.Join('\n', (await QueryCatalogAsync(connection, DependenciesQuery, table, cancellationToken)).Order(StringComparer.Ordinal));

    // The catalog is fast only for one table at a time.
    private static async Task<List<string>> FindAncestorsAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        List<TableId> ancestors = [];
        for (var next = -1; next < ancestors.Count; next++)
        {
            foreach (var parent in await QueryCatalogAsync(connection, ParentsQuery, next < 0 ? table : ancestors[next], cancellationToken))
            {
                var parts = parent.Split(':', 2);
                var id = new TableId(Encoding.UTF8.GetString(Convert.FromHexString(parts[0])), parts[1]);
                if (!ancestors.Contains(id))
                    ancestors.Add(id);
            }
        }
        return ancestors.ConvertAll(id => id.Name);
    }

    private static async Task<List<string>> QueryCatalogAsync(DbConnection connection, string query, TableId table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = string.Format(
            CultureInfo.InvariantCulture,
            query,
            table.Schema is null ? "DATABASE()" : Quoted(table.Schema),
            Quoted(table.Name)
        );
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        List<string> values = [];
        do
        {
            while (await reader.ReadAsync(cancellationToken))
                values.Add(MySqlText.Read(reader, 0));
        } while (await reader.NextResultAsync(cancellationToken));
        return values;

        static string Quoted(string name) => MySqlText.AppendLiteral(new StringBuilder(), name).ToString();
    }

    // The keyword DEFAULT differs from an omission for a generated key, an ON UPDATE clause, and an expression that refers to a later column.
    private static string? DefaultSqlOf(MySqlTableColumn column) =>
        column switch
        {
            { Default: null } => column is { IsNullable: true, Extra: "" } ? "NULL" : null,
            _ => column.IsAutoIncrement
            || column.Extra.Contains("on update", StringComparison.OrdinalIgnoreCase)
            || column.Default.Contains('`', StringComparison.Ordinal)
                ? null
                : "DEFAULT",
        };

    private static bool HasVariableSize(Schema schema) =>
        schema.Type is SchemaType.String or SchemaType.Bytes && schema.Name != LogicalTypes.Decimal && MySqlTypeHints.ColumnTypeFor(schema) is null;

    private static TargetColumn TargetOf(MySqlTableColumn column, bool holdsJson) =>
        new(column.Name, column.TypeName)
        {
            IsGenerated = column.IsGenerated,
            IsIdentity = column.IsAutoIncrement,
            IsRequired = column is { IsNullable: false, Default: null, IsAutoIncrement: false, IsGenerated: false },
            IsNotNull = !column.IsNullable,
            IsKey = column.IsPrimaryKey,
            DeclaredType = column.SqlType,
            HoldsJson = holdsJson,
            DefaultSql = DefaultSqlOf(column),
            MaxLength = column.TypeName == "varchar" ? int.Parse(column.Sizes!, CultureInfo.InvariantCulture) : null,
            MaxBytes = column.TypeName == "binary" ? int.Parse(column.Sizes!, CultureInfo.InvariantCulture) : null,
            Cast = column.TypeName switch
            {
                "decimal" => $"DECIMAL({column.Sizes})",
                "datetime" or "timestamp" => $"DATETIME({column.Sizes ?? "0"})",
                "time" => $"TIME({column.Sizes ?? "0"})",
                "date" => "DATE",
                "binary" => $"BINARY({column.Sizes})",
                _ => "",
            },
        };
}
