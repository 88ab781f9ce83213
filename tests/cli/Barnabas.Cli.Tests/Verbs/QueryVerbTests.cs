using System.Text;
using Barnabas.Cli.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Operations.Probing;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class QueryVerbTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    private const long Noon = 1_704_110_400_000;

    [Fact]
    public async Task A_value_that_does_not_fit_is_null_and_is_reported()
    {
        await WriteAsync(
            "mixed",
            """{"d":"a","temp":"N/A"}""",
            """{"d":"a","temp":95}""",
            """{"d":"b","temp":"20.5"}""",
            "offline",
            null,
            """{"d":"b","temp":false}"""
        );

        var run = await QueryAsync("--csv", "SELECT d, avg(temp) AS mean, sum(temp > 90) AS hot FROM mixed WHERE d NOT NULL GROUP BY d");

        Assert.Equal((0, "d,mean,hot\na,95,1\nb,20.5,0\n"), (run.Status, run.Out));
        Assert.Contains("2 records of mixed have NULL instead of a value: temp does not fit the type REAL (first at partition 0, offset 0)", run.Error);
        Assert.Contains("1 record of mixed has NULL instead of a value: the value is not a JSON object", run.Error);
        Assert.Equal("temp\nN/A\n", (await QueryAsync("--csv", "--columns", "temp TEXT", "SELECT temp FROM mixed LIMIT 1")).Out);
    }

    [Fact]
    public async Task Numbers_in_quotes_and_nested_numbers_rank_as_numbers()
    {
        await WriteAsync("quoted", """{"t":"95.5","d":{"t":"N/A","h":2}}""", """{"t":"100.2","d":{"t":20,"h":4}}""", "online");

        var run = await QueryAsync("--csv", "SELECT max(t) AS t, sum(d ->> 't' > 90) AS hot, avg(_value ->> '$.d.h') AS h FROM quoted");

        Assert.Equal((0, "t,hot,h\n100.2,0,3\n"), (run.Status, run.Out));
        Assert.Contains("1 record of quoted has NULL instead of a value: d is not JSON with a REAL value at $.\"t\"", run.Error);
    }

    [Fact]
    public async Task A_nested_value_is_ranked_and_sorted_with_the_type_of_a_field()
    {
        await WriteAsync("nested", """{"d":{"t":"error","n":"b"}}""", """{"d":{"t":20,"n":"c"}}""", """{"d":{"t":"100","n":"a"}}""");

        var top = await QueryAsync("--csv", "SELECT max(d ->> 't') AS t, max(d ->> 'n') AS n FROM nested");
        var sorted = await QueryAsync("--csv", "SELECT d ->> 'n' AS n FROM nested ORDER BY d ->> 't' DESC, 1 LIMIT 5");

        Assert.Equal(("t,n\n100,c\n", "n\na\nc\nb\n"), (top.Out, sorted.Out));
        Assert.All([top, sorted], run => Assert.Contains("1 record of nested has NULL instead of a value", run.Error));
    }

    [Fact]
    public async Task Fields_and_types_that_appear_after_the_sample_are_columns()
    {
        await WriteAsync("late", [.. Enumerable.Repeat("""{"n":1}""", 3000), """{"n":0.5,"firmware":"2.0"}"""]);

        Assert.Equal(new(0, "sum(n)\n3000.5\n", ""), await QueryAsync("SELECT sum(n) FROM late"));
        Assert.Equal("count(firmware)\n1\n", (await QueryAsync("SELECT count(firmware) FROM late")).Out);
        Assert.StartsWith("""{"n":0.5,"firmware":"2.0","_key":"k0",""", (await QueryAsync("--json", "SELECT * FROM late WHERE n < 1")).Out);
    }

    [Fact]
    public async Task Values_keep_their_types_and_names()
    {
        const string value =
            """{"온도":21.5,"a \"b\"":"","id":9007199254740993,"huge":18446744073709551615,"ok":true,"pos":{"x":[1]},"key":1,"_key":2,"ID":3}""";
        await WriteAsync("plant.line-1", "\uFEFF" + value);

        var run = await QueryAsync(
            "--json",
            "SELECT 온도, `a \"b\"`, id, huge, ok, pos, pos ->> '$.x[0]' AS x, key, _key, _key_2, _timestamp, _headers ->> 'h' AS h FROM \"plant.line-1\""
        );

        Assert.Equal(
            """{"온도":21.5,"a \"b\"":"","id":9007199254740993,"huge":"18446744073709551615","ok":true,"pos":{"x":[1]},"x":1,"key":1,"_key":"k0","_key_2":2,"_timestamp":"2024-01-01T12:00:00.000Z","h":"v"}"""
                + "\n",
            run.Out
        );
        Assert.Contains("The field ID of plant.line-1 is the column ID_2", run.Error);
        Assert.Equal("온도  ok\n21.5  true\n", (await QueryAsync("SELECT 온도, ok FROM \"plant.line-1\" WHERE _timestamp = '2024-01-01 21:00+09:00'")).Out);
        Assert.Contains("double quotes", (await QueryAsync("SELECT * FROM plant.line-1")).Error);
    }

    [Fact]
    public async Task Topics_are_joined_and_envelopes_are_unwrapped()
    {
        const string schema =
            """{"type":"struct","fields":[{"field":"id","type":"int32"},{"field":"at","type":"int64","name":"org.apache.kafka.connect.data.Timestamp"}]}""";
        await WriteAsync("events", $$$"""{"schema":{{{schema}}},"payload":{"id":1,"at":1000}}""");
        await WriteAsync("names", """{"schema":null,"payload":{"id":1,"name":"=press"}}""", """{"id":2,"name":"oven"}""");

        Assert.Equal(new(0, "name,at\n'=press,1970-01-01T00:00:01.000Z\n", ""), await QueryAsync("--csv", "SELECT name, at FROM events JOIN names USING (id)"));
    }

    [Theory]
    [InlineData("오븐", "오븐", true)]
    [InlineData("오븐", "\"\\uC624븐\"", true)]
    [InlineData("oven", """{"schema":{"type":"string"},"payload":"oven"}""", true)]
    [InlineData("7", """{"schema":{"type":"int32"},"payload":7}""", true)]
    [InlineData("""{"id":7}""", """{"schema":{"type":"struct","fields":[]},"payload":{"id":7}}""", true)]
    [InlineData("7", """{"schema":null,"payload":70}""", false)]
    [InlineData("oven", """{"schema":"oven"}""", false)]
    [InlineData("oven", """{"schema":""", false)]
    [InlineData("oven", "\"oven\",\"press\"", false)]
    [InlineData("oven", "oven2", false)]
    public void A_key_matches_as_text_or_as_JsonConverter_writes_it(string typed, string stored, bool matches) =>
        Assert.Equal(matches, new KeyFilter(typed).Matches(Encoding.UTF8.GetBytes(stored)));

    [Fact]
    public async Task Time_ranges_select_records_whose_timestamps_are_out_of_order()
    {
        await WriteAsync("times");
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.Servers] });
        foreach (var second in (int[])[0, 5, 1, 9, 6, 8])
            await producer.ProduceAsync(new("times", $"k{second % 2}", $"{second}") { Partition = 0, Timestamp = Noon + (second * 1000) });
        string[] range = ["--since", "2024-01-01T12:00:05Z", "--until", $"{Noon + 8000}"];

        Assert.Equal("_value\n5\n6\n", (await QueryAsync([.. range, "SELECT _value FROM times WHERE _value < 10"])).Out);
        Assert.Equal("5\n6\n", (await broker.RunAsync("console-consumer", ["--topic", "times", .. range])).Out);
        Assert.Equal("0\n6\n8\n", (await broker.RunAsync("console-consumer", "--topic", "times", "--until", "now", "--key", "k0")).Out);
        Assert.Equal("9\n8\n", (await broker.RunAsync("console-consumer", "--topic", "times", "--since", $"{Noon + 8000}", "--max-messages", "2")).Out);
        // The key k0 is the 16-bit integer 27440.
        string[] decoded =
        [
            "--topic",
            "times",
            "--until",
            "now",
            "--key",
            "27440",
            "--key-deserializer",
            "org.apache.kafka.common.serialization.ShortDeserializer",
        ];
        Assert.Equal("0\n6\n8\n", (await broker.RunAsync("console-consumer", decoded)).Out);
        Assert.Contains("cannot be used with a group", (await broker.RunAsync("console-consumer", "--topic", "times", "--key", "k0", "--group", "g")).Error);
        Assert.Contains("is not a time", (await QueryAsync("--since", "5", "SELECT 1")).Error);
        Assert.Equal(
            new(0, "avg(temp)\nNULL\n", "Warning: times has no committed records in the time range.\n"),
            await QueryAsync("--since", "1d", "SELECT avg(temp) FROM times")
        );
    }

    [Fact]
    public async Task Only_committed_records_are_read()
    {
        await WriteAsync("orders");
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.Servers], TransactionalId = "orders" });
        await producer.InitTransactionsAsync();
        foreach (var state in (string[])["committed", "aborted", "open"])
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new("orders", "key", state) { Partition = 0 });
            await (
                state == "open" ? Task.CompletedTask
                : state == "aborted" ? producer.AbortTransactionAsync()
                : producer.CommitTransactionAsync()
            );
        }

        Assert.Equal(
            new(0, "_value\ncommitted\n", "Warning: An open transaction hides the last 1 offsets of orders.\n"),
            await QueryAsync("SELECT _value FROM orders")
        );
    }

    [Fact]
    public async Task An_invalid_or_excessive_query_fails_with_its_cause()
    {
        await WriteAsync("guarded", """{"device":"a","temp":1}""");
        const string endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)";
        var file = Path.Combine(Path.GetTempPath(), $"barnabas-{Guid.NewGuid():N}.db");
        (string Sql, string Reason)[] cases =
        [
            (
                "SELECT \"tmp\" FROM guarded",
                "no such column: tmp. The columns of guarded are device, temp, _key, _headers, _partition, _offset, _timestamp, _value."
            ),
            ("SELECT * FROM garded", "no such topic: garded. The topics are "),
            ("DELETE FROM guarded", "one SELECT statement"),
            ("SELECT 1; DROP TABLE guarded", "one SELECT statement"),
            ($"ATTACH '{file}' AS other", "one SELECT statement"),
            ($"VACUUM INTO '{file}'", "one SELECT statement"),
            ("PRAGMA temp_store=2", "one SELECT statement"),
            ("", "one SELECT statement"),
            ("SELECT load_extension('none')", "not authorized to use function: load_extension"),
            ($"{endless} SELECT count(*) FROM n", "time limit of 0.3 s"),
            ("SELECT length(randomblob(100000000))", "memory limit of 16 MiB"),
        ];
        foreach (var (sql, reason) in cases)
        {
            var run = await QueryAsync("--timeout", "300ms", sql);
            Assert.Contains(reason, run.Error);
            Assert.Equal((1, ""), (run.Status, run.Out));
        }
        Assert.False(File.Exists(file));
    }

    private Task<VerbRun> QueryAsync(params string[] arguments) => broker.RunAsync("query", arguments);

    private async Task WriteAsync(string topic, params string?[] values)
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.Servers] });
        Assert.Null((await admin.CreateTopicsAsync([new NewTopic { Name = topic, PartitionCount = 2 }]))[topic].Error);
        await using var producer = new Producer<string, string?>(new ProducerOptions { BootstrapServers = [broker.Servers] });
        foreach (var value in values)
            await producer.EnqueueAsync(
                new(topic, "k0", value)
                {
                    Partition = 0,
                    Timestamp = Noon,
                    Headers = [new("h", Encoding.UTF8.GetBytes("v"))],
                }
            );
        await producer.FlushAsync();
    }
}
