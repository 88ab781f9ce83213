using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>Indexes filled tables for the lookups of a query. SQLite builds such an index with a sort, and each lookup then reads about one page.</summary>
internal static class TableIndexes
{
    // SQLite would rather scan a large table once for each row of a tiny one than index the tiny one.
    private const long MinRows = 1000;

    // The list of an IN has a cache of 2 MB, which no setting changes.
    private const int CachedListValues = 50_000;

    /// <summary>Creates the indexes. Their time counts against the limit of the query's next run.</summary>
    /// <exception cref="QueryException">A limit is exceeded.</exception>
    public static void Create(Database database, string sql, IReadOnlyDictionary<string, List<Column>> tables, Func<string, long> countOf)
    {
        database.Execute("ANALYZE sqlite_schema");
        foreach (var table in tables.Keys)
            AddStatistics(table, null, "");
        var lookups = new QueryLookups(database, sql, tables).All;
        foreach (var (number, (table, keys, isList)) in lookups.DistinctBy(lookup => (lookup.Table, string.Join(',', lookup.Keys))).Index())
        {
            var values = $"SELECT DISTINCT {string.Join(", ", keys)} FROM {Database.Quote(table)} LIMIT 1 OFFSET {CachedListValues}";
            if (isList && (countOf(table) <= CachedListValues || database.ReadAll(values).Count == 0))
                continue;
            var (index, columns) = ($"barnabas index {number}", keys.Union(tables[table].Select(column => Database.Quote(column.Name))));
            database.ReadAll($"CREATE INDEX {Database.Quote(index)} ON {Database.Quote(table)} ({string.Join(", ", columns)})");
            // SQLite scans the narrowest form of a table, and so fills the list in order.
            if (isList)
                AddStatistics(table, index, " sz=2");
        }

        void AddStatistics(string table, string? index, string hint) =>
            database.Execute(
                $"INSERT INTO sqlite_stat1 VALUES ('{table}', {(index is null ? "NULL" : $"'{index}'")}, '{Math.Max(countOf(table), MinRows)}{hint}');"
                    + "ANALYZE sqlite_schema"
            );
    }
}
