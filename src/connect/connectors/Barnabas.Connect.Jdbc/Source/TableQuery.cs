using System.Data.Common;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source.Horizons;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>
/// Reads the new rows of one table or of the query. Rows that share an offset, as in a join, form a group. A query resumes after a whole group, so a group
/// is buffered until it is complete, and only its last row advances the offset. Not thread-safe.
/// </summary>
internal sealed class TableQuery(
    JdbcSourceConfig config,
    IDatabaseDialect dialect,
    TableId? table,
    TablePosition start,
    SourceTaskContext context,
    SourceWarnings warnings,
    int tableCount
)
{
    // Limits the memory of a group. A larger group is returned in parts, which are repeated if the result is closed before the last one.
    private const int MaxBufferedRows = 10_000;

    private readonly Dictionary<string, object?> _partition = PartitionOf(table);
    private readonly string _topic = config.Values.GetString("topic.prefix") + table?.Name;
    private readonly RowLimit _limit = new(config);
    private readonly List<Struct> _group = [];
    private readonly HashSet<string> _specialDateColumns = [];
    private readonly Dictionary<Struct, string> _defects = new(ReferenceEqualityComparer.Instance);
    private readonly NullOffsetCheck _nulls = new(context.Time);
    private readonly IdReuseCheck? _reuse = table is null ? null : new(dialect, table, context.ConnectorName);
    private IReadOnlyList<ColumnDefinition> _columns = [];
    private IReadOnlyList<string>? _resultTypes;
    private int[] _timeOrdinals = [];
    private TablePosition _position = start;
    private IReadOnlyDictionary<string, object?>? _startOffset;
    private RowOffset? _last;
    private RowOffset? _groupOffset;
    private long _rowCount;
    private long _groupRows;
    private RecentRows? _recent;
    private LateRows? _late;
    private IncrementalQueryCriteria? _new;
    private DbCommand? _command;
    private DbTransaction? _transaction;
    private DbDataReader? _reader;
    private RowReader? _rows;
    private Subquery? _subquery;
    private string? _defect;
    private bool _isAltered = true;
    private bool _areColumnsFresh;

    /// <summary>The clock timestamp at which the next poll is due.</summary>
    public long Due { get; set; }

    /// <summary>Whether the last query failed for a reason that concerns only this table.</summary>
    public bool IsPaused { get; set; }

    public bool IsMissing { get; private set; }

    public bool HasSucceeded { get; set; }

    public IReadOnlyDictionary<string, object?> Partition => _partition;

    public bool IsOpen => _reader is not null;

    /// <summary>Whether <c>timestamp.initial=-1</c> applies, because the table's offset has no timestamp.</summary>
    public bool StartsNow =>
        config is { QueryMode: SourceMode.Timestamp or SourceMode.TimestampIncrementing, InitialTime: JdbcSourceConfig.Now } && _position.Time is null;

    /// <summary>The name of the table or query, for messages.</summary>
    public string Name => table?.ToString() ?? "the query";

    /// <summary>The wait for open transactions.</summary>
    public HorizonWait Wait => Horizon.Wait;

    private TableHorizon Horizon => field ??= new(config, dialect, _position.Early, context.Time, Warn);

    public static Dictionary<string, object?> PartitionOf(TableId? table) =>
        table is null ? new() { ["query"] = "query" } : new() { ["protocol"] = "1", ["table"] = table.ToString() };

    /// <summary>Moves the position to the current time and returns it as an offset-only record; null if the table does not exist.</summary>
    public async Task<SourceRecord?> StartNowAsync(DbConnection connection, DateTime now, CancellationToken cancellationToken)
    {
        if (!await PrepareAsync(connection, cancellationToken))
            return null;
        _position = await Horizon.StartAtAsync(connection, _new!, _subquery, _position, now, cancellationToken);
        return new SourceRecord
        {
            Topic = _topic,
            SourcePartition = _partition,
            SourceOffset = _position.ToMap(dialect.Source),
            IsOffsetOnly = true,
        };
    }

    /// <summary>Queries the new rows, if any can be read. Sets <see cref="IsMissing"/> if the table does not exist.</summary>
    public async Task OpenAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        _areColumnsFresh = _isAltered;
        if (_isAltered && !await PrepareAsync(connection, cancellationToken))
            return;
        _position = _last?.Position ?? _position;
        _last = null;
        (_late, var bound) = config.QueryMode == SourceMode.Bulk ? default : await FindRowsAsync(connection, cancellationToken);
        if (bound is null && _late is null && config.QueryMode != SourceMode.Bulk)
            return;
        _command = connection.CreateCommand();
        var (condition, suffix) =
            _late is not null ? (_new!.Condition(_command, _late.After, _position), "")
            : bound is not null ? (_new!.Condition(_command, _position, bound), _limit.Suffix)
            : ("", _limit.Suffix);
        // Use separate lines, so that a trailing comment in the query cannot swallow the clauses.
        _command.CommandText = string.Join('\n', new[] { Select(), condition, suffix }.Where(part => part.Length > 0));
        _transaction = config.Isolation is { } level ? await connection.BeginTransactionAsync(level, cancellationToken) : null;
        _command.Transaction = _transaction;
        _reader = await dialect.Source.ExecuteAsync(_command, cancellationToken);
        _rows = dialect.Source.ReaderFor(
            _reader,
            table?.Name ?? "query",
            config.MappingOf(_columns),
            _columns.Where(column => !column.IsNullable).Select(column => column.Name).ToHashSet()
        );
        if (!(config.Values.IsGiven("special.dates.as.text") ? config.Values.GetBoolean("special.dates.as.text") : !context.RegistersSchemas))
            _rows.ReplacesSpecialDate = OnSpecialDate;
        _isAltered =
            table is not null
            && !_rows.Schema.Fields.Select(field => field.Name).SequenceEqual(_columns.Where(column => column.IsReadable).Select(column => column.Name));
        var types = Enumerable.Range(0, _reader.FieldCount).Select(_reader.GetDataTypeName).ToList();
        _isAltered |= _resultTypes?.SequenceEqual(types) == false;
        _resultTypes = types;
        // The nullability of a new column must not depend on when the definition was cached.
        if (_isAltered && !_areColumnsFresh)
        {
            await Detach(cancels: false)();
            await OpenAsync(connection, cancellationToken);
            return;
        }
        _timeOrdinals = _new!.TimeOrdinalsOf(_reader);
        (_startOffset, _groupOffset, _groupRows, _rowCount) = (_position.ToMap(dialect.Source), null, 0, 0);
    }

    /// <summary>Adds groups until the records reach a count or a size. Returns false if no rows remain, and closes the result.</summary>
    public async Task<bool> ReadAsync(List<SourceRecord> records, int count, long bytes, CancellationToken cancellationToken)
    {
        if (_reader is null)
            return false;
        var maxBuffered = config.RequiresExactlyOnce ? int.MaxValue : Math.Max(count, MaxBufferedRows);
        while (records.Count < count && (bytes > 0 || records.Count == 0))
        {
            if (!await _reader.ReadAsync(cancellationToken))
            {
                if (_late is not null)
                {
                    AddGroup(records, isComplete: true);
                }
                else if (!_limit.EndResult(_rowCount, hasCompleteGroup: _last is not null))
                {
                    AddGroup(records, isComplete: true);
                    Horizon.Finish();
                }
                _isAltered |= _rows!.IsOutdated;
                await CloseAsync();

                // The new rows follow the late ones.
                return _late is not null;
            }

            _defect = null;
            var row = _rows!.Read(_reader);
            var offset = config.QueryMode == SourceMode.Bulk ? null : _new!.OffsetOf(_position, row, _new.TimeOf(_reader, _timeOrdinals));
            if (_late?.Counts!.ContainsKey(offset!.Hash) == false)
                continue;
            bytes -= SizeOf(row);
            if (_defect is { } defect)
                _defects[row] = defect;
            var startsGroup = offset?.IsSharedWith(_groupOffset) != true;
            if (!startsGroup && _group.Count == maxBuffered && _limit.IsActive && _late is null)
            {
                // If the limit cut this group off, the next query would repeat the parts that were already returned.
                _limit.Lift();
                await CloseAsync();
                return true;
            }

            if (startsGroup || _group.Count == maxBuffered)
                AddGroup(records, isComplete: startsGroup);
            _group.Add(row);
            (_groupOffset, _groupRows, _rowCount) = (offset, startsGroup ? 1 : _groupRows + 1, _rowCount + 1);
        }

        return true;
    }

    /// <summary>Schedules a reload of the columns before the next query. Returns false if they were just reloaded, so that a retry would not help.</summary>
    public bool InvalidateColumns()
    {
        _isAltered = true;
        return !_areColumnsFresh;
    }

    /// <summary>Closes the result, even if the connection is broken.</summary>
    public Task CloseAsync() => Detach(cancels: false)();

    /// <summary>Detaches the result and returns the function that releases it, which may run concurrently with the next query.</summary>
    /// <param name="cancels">Whether to cancel the query, because a driver would otherwise read the rest of the result.</param>
    public Func<Task> Detach(bool cancels)
    {
        var (reader, transaction, command) = (_reader, _transaction, _command);
        (_reader, _transaction, _command) = (null, null, null);
        _group.Clear();
        _defects.Clear();
        return async () =>
        {
            try
            {
                if (cancels)
                    command?.Cancel();
                if (reader is not null)
                    await reader.DisposeAsync();
                if (transaction is not null)
                    await transaction.DisposeAsync();
                if (command is not null)
                    await command.DisposeAsync();
            }
            catch (Exception error) when (Connections.IsDatabaseFailure(error) || error is OperationCanceledException)
            {
                JdbcLogMessages.ReadingEnded(context.Logger, Name, error.Message);
            }
        };
    }

    private static long SizeOf(Struct row)
    {
        var (bytes, fields) = (0L, row.Schema.Fields);
        for (var i = 0; i < fields.Count; i++)
        {
            var value = row.GetWithoutDefault(fields[i]);
            bytes += (value as string)?.Length ?? (value as byte[])?.Length ?? sizeof(long);
        }

        return bytes;
    }

    private void AddGroup(List<SourceRecord> records, bool isComplete)
    {
        for (var i = 0; i < _group.Count; i++)
        {
            if (isComplete && i == _group.Count - 1 && _groupOffset is not null)
                Advance(_groupOffset);
            records.Add(
                new SourceRecord
                {
                    Topic = _topic,
                    ValueSchema = _group[i].Schema,
                    Value = _group[i],
                    SourcePartition = _partition,
                    SourceOffset = _last ?? _startOffset,
                    IsUnresumable = !isComplete || config.QueryMode == SourceMode.Bulk,
                }
            );
            if (_defects.Count > 0 && _defects.Remove(_group[i], out var defect))
                records[^1] = records[^1] with { ValueSchema = Schema.String, Value = _group[i].ToString(), Defect = defect };
        }

        _group.Clear();
    }

    private void Advance(RowOffset offset)
    {
        if (_late is null)
        {
            _recent?.Add(offset, _groupRows);
            (_last, offset.Recent) = (offset, _recent?.Witness);
            return;
        }

        // A late row leaves the position, and changes only its witness.
        _recent!.AddLate(offset, _late);
        _position = _position with { Recent = _recent.Witness.TextFor(_position) };
        _startOffset = _position.ToMap(dialect.Source);
    }

    private async Task<(LateRows? Late, ReadBound? Bound)> FindRowsAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        _new!.RequireSortable(_position);
        if (_subquery is null)
            return (null, await FindBoundAsync(connection, cancellationToken));
        if (_recent?.Format != _new.Format)
            ResetRecent();
        var scan = new OffsetScan(connection, _new, _subquery, config.MappingOf(_columns));
        var late = await _recent!.CheckAsync(_position, after => scan.ReadAsync(after, _position, cancellationToken));
        if (late is { Counts: null, After: var after })
        {
            JdbcLogMessages.RowsAppeared(context.Logger, Name, after.Time ?? (object?)after.Incrementing ?? "the first row");
            (_position, late) = (after with { Early = _position.Early, Witness = _position.Witness, Recent = null }, null);
            ResetRecent();
        }

        var (position, bound) = (_position, await FindBoundAsync(connection, cancellationToken));
        if (position.IsAt(_position))
            return (late, bound);
        ResetRecent();
        return (null, bound);

        void ResetRecent() => _recent = new(_position, _new.Format, tableCount, context.Time);
    }

    private async Task<ReadBound?> FindBoundAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        var nulls = _new!.IsNullable && _subquery is not null ? await _nulls.CountAsync(connection, _new, _subquery, cancellationToken) : 0;
        Warn("nulls", nulls == 0 ? null : $"does not read {nulls} row(s) in which {_new.LeadingColumn} is NULL. Give them a value, or poll by another column");
        Warn("type", _new.DescribeTimeColumn());
        (_position, var bound) = await Horizon.FindAsync(connection, _new, _subquery, _position, cancellationToken);

        // After the horizon, so that the witness has the rows up to the bound.
        if (_reuse is not null && _new.AutoIncrementColumn is { } column)
        {
            (_position, var warning) = await _reuse.CheckAsync(connection, column, _columns, _position, cancellationToken);
            Warn("ids", warning);
        }

        return bound;
    }

    private async Task<bool> PrepareAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        if (table is not null)
        {
            _columns = await dialect.ColumnsAsync(connection, table, cancellationToken);
            IsMissing = _columns.Count == 0;
            if (IsMissing)
            {
                _new = null;
                return false;
            }

            var hidden = _columns.Where(column => !column.IsReadable).Select(column => column.Name).ToList();
            if (hidden.Count > 0)
                JdbcLogMessages.ColumnsNotReadable(context.Logger, string.Join(", ", hidden), Name);
        }
        else if (config.QueryMode != SourceMode.Bulk)
        {
            _columns =
            [
                .. (await dialect.Source.DescribeAsync(connection, config.Query, cancellationToken)).Select(column => new ColumnDefinition(
                    column.Name,
                    column.TypeName,
                    IsNullable: true,
                    IsPrimaryKey: false,
                    null,
                    null
                )
                {
                    Origin = column.Origin,
                }),
            ];
        }

        _new = new IncrementalQueryCriteria(config, dialect, table, Name, _columns);
        if (table is not null && config.Values.GetBoolean("validate.non.null"))
            _new.RequireValues(_columns);
        Horizon.Finish();
        (_subquery, _isAltered) = (Subquery.Of(Select()), false);
        if (_new.HasTime && _position.Time is null && _last is null && config.InitialTime is { } initial and not JdbcSourceConfig.Now)
            _position = _position with { Time = dialect.Source.TimeOf(DateTime.UnixEpoch.AddMilliseconds(initial)) };
        return true;
    }

    private bool OnSpecialDate(string column, object value)
    {
        if (config.Values.IsGiven("special.dates.as.text"))
        {
            if (_specialDateColumns.Add(column))
                JdbcLogMessages.SpecialDateReplaced(context.Logger, column, Name, value);
            return true;
        }

        _defect =
            $"The column {column} of {Name} has the value {value}, which its registered type cannot represent. "
            + "To read such values as null or as the first or last date, set special.dates.as.text=false.";
        return false;
    }

    private void Warn(string kind, string? problem) => warnings.Set(Name, kind, problem is null ? null : $"The source of {Name} {problem}.");

    private string Select()
    {
        // The condition would apply only to the last branch of a UNION.
        if (table is null && config.QueryMode != SourceMode.Bulk && SqlText.HasSetOperator(config.Query))
            return $"SELECT * FROM (\n{config.Query}\n) q";
        if (table is null)
            return config.Query;
        // If no column is readable, let the database report the error.
        var readable = _columns.Where(column => column.IsReadable).Select(column => dialect.Quote(column.Name)).ToList();
        return $"SELECT {(readable.Count == 0 || readable.Count == _columns.Count ? "*" : string.Join(", ", readable))} FROM {dialect.Quote(table)}";
    }
}
