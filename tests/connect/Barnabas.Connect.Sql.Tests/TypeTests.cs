using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sql.Continuous;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Tests;

/// <summary>Runs queries on readings in every notation. The first record decides the types, as it does for a new connector.</summary>
public sealed class TypeTests
{
    private static readonly (string Json, double? Value)[] Notations =
    [
        ("8", 8),
        ("95", 95),
        ("100.25", 100.25),
        ("\"8\"", 8),
        ("\"100.5\"", 100.5),
        ("\"N/A\"", null),
        ("\"\"", null),
        ("[1]", null),
    ];

    [Theory]
    [InlineData("coalesce(t, 0)")]
    [InlineData("CAST(t AS REAL)")]
    [InlineData("d ->> 't'")]
    [InlineData("(r.d->>'$.list[1].\"a-1\"')")]
    [InlineData("d -> 'list' -> 1 ->> 'a-1'")]
    [InlineData("json_extract(d, '$.t')")]
    [InlineData("_value ->> '$.d.t'")]
    public void Only_numbers_rank_against_a_number_and_the_rows_keep_one_schema(string reading)
    {
        foreach (var first in Notations[..^1])
        {
            List<(string Json, double? Value)> values = [first, .. Notations];
            var (output, lost) = Run(
                $"SELECT {reading} AS t, CASE WHEN {reading} > 90 THEN 'hot' END AS level FROM r",
                [.. values.Select(value => $$$"""{"t":{{{value.Json}}},"d":{"t":{{{value.Json}}},"list":[0,{"a-1":{{{value.Json}}}}]}}"""), "online"]
            );

            Assert.Equal(
                values.Where(value => value.Value is not null).Select(value => (value.Value, value.Value > 90 ? "hot" : null)),
                output.Select(record => (Struct)record.Value!).Select(row => ((double?)row.Get("t"), (string?)row.Get("level")))
            );
            Assert.Single(output.Select(record => record.ValueSchema).Distinct());
            Assert.Equal(values.Count + 1, output.Count + lost.Count);
            Assert.DoesNotContain(lost, reason => reason.Contains("N/A", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("SELECT t FROM r WHERE t > high", "\"100.5\"", 100.5)]
    [InlineData("SELECT t FROM r WHERE high < t", "\"100.5\"", 100.5)]
    [InlineData("SELECT t FROM r WHERE t <> high", "\"100.5\"", "100.5")]
    [InlineData("SELECT t FROM r WHERE t > high", "\"2027-01-10\"", "2027-01-10")]
    [InlineData("SELECT (SELECT n FROM (SELECT count(*) AS n FROM json_each(t))) AS n FROM r", "[1]", 1L)]
    [InlineData("SELECT t ->> 0 FROM r", "[1700000000000]", 1_700_000_000_000L)]
    [InlineData("SELECT length(t) FROM r", "\"a\"", 1L)]
    public void The_use_of_a_value_decides_its_type(string sql, string json, object expected)
    {
        var row = (Struct)Assert.Single(Run(sql, [$$"""{"t":{{json}},"high":0}"""]).Output).Value!;

        Assert.Equal(expected, row.Get(row.Schema.Fields[0]));
    }

    [Theory]
    [InlineData("t > high")]
    [InlineData("t BETWEEN high AND high + high")]
    [InlineData("t * high > high * high")]
    [InlineData("d ->> 't' > high")]
    [InlineData("(SELECT max(d ->> 't') FROM r, json_each('[1]')) > high")]
    public void A_missing_reading_neither_ranks_as_text_nor_decides_the_type(string condition)
    {
        string[] readings = ["\"N/A\"", "8", "\"100.5\"", "\"unavailable\"", "\"8\"", "95"];

        var (output, lost) = Run(
            $"SELECT _offset FROM r WHERE {condition}",
            [.. readings.Select(json => $$$"""{"high":90,"t":{{{json}}},"d":{"t":{{{json}}}}}""")]
        );

        Assert.Equal([2L, 5L], ValuesOf(output));
        Assert.Equal(2, lost.Count);
    }

    [Theory]
    [InlineData("SELECT t FROM r", "\"N/A\" 20.5", "N/A 20.5")]
    [InlineData("SELECT t FROM r ORDER BY 1", "\"oven\" 20.5", "oven")]
    [InlineData("SELECT t ->> 0 FROM r WHERE t ->> 0 > t ->> 1", """["b","a"] ["007","0"] ["a","b"]""", "b 007")]
    public void Text_stays_text_and_accepts_numbers_whose_order_does_not_matter(string sql, string values, string expected) =>
        Assert.Equal(expected.Split(' '), ValuesOf(Run(sql, [.. values.Split(' ').Select(json => $$"""{"t":{{json}}}""")]).Output));

    [Theory]
    [InlineData("t > datetime('2027-01-10 07:00', '-1 hour')")]
    [InlineData("'2027-01-10 06:00' < r.t")]
    [InlineData("d ->> 't' > datetime('2027-01-10 07:00', '-1 hour')")]
    [InlineData("_value ->> '$.d.t' BETWEEN datetime('2027-01-10T16:00+09:00') AND datetime('2027-01-10 07:00')")]
    [InlineData("t BETWEEN '2027-01-10T15:00+09:00' AND '2027-01-11'")]
    public void A_field_that_is_ranked_against_a_time_is_a_time(string condition)
    {
        string[][] notations =
        [
            ["\"2027-01-10T05:00:00Z\"", "\"2027-01-10T07:00:00Z\""],
            ["\"2027-01-10T14:00:00+09:00\"", "\"2027-01-10T02:00:00-05:00\""],
            ["1799557200", "1799564400"],
            ["1799557200000", "1799564400000"],
        ];
        foreach (var times in notations)
            Assert.Equal(
                [1L],
                ValuesOf(Run($"SELECT _offset FROM r WHERE {condition}", [.. times.Select(json => $$$"""{"t":{{{json}}},"d":{"t":{{{json}}}}}""")]).Output)
            );
    }

    [Theory]
    [InlineData("t >= '2027-01-10'", "1799539199 1799539200")]
    [InlineData("t >= date('2027-01-11', '-1 day')", "1799539199999 1799539200000")]
    [InlineData("t >= '2027-01-10'", "\"1799539199\" \"1799539200\"")]
    [InlineData("t >= '2027-01-10' AND t LIKE '%-10'", "\"2027-01-09\" \"2027-01-10\"")]
    [InlineData("_value ->> 't' >= '2027-01-10'", "\"2027-01-09\" \"2027-01-10\"")]
    public void A_date_ranks_against_epoch_times_and_against_text(string condition, string values) =>
        Assert.Equal([1L], ValuesOf(Run($"SELECT _offset FROM r WHERE {condition}", [.. values.Split(' ').Select(json => $$"""{"t":{{json}}}""")]).Output));

    [Theory]
    [InlineData("'2027-01-10'")]
    [InlineData("'2027-01-10T15:00+09:00'")]
    public void A_nested_time_is_not_ranked_against_another_notation(string time) =>
        Assert.Contains(
            "in datetime()",
            Assert.Throws<QueryException>(() => Run($"SELECT 1 FROM r WHERE d ->> 't' > {time}", ["""{"d":{"t":1799539200}}"""])).Message
        );

    [Fact]
    public void A_record_that_does_not_fit_a_guessed_type_is_reported_with_the_remedy()
    {
        List<string> values = ["""{"device":101}""", """{"device":"oven"}"""];

        Assert.Contains("declare device TEXT in the columns option", Assert.Single(Run("SELECT device FROM r", values).Lost));
        Assert.Equal(["101", "oven"], ValuesOf(Run("SELECT device FROM r", values, columns: "device TEXT").Output));
    }

    [Theory]
    [InlineData("oven", "oven")]
    [InlineData("\"ov\\u0065n\"", "oven")]
    [InlineData("""{"schema":{"type":"string"},"payload":"oven"}""", "oven")]
    [InlineData("\"a\",\"b\"", "\"a\",\"b\"")]
    [InlineData("\"C:\\data\"", "\"C:\\data\"")]
    public void A_string_key_is_the_same_with_every_converter(string key, string expected) =>
        Assert.Equal([expected], ValuesOf(Run("SELECT _key FROM r", ["{}"], key).Output));

    [Fact]
    public void A_star_is_not_a_multiplication() => Assert.Equal(["112"], ValuesOf(Run("SELECT * FROM r", ["""{"from":"112"}"""]).Output));

    private static object?[] ValuesOf(List<SourceRecord> output) =>
        [.. output.Select(record => (Struct)record.Value!).Select(row => row.Get(row.Schema.Fields[0]))];

    [Theory]
    [InlineData("window_start < '2027-01-10 09:30'")]
    [InlineData("window_end = datetime('2027-01-10T11:00:00+01:00')")]
    [InlineData("d ->> 'at' BETWEEN window_start AND window_end")]
    public void A_window_bound_compares_as_a_time(string condition)
    {
        var configs = new Dictionary<string, string>
        {
            ["query"] = $"SELECT {condition} AS holds FROM r",
            ["topic"] = "out",
            ["columns"] = "d JSON",
            ["window.size"] = "1h",
        };
        var context = new QueryContext(new(configs), "id", new(1 << 20, TimeSpan.FromMinutes(1), TimeProvider.System), null, Assert.Fail, default);
        var start = new DateTimeOffset(2027, 1, 10, 9, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        using var query = new WindowQuery(context, context.Plan([], []), new(context.Config, null), start);
        query.Add(new(0, 0, start, null, """{"d":{"at":"2027-01-10T09:10:00Z"}}"""u8.ToArray()));
        query.Add(new(0, 1, start + (2 * TimeSpan.MillisecondsPerHour), null, "{}"u8.ToArray()));
        for (var now = start + TimeSpan.MillisecondsPerDay; !query.CanWrite; now += 1000)
            query.Tracker.TryClose([2], now);
        query.Write();

        Assert.Equal(1L, ((Struct)query.Output[0].Value!).Get("holds"));
    }

    private static (List<SourceRecord> Output, List<string> Lost) Run(string sql, List<string> values, string key = "", string columns = "")
    {
        List<string> lost = [];
        var config = new SqlConfig(
            new Dictionary<string, string>
            {
                ["query"] = sql,
                ["topic"] = "out",
                ["columns"] = columns,
            }
        );
        var context = new QueryContext(config, "id", new(1 << 20, TimeSpan.FromMinutes(1), TimeProvider.System), null, reason => Assert.Fail(reason), default)
        {
            Discard = lost.Add,
        };
        List<InputRecord> records =
        [
            .. values.Select((value, offset) => new InputRecord(0, offset, 0, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value))),
        ];
        var sample = new RowReader("r", [], null, default);
        sample.Read(records[0]);
        sample.Select(context.Plan([], sample.Scanner.Fields));
        sample.Read(records[0]);
        using var query = new RecordQuery(context, context.Plan([], sample.Scanner.Fields), StoredTypes.None, []);
        records.ForEach(record => query.Add(record));
        return (query.Output, lost);
    }
}
