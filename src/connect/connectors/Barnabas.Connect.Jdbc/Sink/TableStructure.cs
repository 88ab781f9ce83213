using System.Data.Common;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.PlainJson;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Caches table definitions, and creates or alters tables if the configuration allows it. Used by one task.</summary>
internal sealed class TableStructure(ISinkDialect dialect, JdbcSinkConfig config, ILogger logger)
{
    private const int MaxSeenColumns = 100_000;
    private const int MaxKeyWarnings = 1000;

    // Holds every 64-bit integer and the fractions that can follow it.
    private static readonly Schema AnyNumber = LogicalTypes.DecimalBuilder(30).Build();

    private readonly Dictionary<TableId, TargetTable> _known = [];

    // The tables that were read again for a missing column. A rejected record clears the cache, so its batch is judged by a current definition.
    private readonly HashSet<TableId> _rechecked = [];

    // Not cleared after an error.
    private readonly HashSet<(TableId Table, string Column)> _seenColumns = [];
    private readonly HashSet<string> _keyWarnings = [];

    /// <summary>Called if a table does not exist, before it is created.</summary>
    public Func<TableId, CancellationToken, Task> OnMissing { get; init; } = (_, _) => Task.CompletedTask;

    private string? JsonType =>
        dialect switch
        {
            PostgreSqlSink => "JSONB",
            MySqlSink => "JSON",
            _ => dialect.TypeFor(Schema.String),
        };

    /// <summary>Maps the shape to the table's columns. Returns null for a delete from a table that does not exist.</summary>
    /// <exception cref="ConnectException">The table or a column is missing and may not be created.</exception>
    /// <exception cref="DbException">The database rejects the DDL statement.</exception>
    public async Task<TableWrite?> EnsureAsync(DbConnection connection, TableId id, WriteMode mode, RowShape shape, CancellationToken cancellationToken)
    {
        var table = await DefinitionOfAsync(connection, id, cancellationToken);
        if (table is null)
        {
            await OnMissing(id, cancellationToken);
            if (!config.Values.GetBoolean("auto.create"))
                throw new MissingTargetException($"Table {id} is missing and auto-creation is disabled: create it, or set auto.create=true{Hint(id)}");
            if (mode == WriteMode.Delete)
                return null;
            table = await CreateAsync(connection, id, shape, cancellationToken);
        }

        if (Missing(table, shape).Count > 0)
        {
            // Another task may have added the columns in the meantime.
            if (_rechecked.Add(id) || config.Values.GetBoolean("auto.evolve"))
                table = await FindAsync(connection, id, cancellationToken) ?? table;
            if (Missing(table, shape) is { Count: > 0 } missing)
                table = await ExtendAsync(connection, id, table, missing, shape, cancellationToken);
        }

        var write = new TableWrite(table, mode, [.. shape.Keys.Select(Column)], [.. shape.Values.Select(Column)]);
        if (mode == WriteMode.Upsert && dialect is MySqlSink)
            CheckKey(id, write);
        if (shape.HasOverflow && !ColumnRule.TakesJson(write.Values[^1].Target, dialect))
            throw new MissingTargetException($"The overflow column {write.Values[^1].Target.Name} of {id} must have a JSON or text type");
        return write.Columns.CountBy(column => column.Target.Name).FirstOrDefault(count => count.Value > 1).Key is { } shared
            ? throw new DataException($"Several fields, whose names differ only in case, match the column {shared} of {id}.")
            : write;

        WriteColumn Column(RowField field) => new(table.Find(field.Name)!, field.Schema);
    }

    /// <summary>Returns a table's cached definition, or null if the table does not exist.</summary>
    public async ValueTask<TargetTable?> DefinitionOfAsync(DbConnection connection, TableId id, CancellationToken cancellationToken) =>
        _known.GetValueOrDefault(id) ?? await FindAsync(connection, id, cancellationToken);

    /// <summary>Clears the cache, for example after an error.</summary>
    public void ClearCache()
    {
        _known.Clear();
        _rechecked.Clear();
    }

    private static List<RowField> Missing(TargetTable table, RowShape shape) => [.. shape.InOrder.Where(field => table.Find(field.Name) is null)];

