using System.Text.RegularExpressions;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>Asks SQLite which tables and columns a query reads, by preparing it on empty tables.</summary>
internal static class QueryPlan
{
    /// <summary>Returns the columns that the query needs of each table, at least one.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="names">The tables.</param>
    /// <param name="columnsOf">Returns a table's columns for the uses of its fields and JSON paths, which are null in the first call.</param>
    /// <param name="limits">The resources for preparing the query.</param>
    /// <exception cref="QueryException">The query is invalid, or needs another table or column.</exception>
    public static Dictionary<string, List<Column>> FindColumns(
        string sql,
        IReadOnlyCollection<string> names,
        Func<string, Dictionary<(string Field, string Path), Use>?, List<Column>> columnsOf,
        QueryLimits limits
    )
    {
        var uses = Explain(sql, names.ToDictionary(name => name, name => columnsOf(name, null)), limits).Uses;
        var tables = names.ToDictionary(
            name => name,
            name => columnsOf(name, uses.Where(use => use.Key.Table == name).ToDictionary(use => (use.Key.Field, use.Key.Path), use => use.Value))
        );
        using var database = CreateEmpty(tables, limits);
        database.PrepareQuery(sql);
        var (isNatural, hasUsing) = (Mentions(sql, "natural"), Mentions(sql, "using"));
        return tables.ToDictionary(
            table => table.Key,
            table => table.Value.FindAll(column => IsRead(table.Key, column)) is { Count: > 0 } read ? read : [Column.Metadata(ColumnSource.Offset)]
        );

        bool IsRead(string table, Column column) =>
            database.Reads.Contains((table, column.Name)) || (isNatural && column.Source == ColumnSource.Field) || (hasUsing && Mentions(sql, column.Name));
    }

    /// <exception cref="QueryException">The query is invalid, or needs another table or column.</exception>
    public static QueryProgram Explain(string sql, IReadOnlyDictionary<string, List<Column>> tables, QueryLimits limits)
    {
        using var database = CreateEmpty(tables, limits);
        try
        {
            database.PrepareQuery(sql);
        }
        catch (QueryException error)
            when (error.Message.Contains("syntax error", StringComparison.Ordinal) || error.Message.Contains("unrecognized token", StringComparison.Ordinal))
        {
            throw new QueryException($"{error.Message}. Put a name in double quotes if it is a keyword, starts with a digit, or has a dot, hyphen or space.");
        }
        return new(database, sql, tables);
    }

    /// <summary>Adds a column that SQLite has missed to a table whose fields are unknown. Returns false if that cannot help.</summary>
    public static bool TryAssume(List<Column> columns, string missing)
    {
        string[] names = [missing, missing[(missing.IndexOf('.') + 1)..]];
        var added = names.Distinct().Where(name => !columns.Exists(column => column.HasName(name))).ToList();
        columns.AddRange(added.Select(name => new Column(name, ColumnType.Text)));
        return added.Count > 0;
    }

    /// <summary>Whether a word occurs in the query, even if only in a string or a comment.</summary>
    public static bool Mentions(string sql, string word) => Regex.IsMatch(sql, $@"(?<!\w){Regex.Escape(word)}(?!\w)", RegexOptions.IgnoreCase);

    public static string CreateTable(string name, IEnumerable<Column> columns) =>
        $"CREATE TABLE {Database.Quote(name)} ({string.Join(", ", columns.Select(column => column.Definition))})";

    public static Database CreateEmpty(IReadOnlyDictionary<string, List<Column>> tables, QueryLimits limits)
    {
        var database = new Database(limits, CancellationToken.None);
        try
        {
            foreach (var (name, columns) in tables)
                database.Execute(CreateTable(name, columns));
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }
}
