using System.Text;
using Barnabas.Connect.Sql.Tables;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>A column of a query's result.</summary>
/// <param name="Name">The name, which is unique in the result.</param>
/// <param name="Type">The type of the table's column; null for an expression.</param>
public sealed record ResultColumn(string Name, ColumnType? Type)
{
    /// <summary>Whether a fraction can follow the expression's integers.</summary>
    internal bool MixesNumbers { get; init; }
}

/// <summary>Runs a user's query. Not thread-safe.</summary>
public sealed class QueryRows
{
    private readonly Database _database;
    private readonly sqlite3_stmt _query;

    internal QueryRows(Database database, string sql)
    {
        (_database, _query) = (database, database.PrepareQuery(sql));
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        Columns =
        [
            .. Enumerable
                .Range(0, sqlite3_column_count(_query))
                .Select(index => new ResultColumn(
                    Column.Reserve(sqlite3_column_name(_query, index).utf8_to_string(), names),
                    Column.FindType(sqlite3_column_decltype(_query, index).utf8_to_string()?.Split(' ')[0])
                )),
        ];
    }

    /// <summary>The columns of each row.</summary>
    public IReadOnlyList<ResultColumn> Columns { get; }

    /// <summary>Returns the next row, or null after the last one. A value is null, a long, a double, a bool, a string or a byte array.</summary>
    /// <exception cref="QueryException">The query has failed, or has exceeded a limit.</exception>
    public object?[]? Next()
    {
        if (!_database.Step(_query))
            return null;
        var row = new object?[Columns.Count];
        for (var index = 0; index < row.Length; index++)
        {
            row[index] = sqlite3_column_type(_query, index) switch
            {
                SQLITE_INTEGER when Columns[index].Type == ColumnType.Boolean && sqlite3_column_int64(_query, index) is 0 or 1 => sqlite3_column_int64(
                    _query,
                    index
                ) == 1,
                SQLITE_INTEGER => sqlite3_column_int64(_query, index),
                SQLITE_FLOAT => sqlite3_column_double(_query, index),
                SQLITE_TEXT => Encoding.UTF8.GetString(sqlite3_column_blob(_query, index)),
                SQLITE_BLOB => sqlite3_column_blob(_query, index).ToArray(),
                _ => null,
            };
        }
        return row;
    }

    internal void Restart() => _database.Restart(_query);

    /// <summary>Reads rows until the query ends or a limit is reached. Returns false if the query has ended.</summary>
    internal bool Fill(List<object?[]> rows, int maxRows, int maxBytes)
    {
        for (long bytes = 0; rows.Count < maxRows && bytes < maxBytes; )
        {
            if (Next() is not { } row)
                return false;
            rows.Add(row);
            bytes += row.Sum(value => (long)((value as string)?.Length ?? (value as byte[])?.Length ?? sizeof(long)));
        }
        return true;
    }

    /// <summary>Returns the columns with what SQLite reveals of their expressions. The type of a <c>CAST</c> shows only in a table that it creates.</summary>
    internal List<ResultColumn> FindExpressionTypes()
    {
        var sql = sqlite3_sql(_query).utf8_to_string();
        var results = new QueryProgram(_database, sql, new Dictionary<string, List<Column>>()).Results;
        _database.Execute($"CREATE VIEW \"barnabas query\" AS {sql}");
        _database.Execute("CREATE TABLE \"barnabas types\" AS SELECT * FROM \"barnabas query\" LIMIT 0");
        var typed = _database.Prepare("SELECT * FROM \"barnabas types\"");
        return
        [
            .. Columns.Select(
                (column, index) =>
                    column with
                    {
                        Type = column.Type
                            ?? Column.FindType(sqlite3_column_decltype(typed, index).utf8_to_string())
                            ?? (results.GetValueOrDefault(index) is { IsText: true } ? ColumnType.Text : null),
                        MixesNumbers = results.GetValueOrDefault(index) is { IsFraction: true },
                    }
            ),
        ];
    }
}
