using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Database-specific behavior of the source: querying and reading values, and formatting times for comparison. Times are strings, which preserve values that a
/// <see cref="DateTime"/> cannot represent.
/// </summary>
public interface ISourceDialect
{
    /// <summary>Whether the connection of the last query must be closed after its result, to release resources on the server.</summary>
    internal bool NeedsNewConnection => false;

    /// <summary>Returns the names and database types of a query's columns without running it.</summary>
    /// <exception cref="DbException">The database rejects the query.</exception>
    Task<IReadOnlyList<ResultColumn>> DescribeAsync(DbConnection connection, string query, CancellationToken cancellationToken);

    /// <summary>Runs a query so that <see cref="ReaderFor"/> can read all of its columns.</summary>
    /// <exception cref="DbException">The database rejects the query.</exception>
    Task<DbDataReader> ExecuteAsync(DbCommand command, CancellationToken cancellationToken);

    /// <summary>Creates the schema and column readers for a result of <see cref="ExecuteAsync"/>.</summary>
    RowReader ReaderFor(DbDataReader reader, string schemaName, ValueMapping mapping, IReadOnlySet<string> required);

    /// <summary>Adds a text parameter that takes the type of the value it is compared with, and returns its placeholder.</summary>
    string AddText(DbCommand command, string value);

    /// <summary>The current time of the database.</summary>
    Task<DateTime> NowAsync(DbConnection connection, CancellationToken cancellationToken);

    /// <summary>Returns the database's current time minus a delay, as the argument for <see cref="EndOf"/>.</summary>
    internal async Task<DateTime> DelayedNowAsync(DbConnection connection, TimeSpan delay, CancellationToken cancellationToken) =>
        await NowAsync(connection, cancellationToken) - delay;

    /// <summary>Returns a warning if the expressions in a query or view can have other results than in the user's own session; otherwise null.</summary>
    internal Task<string?> CheckExpressionsAsync(DbConnection connection, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Returns the time in a column of the current row, or null for SQL NULL.</summary>
    string? TimeOf(DbDataReader reader, int column);

    /// <summary>Formats an instant as a column value.</summary>
    string TimeOf(DateTime instant);

    /// <summary>
    /// Returns the lowest value that a time column of the given type can have in rows written after <paramref name="now"/>, even if clocks are set back.
    /// </summary>
    string EndOf(DateTime now, string typeName);

    /// <summary>Parses a column's time. Returns null if a <see cref="DateTime"/> cannot represent it, as with infinity.</summary>
    DateTime? InstantOf(string time);

    /// <summary>Whether an error is permanent: a syntax error, a missing table or column, or a missing permission.</summary>
    bool IsRefusal(DbException error);
}

/// <summary>The configurable mappings from column types to Connect types.</summary>
/// <param name="Numbers">The mapping of fixed-precision numbers.</param>
/// <param name="Timestamps">The mapping of timestamps.</param>
public sealed record ValueMapping(NumericMapping Numbers, TimestampGranularity Timestamps)
{
    /// <summary>The SQL types of the columns in which milliseconds could merge distinct keys, by name.</summary>
    internal IReadOnlyDictionary<string, string>? KeyColumns { get; init; }

    /// <summary>Whether a time in a column must keep its microseconds.</summary>
    /// <param name="column">The column's name.</param>
    /// <param name="defaultTicks">The resolution of a type that declares no precision.</param>
    internal bool NeedsMicroseconds(string column, long defaultTicks) =>
        KeyColumns?.GetValueOrDefault(column) is { } type && (TimestampColumn.TicksPerUnitOf(type) ?? defaultTicks) < TimeSpan.TicksPerMillisecond;
}

/// <summary>A column of a result.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TypeName">The database's type name.</param>
public sealed record ResultColumn(string Name, string TypeName)
{
    /// <summary>The table alias and the column that the query selects it from; null if unknown.</summary>
    internal (string Table, string Column)? Origin { get; init; }
}
