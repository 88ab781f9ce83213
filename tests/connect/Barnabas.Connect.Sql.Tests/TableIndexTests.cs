using System.Text.RegularExpressions;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Tests;

public sealed class TableIndexTests
{
    private static readonly Dictionary<string, List<Column>> Tables = new()
    {
        ["a"] = Column.ParseList("n BIGINT, id TEXT, parent TEXT, j JSON"),
        ["b"] = Column.ParseList("v REAL, k BIGINT, id TEXT, j JSON"),
        ["dim"] = Column.ParseList("site TEXT, id TEXT"),
    };

    [Theory]
    [InlineData("SELECT sum(y.n) FROM a x JOIN a y ON y.id = x.parent", "y", "id=?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON k = n AND b.id = a.id AND v > 3", "b", "k=? AND id=?")]
    [InlineData("SELECT count(*) FROM a FULL JOIN b ON b.id = parent", "b", "id=?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON b.id = a.id AND k BETWEEN n - 5 AND n", "b", "id=? AND k>? AND k<?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON k > n AND k < n + 2", "b", "k>? AND k<?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON b.j ->> 'it''s' = a.j ->> 'it''s'", "b", "<expr>=?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON json_extract(b.j, '$.list[0]') = a.j -> 'list' ->> 0", "b", "<expr>=?")]
    [InlineData("SELECT sum(n) FROM b LEFT JOIN a ON json_extract(b.j, '$.list[0]') = a.j -> 'list' ->> 0", "a", "<expr>=?")]
    [InlineData("SELECT sum(v) FROM a LEFT JOIN b ON lower(b.id) = lower(parent)", "b", "<expr>=?")]
    [InlineData("SELECT count(*) FROM a WHERE EXISTS (SELECT 1 FROM b WHERE k = n + 1)", "b", "k=?")]
    [InlineData("SELECT count(*) FROM a WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.id = parent)", "b", "id=?")]
    [InlineData("SELECT sum(n) FROM a WHERE n = (SELECT max(k) FROM b WHERE b.id = a.id)", "b", "id=?")]
    [InlineData("SELECT sum((SELECT v FROM b WHERE v > 1 AND b.id = a.id AND k <= n ORDER BY k DESC LIMIT 1)) FROM a", "b", "id=? AND k<?")]
    [InlineData("SELECT id, (SELECT sum(v) FROM b WHERE b.id = a.id) FROM a GROUP BY id ORDER BY id", "b", "id=?")]
    public void A_lookup_uses_an_index_and_gives_the_same_rows(string sql, string searched, string keys)
    {
        using var database = Create(300);
        var expected = database.ReadAll(sql);

        Assert.Matches($@"SEARCH {searched} (EXISTS )?USING (COVERING )?INDEX barnabas index \d+ \({Regex.Escape(keys)}", Index(database, sql, 100_000));
        Assert.Equal(expected, database.ReadAll(sql));
    }

    [Theory]
    [InlineData("SELECT n FROM a WHERE n = (SELECT max(k) FROM b WHERE id = 'd1')")]
    [InlineData("SELECT id, count(DISTINCT n) FROM a WHERE parent = 'd1' GROUP BY id")]
    [InlineData("SELECT n FROM a WHERE id IN (SELECT id FROM b WHERE v > 5)")]
    [InlineData("SELECT n FROM a, json_each(j, '$.list') item WHERE item.value = n")]
    [InlineData("SELECT n FROM a LEFT JOIN b ON json_valid(b.id) AND b.id ->> 'x' = n")]
    public void A_table_gets_no_index_that_would_not_help(string sql)
    {
        using var database = Create(300);
        Index(database, sql, 100_000);

        Assert.Empty(database.ReadAll("SELECT sql FROM sqlite_schema WHERE type = 'index'"));
    }

    [Fact]
    public void A_large_table_is_scanned_once_and_a_tiny_one_is_searched()
    {
        using var database = Create(300);

        Assert.Matches(@"\ASCAN a\nSEARCH dim USING", Index(database, "SELECT count(*) FROM dim JOIN a USING (id) WHERE site = 's1'", 100_000));
    }

    [Fact]
    public void A_long_list_is_filled_in_the_order_of_its_values()
    {
        using var database = Create(51_000);

        Assert.Contains("b USING COVERING INDEX", Index(database, "SELECT count(*) FROM a WHERE n NOT IN (SELECT k FROM b WHERE v + 1 > 5)", 51_000));
    }

    private static string Index(Database database, string sql, long rows)
    {
        TableIndexes.Create(database, sql, Tables, table => table == "dim" ? 3 : rows);
        return string.Join('\n', database.ReadAll($"EXPLAIN QUERY PLAN {sql}").Select(row => row[3]));
    }

    private static Database Create(int rows)
    {
        var database = QueryPlan.CreateEmpty(Tables, new(1024 * 1024, TimeSpan.FromMinutes(1), TimeProvider.System));
        database.Execute(
            $"""
            WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s LIMIT {rows})
            INSERT INTO a SELECT n, nullif('d' || (n % 7), 'd6'), 'd' || (n % 11), json_object('it''s', n % 5, 'list', json_array(n)) FROM s;
            INSERT INTO b SELECT n % 9, n + 3, parent, j FROM a;
            INSERT INTO dim VALUES ('s1', 'd1'), ('s1', 'd2'), ('s2', 'd3')
            """
        );
        return database;
    }
}
