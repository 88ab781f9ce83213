using System.Net;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Continuous queries on a worker. The model of their windows is in Barnabas.Connect.Sql.Tests.</summary>
public sealed class SqlConnectorTests
{
    private static readonly (string, string)[] Common =
    [
        ("connector.class", "SqlSource"),
        ("topic", "out"),
        ("key.converter", "org.apache.kafka.connect.storage.StringConverter"),
        ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
        ("value.converter.schemas.enable", "false"),
        ("key.columns", "device"),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restart_rebuilds_the_open_window_and_keeps_the_closed_one_closed(bool isExactlyOnce)
    {
        var properties = isExactlyOnce ? new Dictionary<string, string> { ["exactly.once.source.support"] = "enabled" } : null;
        await using var worker = await TestWorker.StartAsync(isDistributed: isExactlyOnce, properties);
        foreach (var (time, temp) in new[] { ("00:10", 20), ("01:30", 50), ("00:50", 23) })
            await WriteAsync(time, temp);
        (string, string)[] configs =
        [
            .. Common,
            ("query", "SELECT device, avg(temp) AS mean, count(*) AS n FROM readings GROUP BY device"),
            ("window.size", "1m"),
            ("window.time.column", "time"),
            ("window.idle.timeout", "1h"),
        ];
        await worker.CreateAsync("means", configs);
        await worker.ReadAsync("out", 1);

        await worker.RestartAsync();
        if (!isExactlyOnce)
            await worker.CreateAsync("means", configs);
        foreach (var (time, temp) in new[] { ("00:59", 99), ("01:40", 52), ("02:10", 0) })
            await WriteAsync(time, temp);

        Assert.Equal(
            [
                """{"device":"a","mean":21.5,"n":2,"window_start":1704067200000,"window_end":1704067260000}""",
                """{"device":"a","mean":51.0,"n":2,"window_start":1704067260000,"window_end":1704067320000}""",
            ],
            await worker.ReadAsync("out", 2)
        );
        Assert.Contains(
            "readings-0@3: it is late",
            Assert.Single(await worker.ReadRecordsAsync("out-rejected", 1)).Headers["__connect.errors.exception.message"]
        );

        Task WriteAsync(string time, int temp) => worker.WriteAsync("readings", $$"""{"device":"a","time":"2024-01-01T00:{{time}}Z","temp":{{temp}}}""");
    }

    [Fact]
    public async Task A_filter_rejects_text_for_a_number_and_keeps_fields_that_appear_later()
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.CreateAsync(
            "hot",
            [.. Common, ("query", "SELECT * FROM readings WHERE temp > 90"), ("tasks.max", "2"), ("errors.deadletterqueue.topic.name", "rejected")]
        );
        await worker.WriteAsync("readings", """{"device":"a","temp":"N/A"}""");
        Assert.Equal("""{"device":"a","temp":"N/A"}""", Assert.Single(await worker.ReadAsync("rejected", 1)));

        foreach (var value in (string?[])["""{"device":"a","temp":20}""", null, """{"device":"a","temp":100}""", """{"device":"b","temp":90.5,"ok":true}"""])
            await worker.WriteAsync("readings", value);

        Assert.Equal(
            [("a", """{"device":"a","temp":100.0}"""), ("b", """{"device":"b","temp":90.5,"ok":true}""")],
            (await worker.ReadRecordsAsync("out", 2)).Select(record => (record.Key, record.Value))
        );
    }

    [Fact]
    public async Task A_nested_value_keeps_its_inferred_type_across_a_restart()
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: true);
        await worker.WriteAsync("readings", """{"device":"a","d":{"from":"m","to":"z"}}""");
        await worker.CreateAsync("moves", [.. Common, ("query", "SELECT device FROM readings WHERE d ->> 'from' < d ->> 'to'")]);
        await worker.ReadAsync("out", 1);

        await worker.RestartAsync();
        await worker.WriteAsync("readings", """{"device":"b","d":{"from":"a","to":"c"}}""");

        Assert.Equal(["""{"device":"a"}""", """{"device":"b"}"""], await worker.ReadAsync("out", 2));
    }

    [Fact]
    public async Task A_lost_record_is_counted_before_a_transaction_commits_past_it()
    {
        await using var worker = await TestWorker.StartAsync(
            isDistributed: true,
            new Dictionary<string, string> { ["exactly.once.source.support"] = "enabled" }
        );
        await worker.WriteAsync("readings", """{"device":"a","temp":"N/A"}""");
        await worker.WriteAsync("readings", """{"device":"a","temp":100}""");
        await worker.CreateAsync("hot", [.. Common, ("errors.tolerance", "all"), ("query", "SELECT * FROM readings WHERE temp > 90")]);

        await worker.ReadAsync("out", 1);

        Assert.Equal(1, (long?)(await worker.GetAsync("/connectors/hot/status")).Body!["connector"]!["lost"]?["count"]);
    }

    [Fact]
    public async Task A_bad_query_is_rejected_and_a_misspelled_column_fails_the_task()
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        var (status, body) = await worker.SendAsync(
            HttpMethod.Put,
            "/connectors/bad/config",
            """{"connector.class":"SqlSource","topic":"out","query":"SELECT FROM x"}"""
        );
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("syntax error", (string?)body!["message"]);

        await worker.WriteAsync("readings", """{"device":"a","temp":1}""");
        await worker.CreateAsync("typo", [.. Common, ("query", "SELECT device, tmp FROM readings")]);
        await worker.AwaitFailureAsync("typo", "no such column: tmp. The columns of readings are device, temp");
    }
}
