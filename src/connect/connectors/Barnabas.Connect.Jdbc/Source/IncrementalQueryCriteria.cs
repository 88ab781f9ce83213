using System.Collections.Frozen;
using System.Data.Common;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source.Horizons;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>
/// The criteria for the new rows of one table or of the query: the condition for <c>mode</c>, and the offset of each row. With <c>mode=timestamp</c>, the
/// primary key orders rows with the same timestamp if it can be stored as text.
/// </summary>
internal sealed partial class IncrementalQueryCriteria
{
    private static readonly FrozenSet<string> KeyTypes = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "int2",
        "int4",
        "int8",
        "text",
        "varchar",
        "bpchar",
        "uuid",
        "smallint",
        "mediumint",
        "int",
        "integer",
        "bigint"
    );

    private static readonly FrozenSet<string> TextTypes = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "char",
        "character",
        "bpchar",
        "nchar",
        "varchar",
        "nvarchar",
        "text",
        "tinytext",
        "mediumtext",
        "longtext",
        "citext",
        "clob",
        "enum",
        "set",
        "json"
    );

    private readonly SourceMode _mode;
    private readonly IDatabaseDialect _dialect;
    private readonly string _name;
    private readonly string _query;
    private readonly string? _incrementing;
    private readonly IReadOnlyList<string> _times = [];
    private readonly long _ticksPerUnit = 1;
    private readonly IReadOnlyList<string>? _keys;
    private readonly IReadOnlyList<string> _keyTypes = [];
    private readonly Dictionary<string, string> _qualified = [];

    /// <param name="config">Names the columns.</param>
    /// <param name="dialect">The database dialect.</param>
    /// <param name="table">The table; null for the query.</param>
    /// <param name="name">Its name, for messages.</param>
    /// <param name="columns">The columns of the table or query.</param>
    /// <exception cref="ConnectException">A column is missing or has an unsuitable type.</exception>
    public IncrementalQueryCriteria(JdbcSourceConfig config, IDatabaseDialect dialect, TableId? table, string name, IReadOnlyList<ColumnDefinition> columns)
    {
        _mode = config.QueryMode;
        _dialect = dialect;
        (_name, _query) = (name, config.Query);
        if (_mode is SourceMode.Incrementing or SourceMode.TimestampIncrementing)
        {
            var incrementing = config.IncrementingColumnOf(table) is { Length: > 0 } named
                ? Find(columns, named, "incrementing")
                : columns.FirstOrDefault(column => column.IsAutoIncrement)
                    ?? throw new ConnectException($"incrementing.column.name is empty, and {name} has no auto-increment column: specify the column.");
            _incrementing = incrementing.Name;
            HasUniqueIds = incrementing.IsPrimaryKey && columns.Count(column => column.IsPrimaryKey) == 1;
            AutoIncrementColumn = _mode == SourceMode.Incrementing && incrementing.IsAutoIncrement ? _incrementing : null;
            IsNullable = incrementing.IsNullable;
            if (TextTypes.Contains(incrementing.TypeName.Split('(', ' ')[0]))
            {
                throw new ConnectException(
                    $"The incrementing column {_incrementing} of {name} has the type {incrementing.TypeName}, which does not sort "
                        + "numerically. Use an integer column, or cast it to an integer in a view or subquery."
                );
            }
        }

        if (_mode is not (SourceMode.Timestamp or SourceMode.TimestampIncrementing))
            return;
        var times = config.TimestampColumnsOf(table).Select(column => Find(columns, column, "timestamp")).ToList();
        if (times.Count == 0)
            throw new ConnectException($"Neither timestamp.columns.mapping nor timestamp.column.name names a column of {name}.");
        if (Dialect is ITypedOperands typed && times.Find(column => !typed.IsTimeType(column.TypeName)) is { } invalid)
        {
            throw new ConnectException(
                $"The timestamp column {invalid.Name} of {name} has the type {invalid.TypeName}. "
                    + "Use a TIMESTAMP, DATETIME or DATE column, or cast it in a view or subquery."
            );
        }

        _times = [.. times.Select(column => column.Name)];
        TimeType = times.TrueForAll(column => column.TypeName == times[0].TypeName) ? times[0].TypeName : "";
        _ticksPerUnit = times.Max(column => TimestampColumn.TicksPerUnitOf(column.SqlType) ?? 1);
        IsNullable = times.TrueForAll(column => column.IsNullable);
        var identity = columns.Where(column => column.IsPrimaryKey || column.Name == _incrementing).ToList();
        if (identity.Count == 0)
            identity.AddRange(columns.Where(column => column.TypeName.Contains("int", StringComparison.OrdinalIgnoreCase)).Take(1));
        IdentityColumns = [.. identity.Select(column => dialect.Quote(column.Name))];
        if (_mode != SourceMode.Timestamp)
            return;
        var keys = columns.Where(column => column.IsPrimaryKey).ToList();
        if (keys.Count > 0 && times.Count == 1)
            keys.RemoveAll(column => column.Name == _times[0]);
        else if (keys.Count == 0)
            return;
        if (!keys.TrueForAll(column => column.IsReadable && KeyTypes.Contains(column.TypeName.Split('(')[0])))
            return;
        _keys = [.. keys.Select(column => column.Name)];
        _keyTypes = [.. keys.Select(column => column.TypeName)];
    }

    public ISourceDialect Dialect => _dialect.Source;

    /// <summary>Whether the criteria use a timestamp, which requires the database's current time.</summary>
    public bool HasTime => _times.Count > 0;

    /// <summary>The type of the timestamp columns; empty if they differ.</summary>
    public string TimeType { get; } = "";

    /// <summary>The time, or else the incrementing column, as an expression of the result's columns.</summary>
    public string LeadingColumn => HasTime ? Coalesce(_times.Select(_dialect.Quote)) : _dialect.Quote(_incrementing!);

    /// <summary>Whether <see cref="LeadingColumn"/> can be NULL.</summary>
    public bool IsNullable { get; }

    /// <summary>The name of the incrementing column; null if the mode has none.</summary>
    public string? IncrementingColumn => _incrementing;

    /// <summary>Whether the incrementing column is the primary key.</summary>
    public bool HasUniqueIds { get; }

    /// <summary>The column of <c>mode=incrementing</c> if the database generates its values; otherwise null.</summary>
    public string? AutoIncrementColumn { get; }

    /// <summary>The quoted columns that tell rows with the same time apart: the key, or else the first integer column.</summary>
    public IReadOnlyList<string> IdentityColumns { get; } = [];

    /// <summary>A hash of all that determines the rows' offsets.</summary>
    public long Format => OffsetHash.Add(0, string.Join('\0', [_query, TimeType, .. OffsetColumns]));

    private IEnumerable<string> OffsetColumns => _times.Append(_incrementing).Concat(_keys ?? []).OfType<string>().Distinct();

    private string Time => Coalesce(_times.Select(Reference));

    private string KeyColumns => string.Join(", ", (_keys ?? []).Select(_dialect.Quote));

    /// <summary>Checks that the incrementing and timestamp columns are NOT NULL (<c>validate.non.null</c>).</summary>
    /// <exception cref="ConnectException">The columns are nullable.</exception>
    public void RequireValues(IReadOnlyList<ColumnDefinition> columns)
    {
        if (_incrementing is not null && columns.First(column => column.Name == _incrementing).IsNullable)
            throw new ConnectException(
                $"Cannot make incremental queries using incrementing column {_incrementing} on {_name} because this column is nullable."
            );
        if (HasTime && IsNullable)
            throw new ConnectException(
                $"Cannot make incremental queries using timestamp columns {string.Join(',', _times)} on {_name} because all of these columns are nullable."
            );
    }

    /// <summary>Describes how the timestamp column's type delays rows; null if it does not.</summary>
    public string? DescribeTimeColumn() =>
        TimeType.Equals("date", StringComparison.OrdinalIgnoreCase) ? $"reads the rows of a day only after its end, because {_times[0]} is a DATE" : null;

    /// <summary>Checks the format of a timestamp column that holds text.</summary>
    /// <exception cref="ConnectException">Later rows could sort before the position.</exception>
    public void RequireSortable(TablePosition last)
    {
        if (HasTime && Dialect is SqliteSource or PostgreSqlSource && last.Time is { } time && !SortableTime().IsMatch(time))
        {
            throw new ConnectException(
                $"Polling {_name} would miss rows, because {_times[0]} has the value {time}, which does not sort by time. Store it as "
                    + "yyyy-MM-dd HH:mm:ss, or convert it in a view or query. Then reset the connector's offsets."
            );
        }
    }

    /// <summary>Builds the WHERE and ORDER BY clauses that select the rows after a position.</summary>
    public string Condition(DbCommand command, TablePosition last, ReadBound bound) => $"{Where(command, last, bound)} {OrderBy(Reference)}";

    /// <summary>Builds the WHERE and ORDER BY clauses that select the rows after one position and up to another.</summary>
    public string Condition(DbCommand command, TablePosition after, TablePosition last) => $"{Between(command, after, last)} {OrderBy(Reference)}";

    /// <summary>Builds the statement that selects only the offset columns of those rows.</summary>
    public string SelectOffsets(DbCommand command, Subquery query, TablePosition after, TablePosition last) =>
        $"{query.Assignments}SELECT {string.Join(", ", OffsetColumns.Select(_dialect.Quote))} {query.From(Between(command, after, last))} "
        + OrderBy(_dialect.Quote);

    /// <summary>Builds the WHERE clause that selects the rows after a position.</summary>
    /// <param name="command">Receives the parameters.</param>
    /// <param name="last">The last row that was read.</param>
    /// <param name="bound">The upper bound.</param>
    public string Where(DbCommand command, TablePosition last, ReadBound bound)
    {
        if (!HasTime)
            return $"WHERE {After(command, last)}{Below(Reference(_incrementing!), "bigint")}";

        // A column rounds its values, so rows with the current value can still be written.
        var condition = $"WHERE {Time} < {AddOperand(command, Dialect.EndOf(Truncate(bound.End), TimeType), TimeType)}{Below(Time, TimeType)}";
        return last.Time is null ? condition : $"{condition} AND {After(command, last)}";

        string Below(string column, string type) =>
            bound.Value is null ? "" : $" AND {column} {(bound.IsInclusive ? "<=" : "<")} {AddOperand(command, bound.Value, type)}";
    }

    /// <summary>Returns the time to store in the initial offset if <c>timestamp.initial=-1</c> (start at the current time).</summary>
    public string StartOf(DateTime now) =>
        Dialect is ITypedOperands typed ? typed.StartOf(now, TimeType)
        : TimeType.Equals("date", StringComparison.OrdinalIgnoreCase) ? Dialect.TimeOf(now.AddDays(-1))
        : Dialect.TimeOf(_ticksPerUnit > 1 ? Truncate(now).AddMicroseconds(-1) : now);

    /// <summary>Returns the offset of a row.</summary>
    public RowOffset OffsetOf(TablePosition start, Struct row, string? time) =>
        new(this, start, _incrementing is null ? null : NumberOf(row), time, _keys is { Count: > 0 } ? row : null);

    /// <summary>Returns the positions of the timestamp columns in a result.</summary>
    public int[] TimeOrdinalsOf(DbDataReader reader) => [.. _times.Select(reader.GetOrdinal)];

    /// <summary>Returns the time of the reader's current row.</summary>
    public string? TimeOf(DbDataReader reader, int[] ordinals)
    {
        foreach (var ordinal in ordinals)
            if (Dialect.TimeOf(reader, ordinal) is { } time)
                return time;
        return null;
    }

    /// <summary>The values of the key's columns, as JSON.</summary>
    public string KeyOf(Struct row) => JsonSerializer.Serialize([.. _keys!.Select(name => ValueText.Of(row.Get(name)!))], KeyJson.Default.ListString);

    /// <summary>Adds the values of the key's columns to a hash, if the offset has a key.</summary>
    public long AddKeyHash(long hash, Struct? row)
    {
        for (var i = 0; row is not null && i < _keys!.Count; i++)
        {
            hash = row.Get(_keys[i]) switch
            {
                long number => OffsetHash.Add(hash, number),
                int number => OffsetHash.Add(hash, number),
                var other => OffsetHash.Add(hash, other is null ? null : ValueText.Of(other)),
            };
        }

        return hash;
    }

    private static List<string> ValuesOf(string key) => JsonSerializer.Deserialize(key, KeyJson.Default.ListString)!;

    [GeneratedRegex(@"^(?:\d{4}-\d\d-\d\d|-?[\d.]+$|-infinity$)")]
    private static partial Regex SortableTime();

    private static string Coalesce(IEnumerable<string> columns) => columns.ToList() is [var only] ? only : $"COALESCE({string.Join(',', columns)})";

    private string OrderBy(Func<string, string> reference)
    {
        string[] order = [HasTime ? Coalesce(_times.Select(reference)) : "", _incrementing is null ? "" : reference(_incrementing), KeyColumns];
        return $"ORDER BY {string.Join(", ", order.Where(part => part.Length > 0))} ASC";
    }

    // The comparison of the leading column lets the database use its index.
    private string Between(DbCommand command, TablePosition after, TablePosition last) =>
        HasTime
            ? $"WHERE {After(command, after)} AND {Time} <= {AddOperand(command, last.Time!, TimeType)} AND NOT ({After(command, last)})"
            : $"WHERE {After(command, after)} AND {Reference(_incrementing!)} <= {_dialect.AddParameter(command, last.Incrementing!.Value)}";

    private string After(DbCommand command, TablePosition last)
    {
        var number = _incrementing is null ? "" : Reference(_incrementing);
        if (!HasTime)
            return $"{number} {(last.Incrementing is { } known ? "> " + _dialect.AddParameter(command, known) : "IS NOT NULL")}";
        var (time, keys) = (Time, KeyColumns);
        if (last.Time is null)
            return $"{time} IS NOT NULL";
        var begin = AddOperand(command, last.Time, TimeType);
        return (last, keys) switch
        {
            ({ Incrementing: { } behind }, _) when _incrementing is not null =>
                $"{time} >= {begin} AND ({time} > {begin} OR {number} > {_dialect.AddParameter(command, behind)})",
            ({ Key: { } behind }, { Length: > 0 }) when ValuesOf(behind) is var values && values.Count == _keyTypes.Count =>
                $"{time} >= {begin} AND ({time} > {begin} OR ({keys}) > ({AddKey(command, values)}))",

            // Rows with the offset's timestamp may be unread: the primary key has changed, or the offset has no number yet.
            _ when last.Key is not null || _incrementing is not null => $"{time} >= {begin}",
            _ => $"{time} > {begin}",
        };
    }

    private DateTime Truncate(DateTime time) => time.AddTicks(-(time.Ticks % _ticksPerUnit));

    private string Reference(string column) => _qualified.TryGetValue(column, out var qualified) ? qualified : _dialect.Quote(column);

    private string AddOperand(DbCommand command, string value, string typeName) =>
        Dialect is ITypedOperands typed ? typed.AddOperand(command, value, typeName) : Dialect.AddText(command, value);

    private string AddKey(DbCommand command, List<string> key) => string.Join(", ", key.Select((value, at) => AddOperand(command, value, _keyTypes[at])));

    // Prefer an exact match. Databases fold the case of unquoted identifiers.
    private ColumnDefinition Find(IReadOnlyList<ColumnDefinition> columns, string name, string purpose)
    {
        if (columns.FirstOrDefault(column => column.Name == name) is { } exact)
            return exact;
        var unquoted = name.Replace("`", "", StringComparison.Ordinal);
        foreach (var column in columns)
        {
            // In a join, the condition needs the table's alias, which the result's column name does not have.
            if (column.Origin is not var (alias, source) || !unquoted.Equals($"{alias}.{source}", StringComparison.OrdinalIgnoreCase))
                continue;
            _qualified[column.Name] = $"{_dialect.Quote(alias)}.{_dialect.Quote(source)}";
            return column;
        }

        var alike = columns.Where(column => column.Name.Equals(unquoted, StringComparison.OrdinalIgnoreCase)).ToList();
        return alike.Count switch
        {
            1 => alike[0],
            0 => throw new ConnectException(
                $"{_name} has no column {name} ({purpose}.column.name); its columns are {string.Join(", ", columns.Select(column => column.Name))}."
            ),
            _ => throw new ConnectException(
                $"{purpose}.column.name={name} could match {string.Join(" or ", alike.Select(column => column.Name))} of {_name}: use the exact case."
            ),
        };
    }

    private long NumberOf(Struct row) =>
        row.Get(_incrementing!) switch
        {
            long number => number,
            int number => number,
            short number => number,
            sbyte number => number,
            BigDecimal number when number.Scale <= 0 && number.WithScale(0).Unscaled is var whole && whole >= long.MinValue && whole <= long.MaxValue =>
                (long)whole,
            string text when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) => number,
            null => throw new ConnectException($"A row of {_name} has no value in its incrementing column {_incrementing}."),
            var other => throw new ConnectException(
                $"A row of {_name} has {ValueText.Of(other)} in its incrementing column {_incrementing}, which is not a 64-bit integer."
            ),
        };

    [JsonSerializable(typeof(List<string>))]
    private sealed partial class KeyJson : JsonSerializerContext;
}
