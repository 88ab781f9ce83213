using Barnabas.Connect.Sql.Continuous;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Tests;

public sealed class ValidationTests
{
    [Theory]
    [InlineData("query=SELEC 1", "query", "near \"SELEC\": syntax error")]
    [InlineData("query=SELECT mean(temp) FROM readings", "query", "no such function: mean")]
    [InlineData("query=SELECT avg(temp) FROM readings", "query", "needs window.size")]
    [InlineData("query=SELECT count(*) FROM readings", "query", "needs window.size")]
    [InlineData("query=SELECT temp - lag(temp) OVER (ORDER BY time) FROM readings", "query", "needs window.size")]
    [InlineData("query=SELECT DISTINCT device FROM readings", "query", "needs window.size")]
    [InlineData("query=SELECT DISTINCT device FROM readings ORDER BY device", "query", "needs window.size")]
    [InlineData("query=SELECT first_value(temp) OVER () FROM readings", "query", "needs window.size")]
    [InlineData("query=SELECT * FROM readings, devices", "query", "reads one topic")]
    [InlineData("query=SELECT * FROM plant.readings", "query", "double quotes")]
    [InlineData("query=SELECT 1", "query", "must read a topic")]
    [InlineData("query=DELETE FROM readings", "query", "one SELECT statement")]
    [InlineData("topic=readings", "topic", "its own records")]
    [InlineData("errors.deadletterqueue.topic.name=readings", "errors.deadletterqueue.topic.name", "its own records")]
    [InlineData("topic=a/b", "topic", "ASCII letters")]
    [InlineData("columns=temp NUMBR", "columns", "Invalid column list")]
    [InlineData("window.size=60", "window.size", "such as 30s")]
    [InlineData("window.grace=1s", "window.grace", "needs window.size")]
    [InlineData("key.columns=devise", "key.columns", "Its columns are device, temp")]
    public void An_invalid_setting_is_rejected_with_its_cause(string setting, string key, string reason)
    {
        var error = Assert.Single(Validate(setting));
        Assert.Equal(key, error.Key);
        Assert.Contains(reason, error.Value);
    }

    [Theory]
    [InlineData("query=SELECT r.device, \"air temp\", max(a, b) FROM \"plant.line-1\" r WHERE _key = 'x'; -- comment")]
    [InlineData("query=SELECT (SELECT avg(value) FROM json_each(samples)) FROM readings")]
    [InlineData("query=SELECT DISTINCT value FROM readings, json_each(samples)")]
    [InlineData("query=SELECT 'select distinct', a IS DISTINCT FROM b FROM readings")]
    [InlineData("query=SELECT a FROM readings WHERE a NOT IN (1, 2, 3) UNION SELECT b FROM readings ORDER BY 1")]
    [InlineData("query=WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 3) SELECT i, a FROM n, readings ORDER BY a LIMIT 2")]
    [InlineData("key.columns=device")]
    public void A_valid_query_is_accepted_before_its_topic_has_records(string setting) => Assert.Empty(Validate(setting));

    [Theory]
    [InlineData("SELECT avg(temp), sum(r.load) FROM r WHERE \"air temp\" >= -5 AND 3 < 온도 AND rpm BETWEEN 1 AND 2", "air temp,load,rpm,temp,온도")]
    [InlineData("SELECT max(name), pos ->> 0, a1 > b FROM r WHERE id = 7 AND note = 'x > 1' AND 1 < length(text) -- y > 1", "")]
    [InlineData("SELECT CAST(a AS REAL), length (b) > 1 FROM r WHERE (c) > 1 AND coalesce(d, 0) < 2 GROUP BY e HAVING max(r.f) > 90", "a,c,d,f")]
    [InlineData("SELECT name FROM r WHERE name IS NULL AND a > 1 AND note NOT NULL AND CASE WHEN id = 'x' THEN b ELSE c END > 2", "a,b,c")]
    [InlineData("WITH hot AS MATERIALIZED (SELECT a AS x, name AS temp FROM r) SELECT temp, sum(x) FROM hot GROUP BY 1 ORDER BY 2 LIMIT 3", "a")]
    [InlineData("SELECT name FROM (SELECT name, max(a) OVER (PARTITION BY id ORDER BY note) AS top FROM r) WHERE top > 1", "a")]
    [InlineData("SELECT x.name FROM r x JOIN r y ON x.id = y.id WHERE y.a > (SELECT avg(b) FROM r)", "a,b")]
    public void Only_fields_that_are_used_as_numbers_are_numeric(string sql, string names)
    {
        string[] fields = ["temp", "load", "air temp", "온도", "rpm", "name", "pos", "a1", "id", "note", "text", "a", "b", "c", "d", "e", "f"];
        var tables = new Dictionary<string, List<Column>> { ["r"] = [.. fields.Select(field => new Column(field, ColumnType.Text))] };

        var uses = QueryPlan.Explain(sql, tables, new(0, TimeSpan.FromMinutes(1), TimeProvider.System)).Uses;

        Assert.Equal(names, string.Join(',', uses.Where(use => use.Value.HasFlag(Use.Number)).Select(use => use.Key.Field).Order(StringComparer.Ordinal)));
    }

    private static IReadOnlyDictionary<string, string> Validate(string setting)
    {
        var configs = new Dictionary<string, string> { ["query"] = "SELECT device, temp FROM readings", ["topic"] = "out" };
        configs[setting.Split('=', 2)[0]] = setting.Split('=', 2)[1];
        return new SqlSourceConnector().ValidateTogether(configs);
    }
}