    // MySQL's upsert matches any unique index, so records with different keys can overwrite each other. Other databases reject the statement.
    private void CheckKey(TableId id, TableWrite write)
    {
        if (write.Table.LacksUniqueKey && config.Mode == WriteMode.Upsert)
        {
            throw new MissingTargetException(
                $"Table {id} has no primary key or unique index, so an upsert would duplicate its rows. Remove any duplicates, and run: ALTER TABLE "
                    + $"{write.Table.Name} ADD PRIMARY KEY ({string.Join(", ", write.Keys.Select(column => dialect.Name(column.Target.Name)))})"
            );
        }

        var key = write.Keys.Select(column => column.Target.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var primary = write.Table.Columns.Where(column => column.IsKey).ToList();
        if (primary.Count == 0 || key.SetEquals(primary.Select(column => column.Name)))
            return;
        var (isWritten, hasIndex) = (primary.TrueForAll(write.Columns.Select(column => column.Target).Contains), write.Table.UniqueKeys.Any(key.SetEquals));
        var problem =
            $"The primary key of {id} ({string.Join(", ", primary.Select(column => column.Name))}) differs from the key of the records "
            + $"({string.Join(", ", write.Keys.Select(column => column.Target.Name))}). {RebuildAdvice.ChangeKey}";

        // A partitioned table's key has further columns, and a surrogate key has a unique index beside it. Neither merges records.
        var mergesRecords = !hasIndex && !key.IsSubsetOf(primary.Select(column => column.Name));
        if ((config.Deletes && isWritten) || (mergesRecords && config.KeyMode == PrimaryKeyMode.RecordKey))
            throw new MissingTargetException(problem) { IsKeyMismatch = true };
        if ((isWritten || !hasIndex) && _keyWarnings.Count < MaxKeyWarnings && _keyWarnings.Add(problem))
            JdbcLogMessages.KeyDiffers(logger, problem);
    }

    private async Task<TargetTable?> FindAsync(DbConnection connection, TableId id, CancellationToken cancellationToken)
    {
        var table = await dialect.FindAsync(connection, id, cancellationToken);
        if (table is null)
            return null;
        if (_seenColumns.Count < MaxSeenColumns)
            _seenColumns.UnionWith(table.Columns.Select(column => (id, column.Name.ToUpperInvariant())));

        // The source of a replica sends a changed key as a delete, so two spellings of a key are two rows.
        return _known[id] = table with { HasExactKeys = config.Deletes };
    }

    private async Task<TargetTable> CreateAsync(DbConnection connection, TableId id, RowShape shape, CancellationToken cancellationToken)
    {
        var parts = shape.InOrder.Select(field => Column(field, shape, shape.Keys, field.Schema.IsOptional)).ToList();
        if (shape.Keys.Count > 0)
            parts.Add($"PRIMARY KEY({string.Join(",", shape.Keys.Select(key => dialect.Name(key.Name)))})");
        var name = id.Schema is null ? dialect.Name(id.Name) : $"{dialect.Name(id.Schema)}.{dialect.Name(id.Name)}";
        var statement = $"CREATE TABLE IF NOT EXISTS {name} ({string.Join(", ", parts)})";
        var error = await TryAsync(connection, [statement], cancellationToken);
        // Another task may have been faster.
        if (await FindAsync(connection, id, cancellationToken) is not { } table)
            throw error is null
                ? new ConnectException($"Table {id} was created without an error, but a subsequent lookup did not find it")
                : new ConnectException($"Table {id} cannot be created: {WriteFailures.Describe(error)}{Hint(id)}", error);
        if (error is null)
            JdbcLogMessages.TableCreated(logger, id.ToString(), statement);
        return table;
    }

    private async Task<TargetTable> ExtendAsync(
        DbConnection connection,
        TableId id,
        TargetTable table,
        List<RowField> missing,
        RowShape shape,
        CancellationToken cancellationToken
    )
    {
        var names = string.Join(", ", missing.Select(field => field.Name));
        var alternatives = shape.HasOverflow
            ? "exclude them with fields.whitelist"
            : $"keep them as JSON with {PlainJsonOptions.OverflowKey}, or exclude them with fields.whitelist";
        if (table.IsView)
            throw Unwritable($"View {id} is missing fields ({names}) and ALTER VIEW is unsupported", $"extend the view, {alternatives}");
        if (missing.Find(field => shape.Keys.Contains(field) && !field.Schema.IsOptional && DefaultOf(field) is null) is { } key)
            throw Unwritable(
                $"Cannot ALTER TABLE {id} to add missing field {key.Name}",
                $"the field is part of the primary key. {RebuildAdvice.ChangeKey}",
                isKeyMismatch: true
            );
        if (!config.Values.GetBoolean("auto.evolve"))
        {
            var columns = missing.Select(field => $"{dialect.Name(field.Name)} {TypeFor(field, keys: []) ?? JsonType}");
            throw Unwritable(
                $"Table {id} is missing fields ({names}) and auto-evolution is disabled",
                $"set auto.evolve=true, {alternatives}, or add them: {string.Join("; ", dialect.AddColumns(table.Name, [.. columns]))}"
            );
        }
        var statements = dialect.AddColumns(table.Name, [.. missing.Select(field => Column(field, shape, keys: [], isNullable: true))]).ToList();
        var error = await TryAsync(connection, statements, cancellationToken);
        table = await FindAsync(connection, id, cancellationToken) ?? table;
        if (Missing(table, shape).Count > 0)
        {
            throw error is not null && WriteFailures.IsRetriable(error)
                ? error
                : MissingColumn(
                    error is null
                        ? $"Table {id} still lacks the columns {names} after auto.evolve added them: a name may be too long for the database"
                        : $"auto.evolve cannot add the columns {names} to {id}: {WriteFailures.Describe(error)}",
                    $". Rename the fields with ReplaceField, {alternatives}"
                );
        }
        if (error is null)
            JdbcLogMessages.TableExtended(logger, id.ToString(), string.Join("; ", statements));
        return table;

        // All later records have the fields of a schema. A schemaless record is at fault for its own, unless the table had their columns.
        ConnectException Unwritable(string problem, string remedy, bool isKeyMismatch = false)
        {
            var advice = shape.EnvelopeAdvice is { } unwrap ? $". {unwrap}" : $": {remedy}";
            var isRecordsOwn = missing.Exists(field => field.Name != config.Json.OverflowColumn && !_seenColumns.Contains((id, field.Name.ToUpperInvariant())));
            return shape.IsSchemaless && isRecordsOwn
                ? MissingColumn(problem, advice)
                : new MissingTargetException(problem + advice) { IsKeyMismatch = isKeyMismatch };
        }
    }

    // A field without a column can send its record to the dead letter topic or fail the task, but never causes it to be skipped.
    private ConnectException MissingColumn(string problem, string advice) =>
        config.Json.DropsBadRecords ? new MissingTargetException(problem + advice) : new ConnectException(problem + advice);

    private static string Hint(TableId id) =>
        id.Schema is null
            ? ""
            : $"; {id.Schema} is interpreted as the schema, so if the dot is part of the table's name, set table.name.format to \"${{topic}}\" with the quotes";

    private static object? DefaultOf(RowField field) => DebeziumValues.HasPlaceholderDefault(field.Schema) ? null : field.Schema.DefaultValue;

    private string? TypeFor(RowField field, IReadOnlyList<RowField> keys) =>
        dialect switch
        {
            _ when field.Schema.Name == AnyValue.NestedName => JsonType,
            _ when field.Schema.Type == SchemaType.String && !keys.Contains(field) && RetypedFields.FindUsual(field.Schema) is { } usual => TypeFor(
                new RowField(field.Name, RowShape.FindNumberSchema(usual) ?? usual, field.Read),
                keys
            ),
            IColumnTypeChooser chooser when field.Schema.Name == LogicalTypes.Timestamp && config.Times.Contains(field.Name) => chooser.PreciseTimestampType,
            IColumnTypeChooser chooser when keys.Contains(field) => chooser.KeyTypeFor(field.Schema, [.. keys.Select(key => key.Schema)]),
            _ when !keys.Contains(field) && field.Schema.Parameters.ContainsKey(InferredTypes.AnyNumberParameter) => dialect.TypeFor(AnyNumber),
            _ => dialect.TypeFor(field.Schema),
        };

    // A column that is added is nullable, because the existing rows have no value for it. So is one with a default, which later records can lack.
    private string Column(RowField field, RowShape shape, IReadOnlyList<RowField> keys, bool isNullable)
    {
        var type = TypeFor(field, keys)
            ?? throw MissingColumn(
                $"The field {field.Name} is of type {field.Schema.Type}, for which no column can be created",
                shape.EnvelopeAdvice is { } unwrap
                    ? $". {unwrap}"
                    : $": keep it as JSON with {PlainJsonOptions.OverflowKey}, create a jsonb or text column manually, use the Flatten transform, "
                        + "or exclude the field with fields.whitelist"
            );
        var definition = $"{dialect.Name(field.Name)} {type}";
        definition +=
            DefaultOf(field) is { } standard ? $" DEFAULT {dialect.Literal(standard, field.Schema)}"
            : keys.Contains(field) || (!isNullable && field.Schema.DefaultValue is null) ? " NOT NULL"
            : " NULL";

        // PostgreSQL would report a protocol violation, which is retried like an outage.
        return definition.Contains('\0', StringComparison.Ordinal)
            ? throw new DataException($"The name or the default of field {field.Name.Replace('\0', '?')} contains a NUL character.")
            : definition;
    }

    private static async Task<DbException?> TryAsync(DbConnection connection, IReadOnlyList<string> statements, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var statement in statements)
            {
                await using var command = connection.CreateCommand();
                command.CommandText = statement;
                await command.ExecuteNonQueryAsync(cancellationToken);
            }

            return null;
        }
        catch (DbException error) when (!WriteFailures.IsRetriable(error) || DatabaseErrors.LacksObjectOrPermission(error))
        {
            return error;
        }
    }
}
