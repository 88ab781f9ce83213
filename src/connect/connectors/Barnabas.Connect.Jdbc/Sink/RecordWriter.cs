using System.Data.Common;
using System.Runtime.InteropServices;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>A record that the database rejected, with the error.</summary>
internal sealed record RejectedRecord(SinkRecord Record, Exception Error)
{
    /// <summary>Whether the database has accepted a later change of the same key.</summary>
    public bool IsOvertaken { get; init; }
}

/// <summary>The response to a commit was lost, so its outcome is unknown.</summary>
internal sealed class UncertainCommitException(long transaction, Exception cause)
    : IOException("The connection was lost during the commit: " + cause.Message, cause)
{
    /// <summary>The database's transaction id.</summary>
    public long Transaction { get; } = transaction;
}

/// <summary>Rows were converted for column types that the table no longer has. No record is at fault, so the write is rolled back and repeated.</summary>
internal sealed class TableChangedException(TableId table) : IOException($"The table {table} was altered during the write");

/// <summary>Writes records atomically in one transaction. Used by one task.</summary>
internal sealed class RecordWriter(
    ISinkDialect dialect,
    JdbcSinkConfig config,
    string connector,
    TableEvolution evolution,
    Func<TableId, CancellationToken, Task> onMissingTable,
    ILogger logger
)
{
    private const int MaxCachedPlans = 1000;
    private const int MaxForeignKeyPasses = 20;

    private readonly Dictionary<(string Topic, Schema? Key, Schema? Value, bool IsDelete), RowPlan> _plans = [];
    private readonly RoundingWarnings _warnings = new(logger);
    private readonly UnchangedValue _unchanged = new(config.Values.GetString(UnchangedValue.Key));
    private readonly StoredOffsets? _offsets = config is { KeyMode: PrimaryKeyMode.Kafka, Mode: not WriteMode.Update } ? new(dialect) : null;
    private readonly TableStructure _structure = new(dialect, config, logger) { OnMissing = onMissingTable };

    public TableNames Names { get; } = new(dialect, config);

    /// <summary>A record of the table that the writer was preparing or writing when it failed, or null if the failure concerns the whole write.</summary>
    public SinkRecord? Current { get; set; }

    private ColumnMapper Mapper => field ??= new(_structure, dialect, config, logger);

    private SchemalessRecords Schemaless => field ??= new(config, Mapper);

    /// <exception cref="Exception">A retriable failure or a rejected record, as classified by <see cref="WriteFailures"/>.</exception>
    public async Task WriteAsync(DbConnection connection, IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        // Create tables outside the transaction, so that other sessions see them immediately.
        var rows = new List<Row>(records.Count);
        foreach (var record in records)
            rows.Add(RowLike(rows, Current = record) ?? await RowOfAsync(connection, record, records, cancellationToken));
        Current = null;
        TableTruncation.Link(rows);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);

        // An insert overwrites nothing. If an offset is stored, the database rejects the batch.
        var stored = _offsets is null || config.Mode == WriteMode.Insert ? null : await _offsets.ReadAsync(transaction, rows, cancellationToken);
        await FlushAsync(transaction, rows, isFirstAttempt: true, cancellationToken);
        await VerifyTablesAsync(transaction, rows, cancellationToken);
        if (stored is not null)
            await _offsets!.RequireUnchangedAsync(transaction, stored, cancellationToken);
        await CommitAsync(connection, transaction, cancellationToken);
    }

    /// <summary>Writes the records that the database accepts. Rejected records are reported before the commit, so that none is lost.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="records">The records.</param>
    /// <param name="refuse">Receives each rejected record. It can throw to abort the whole write.</param>
    /// <param name="report">Called after the accepted records are written and before the commit.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <exception cref="Exception">A retriable failure, or an exception from <paramref name="refuse"/> or <paramref name="report"/>.</exception>
    public async Task WriteValidRowsAsync(
        DbConnection connection,
        IReadOnlyList<SinkRecord> records,
        Action<RejectedRecord> refuse,
        Func<Task> report,
        CancellationToken cancellationToken
    )
    {
        // The table may have changed since its definition was cached.
        ClearCache();
        var rows = new List<Row>(records.Count);
        foreach (var record in records)
        {
            try
            {
                rows.Add(await RowOfAsync(connection, Current = record, records, cancellationToken));
            }
            catch (Exception error) when (WriteFailures.IsRowRejection(error))
            {
                refuse(new RejectedRecord(record, error));
            }
        }

        Current = null;
        TableTruncation.Link(rows);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        var stored = _offsets is null ? null : await _offsets.ReadAsync(transaction, rows, cancellationToken);
        await WriteValidRowsWithDeferredConstraintsAsync(transaction, rows, refuse, cancellationToken);
        await VerifyTablesAsync(transaction, rows, cancellationToken);
        if (stored is not null)
            await _offsets!.RequireUnchangedAsync(transaction, stored, cancellationToken);
        await report();
        await CommitAsync(connection, transaction, cancellationToken);
    }

    /// <summary>Clears the cached table definitions, for example after an error.</summary>
    public void ClearCache()
    {
        _plans.Clear();
        Schemaless.ClearCache();
        _structure.ClearCache();
        _offsets?.ClearCache();
    }

    // Valid rows may depend on deferred constraints, like a child before its parent. Those are checked per statement only if the accepted rows violate one.
    private async Task WriteValidRowsWithDeferredConstraintsAsync(
        DbTransaction transaction,
        List<Row> rows,
        Action<RejectedRecord> refuse,
        CancellationToken cancellationToken
    )
    {
        var rejected = new HashSet<SinkRecord>(ReferenceEqualityComparer.Instance);
        await ExecuteAsync(transaction, "savepoint all_rows", cancellationToken);
        await WriteValidRowsInAnyOrderAsync(transaction, rows, Reject, cancellationToken);
        try
        {
            await dialect.CheckAtOnceAsync(transaction.Connection!, cancellationToken);
        }
        catch (Exception error) when (WriteFailures.IsRowRejection(error))
        {
            await ExecuteAsync(transaction, "rollback to savepoint all_rows", cancellationToken);
            await dialect.CheckAtOnceAsync(transaction.Connection!, cancellationToken);
            await WriteValidRowsInAnyOrderAsync(transaction, rows.FindAll(row => !rejected.Contains(row.Record)), refuse, cancellationToken);
        }

        void Reject(RejectedRecord record)
        {
            rejected.Add(record.Record);
            refuse(record);
        }
    }

    // Splitting a batch can separate a child from its later parent, so rows that violate a foreign key are retried after the others.
    private async Task WriteValidRowsInAnyOrderAsync(
        DbTransaction transaction,
        List<Row> rows,
        Action<RejectedRecord> refuse,
        CancellationToken cancellationToken
    )
    {
        for (var pass = 1; rows.Count > 0; pass++)
        {
            var failures = new Dictionary<SinkRecord, RejectedRecord>(ReferenceEqualityComparer.Instance);
            await WriteValidRowsAsync(transaction, rows, failure => failures[failure.Record] = failure, cancellationToken);
            var isLastPass = failures.Count == rows.Count || pass == MaxForeignKeyPasses;
            List<Row> retried = [];
            foreach (var (index, row) in rows.Index())
            {
                if (!failures.TryGetValue(row.Record, out var failure))
                    continue;
                var isRetried = !isLastPass && WriteFailures.ViolatesForeignKey(failure.Error);
                // A retry must not overwrite a later change of its key.
                var later = isRetried ? rows.FindIndex(index + 1, other => !failures.ContainsKey(other.Record) && row.Overlaps(other)) : -1;
                if (isRetried && later < 0)
                    retried.Add(row);
                else if (!isRetried || (!rows[later].Covers(row) && rows[later].Plan.Write!.Mode != WriteMode.Delete))
                    refuse(failure with { Error = WithAdvice(row, failure.Error), IsOvertaken = later >= 0 });
            }
            (rows, Current) = (retried, null);
        }
    }

    private Exception WithAdvice(Row row, Exception error) =>
        WriteFailures.IsInvalidValue(error) && evolution.FindAdvice(row) is { } advice
            ? new DataException($"{WriteFailures.Describe(error).TrimEnd('.')}. {advice}", error)
            : error;

    // Bisects a rejected part down to a single row. The next part is as long as the valid run before that row, so dense rejections need no search.
    private async Task WriteValidRowsAsync(DbTransaction transaction, List<Row> rows, Action<RejectedRecord> refuse, CancellationToken cancellationToken)
    {
        await ExecuteAsync(transaction, "savepoint sift", cancellationToken);
        var (size, runStart, suspectEnd) = (rows.Count, 0, 0);
        for (var start = 0; start < rows.Count; )
        {
            size = Math.Clamp(size, 1, rows.Count - start);
            if (await TryFlushAsync(transaction, rows.GetRange(start, size), cancellationToken) is not { } refusal)
            {
                start += size;
                size = start < suspectEnd ? (suspectEnd - start) / 2 : size * 2;
            }
            else if (size > 1)
            {
                (suspectEnd, size) = (start + size, size / 2);
            }
            else
            {
                Current = rows[start].Record;
                evolution.CheckRejection(rows[start], refusal);
                refuse(new RejectedRecord(rows[start].Record, refusal));
                (size, suspectEnd) = (start - runStart, 0);
                runStart = ++start;
            }
        }
        await ExecuteAsync(transaction, "release savepoint sift", cancellationToken);
    }

    // Returns the error, and writes nothing, if the database rejects a row. Either way, the savepoint is at the current state afterwards.
    private async Task<Exception?> TryFlushAsync(DbTransaction transaction, List<Row> rows, CancellationToken cancellationToken)
    {
        try
        {
            await FlushAsync(transaction, rows, isFirstAttempt: false, cancellationToken);
        }
        catch (Exception error) when (WriteFailures.IsRowRejection(error))
        {
            await ExecuteAsync(transaction, "rollback to savepoint sift", cancellationToken);
            return error;
        }

        await ExecuteAsync(transaction, "release savepoint sift", cancellationToken);
        await ExecuteAsync(transaction, "savepoint sift", cancellationToken);
        return null;
    }

    // Npgsql's savepoint methods block the calling thread, so savepoints are sent as commands.
    public static async Task ExecuteAsync(DbTransaction transaction, string statement, CancellationToken cancellationToken)
    {
        await using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = statement;
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private async Task FlushAsync(DbTransaction transaction, List<Row> rows, bool isFirstAttempt, CancellationToken cancellationToken)
    {
        var schedule = new WriteSchedule(dialect, config.Values.GetInt("batch.size"), isFirstAttempt);
        schedule.Add(CollectionsMarshal.AsSpan(rows));
        foreach (var request in WriteRequest.Of(schedule.Buffers))
        {
            Current = request.First;
            try
            {
                await request.SendAsync(dialect, transaction, cancellationToken);
            }
            catch (DbException error) when (WriteFailures.RejectsStatement(error))
            {
                throw new MissingTargetException(WriteFailures.Describe(error)) { IsKeyMismatch = WriteFailures.LacksUpsertKey(error) };
            }
        }
        Current = null;
    }

    // Runs after the write, whose locks keep the tables from being altered until the commit.
    private async Task VerifyTablesAsync(DbTransaction transaction, List<Row> rows, CancellationToken cancellationToken)
    {
        var definitions = new Dictionary<TargetTable, TargetTable?>();
        foreach (var plan in rows.Select(row => row.Plan).Distinct())
        {
            if (plan.Write is not { } write)
                continue;
            if (!definitions.TryGetValue(write.Table, out var current))
                definitions[write.Table] = current = await dialect.RefreshAsync(transaction, plan.Table, write.Table, cancellationToken);
            if (ReferenceEquals(current, write.Table))
                continue;
            ClearCache();
            // A field may have gone to the overflow column although it now has its own.
            var mayHaveOverflowed = plan.Shape.HasOverflow && !config.Values.GetBoolean("auto.evolve") && current?.Columns.Count > write.Table.Columns.Count;
            if (current is null || mayHaveOverflowed || !write.IsValidFor(current))
                throw new TableChangedException(plan.Table);
        }
    }

    private async Task CommitAsync(DbConnection connection, DbTransaction transaction, CancellationToken cancellationToken)
    {
        // Only inserts need the transaction id, because other writes are idempotent.
        var number = config.Mode == WriteMode.Insert ? await dialect.TransactionAsync(connection, cancellationToken) : null;
        try
        {
            await transaction.CommitAsync(cancellationToken);
        }
        catch (Exception error)
            when (number is not null
                && (WriteFailures.IsRetriable(error) || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            )
        {
            throw new UncertainCommitException(number.Value, error);
        }
    }

    // Consecutive records usually share their plan, so most need no lookup.
    private Row? RowLike(List<Row> rows, SinkRecord record)
    {
        if (
            rows is not [.., { Record: var last, Plan: { Write: not null, IsPartial: false, Truncates: false } plan }]
            || IsTruncation(record)
            || last.Topic != record.Topic
            || Schemaless.Applies(record)
            || (last.Value is null) != (record.Value is null)
            || !ReferenceEquals(last.KeySchema, record.KeySchema)
            || !ReferenceEquals(last.ValueSchema, record.ValueSchema)
            || !plan.Shape.Covers(record)
        )
        {
            return null;
        }

        RecordCheck.Validate(record, config, connector);
        return plan.Read(record, _unchanged) is { } values ? new Row(record, plan, values) : null;
    }

    private async ValueTask<Row> RowOfAsync(DbConnection connection, SinkRecord record, IReadOnlyList<SinkRecord> batch, CancellationToken cancellationToken)
    {
        if (IsTruncation(record))
        {
            var write = await _structure.EnsureAsync(connection, Names.TableOf(record.Topic), WriteMode.Delete, RowShape.Empty, cancellationToken);
            return new Row(record, new RowPlan(Names.TableOf(record.Topic), RowShape.Empty, write, dialect, config, _warnings, evolution), []);
        }

        var typed = Schemaless.Applies(record) ? await WithSchemasAsync(connection, record, batch, cancellationToken) : record;
        var plan = await PlanOfAsync(connection, typed, cancellationToken);
        if (plan.Read(typed, _unchanged) is { } values)
            return new Row(record, plan, values);
        plan = PartialPlanOf(plan, typed);
        return new Row(record, plan, plan.Read(typed, _unchanged)!);
    }

    // Databases reject an upsert without a required column even if the row exists, so such a record can only update.
    private RowPlan PartialPlanOf(RowPlan full, SinkRecord record)
    {
        var (fields, write) = (full.Shape.Values, full.Write!);
        var omitted = Enumerable
            .Range(0, fields.Count)
            .Where(index => fields[index].Read(record) is { } value ? _unchanged.Matches(value) : UnchangedValue.IsUnavailable(record, fields[index].Name))
            .ToList();
        var key = string.Join(',', omitted);
        if (full.PartialPlans.TryGetValue(key, out var known))
            return known;
        var needsRow = omitted.Exists(index => write.Values[index] is { Target.IsRequired: true } or { Schema.IsOptional: false });
        var partial = full.Without(omitted, needsRow ? WriteMode.Update : write.Mode);
        if (full.PartialPlans.Count >= MaxCachedPlans)
            full.PartialPlans.Clear();
        return full.PartialPlans[key] = partial.Write is { Mode: WriteMode.Update, Values: [] } ? partial.WithoutWrite() : partial;
    }

    private async ValueTask<SinkRecord> WithSchemasAsync(
        DbConnection connection,
        SinkRecord record,
        IReadOnlyList<SinkRecord> batch,
        CancellationToken cancellationToken
    )
    {
        var id = Names.TableOf(record.Topic);
        var table = await _structure.DefinitionOfAsync(connection, id, cancellationToken);
        if (table is not null && Schemaless.WithSchemas(record, table) is { } typed)
            return typed;
        var described = Schemaless.DescribeNewColumns(record, table, batch);
        await PlanOfAsync(connection, described, cancellationToken);

        // A tombstone creates no table.
        table = await _structure.DefinitionOfAsync(connection, id, cancellationToken);
        return table is null ? described : Schemaless.WithSchemas(record, table) ?? throw new TableChangedException(id);
    }

    // Creates the table and the columns that are missing.
    private async ValueTask<RowPlan> PlanOfAsync(DbConnection connection, SinkRecord record, CancellationToken cancellationToken)
    {
        RecordCheck.Validate(record, config, connector);
        var key = (record.Topic, record.KeySchema, record.ValueSchema, record.Value is null);
        if (_plans.TryGetValue(key, out var plan) && plan.Shape.Covers(record))
            return plan;
        try
        {
            var table = Names.TableOf(record.Topic);
            var (shape, write) = await Mapper.MapAsync(connection, table, record, cancellationToken);
            plan = new RowPlan(table, shape, write, dialect, config, _warnings, evolution);
        }
        catch (ConnectException)
        {
            Schemaless.ClearCache();
            throw;
        }

        evolution.Observe(record, plan);
        if (_plans.Count >= MaxCachedPlans)
            _plans.Clear();
        // Do not cache a missing table, because it may be created later.
        return plan.Write is null ? plan : _plans[key] = plan;
    }

    private bool IsTruncation(SinkRecord record) => config.Deletes && Truncations.Matches(record);
}
