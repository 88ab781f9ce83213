using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Tests for truncate events.</summary>
public sealed class TruncationTests(MySqlServer server)
{
    private const string Row = """ "type":"struct","optional":true,"fields":[{"field":"id","type":"int32"}] """;
    private const string Source = """ "type":"struct","fields":[{"field":"name","type":"string"},{"field":"table","type":"string"}] """;
    private const string Envelope = $$"""
        {"type":"struct","name":"shop.Envelope","fields":[{"field":"after",{{Row}}},{"field":"source",{{Source}}},{"field":"op","type":"string"}]}
        """;

    [Theory]
    [InlineData(1, "truncate.enabled=false|transforms.unwrap.keep.truncations=false", null)]
    [InlineData(1, "topics=shop.t,shop.u|tasks.max=2", null)]
    [InlineData(1, "delete.enabled=false", "does not apply deletes")]
    [InlineData(1, "transforms.unwrap.delete.tombstone.handling.mode=drop", "a transform dropped it")]
    [InlineData(2, "tasks.max=2", "several partitions")]
    [InlineData(1, "topics=shop.t,shop.u|table.name.format=t|tasks.max=2", "shop.u has the same destination")]
    [InlineData(1, "topics=|topics.regex=shop.*|transforms.route.replacement=t", "shop.u has the same destination")]
    public async Task A_truncation_is_applied_in_order_or_counted_as_skipped(int partitions, string settings, string? reason)
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key); insert into t values (9)");
        await using var connect = await StartAsync(database, partitions, settings, Event(1), Event(2), Event(null), Event(2), Event(3));

        await AwaitRowsAsync(connect, database, reason is null ? ["2", "3"] : ["1", "2", "3", "9"]);
        await connect.WaitUntilAsync("the status counts the truncation", () =>
            connect.Status!.Tasks.Values.Any(task =>
                reason is null
                    ? task.Records is { Delivered: 5, Skipped: 0 }
                    : task.Records is { Skipped: 1, LastSkipReason: { } text } && text.Contains(reason, StringComparison.Ordinal)
            )
        );

        // The counts are read from the task, and the report follows through the herder.
        var differs = reason is not null && settings != "delete.enabled=false";
        if (differs)
            await connect.WaitUntilAsync("the status reports the difference", () => connect.Status!.Tasks.Values.Any(ReportsDifference));
        Assert.Equal(differs, connect.Status!.Tasks.Values.Any(ReportsDifference));
    }

    [Fact]
    public async Task The_tables_of_a_topic_and_the_report_of_a_difference_outlive_the_task_until_its_offset_is_altered()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key)");
        await using var connect = await StartAsync(database, 1, "tasks.max=1", Event(1, "other"), Event(2));
        await AwaitRowsAsync(connect, database, ["1", "2"]);
        await connect.RestartAsync();

        await connect.ProduceAsync(Event(null), Event(3));
        await AwaitRowsAsync(connect, database, ["1", "2", "3"]);
        await connect.StopAsync();
        await connect.ResumeAsync();
        await connect.WaitUntilAsync("the next task has the report", () => connect.Status!.Tasks.Values.Any(ReportsDifference));
        Assert.Matches("the table other of shop and the table t of shop.*--group connect-\\S+ --topic shop.t", connect.Status!.Tasks[0].Trace);

        await connect.StopAsync();
        var (partition, offset) = Assert.Single(await connect.GetOffsetsAsync());
        await connect.AlterOffsetAsync(partition, offset);
        await connect.ResumeAsync();
        await connect.ProduceAsync(Event(4));
        await AwaitRowsAsync(connect, database, ["1", "2", "3", "4"]);
        Assert.Null(connect.Status!.Tasks[0].Trace);
    }

    [Fact]
    public async Task A_replayed_truncation_ends_with_the_same_rows()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key)");
        await using var connect = await StartAsync(database, 1, "tasks.max=1", Event(1), Event(null), Event(2));
        await AwaitRowsAsync(connect, database, ["2"]);

        await connect.StopAsync();
        await connect.ResetOffsetsAsync();
        await connect.ProduceAsync(Event(3));
        await connect.ResumeAsync();

        await AwaitRowsAsync(connect, database, ["2", "3"]);
    }

    [Theory]
    [InlineData("on delete cascade")]
    [LongScenarioData("on delete set null")]
    [LongScenarioData("")]
    public async Task A_truncation_changes_no_other_table_in_any_order(string action)
    {
        const string Reset = "delete from c; delete from p; insert into p values (1), (2); insert into c values (1, 1), (2, 2)";
        const string Contents = "select id from p order by id; select id, p from c order by id";
        var database = await server.CreateDatabaseAsync(
            $"create table p (id int primary key); create table c (id int primary key, p int, foreign key (p) references p (id) {action}); {Reset}"
        );
        await using var sink = await TestSink.StartAsync(database, "delete.enabled=true", "pk.mode=record_key", "pk.fields=id", "max.retries=0");
        await sink.PutRecordsAsync(Change("p", null), Change("c", 9), Change("p", 1), Change("p", 2));
        Assert.Equal(["1", "2", "1|1", "2|2"], await database.QueryAsync(Contents));

        foreach (var id in (int[])[1, 3])
        {
            foreach (var order in Interleavings.Of<(string Table, int? Id)>([("p", null), ("p", id)], [("c", null), ("c", id)]))
            {
                await database.QueryAsync(Reset);
                await sink.PutRecordsAsync([.. order.Select(step => Change(step.Table, step.Id))]);
                Assert.Equal([$"{id}", $"{id}|{id}"], await database.QueryAsync(Contents));
            }
        }

        // The foreign key applies again after the truncation.
        Assert.Equal(1, Assert.Single(sink.Rejected).Offset);

        SinkRecord Change(string table, int? id)
        {
            (string, Schema, object?)[] fields = [("id", Schema.Int32, id), ("p", Schema.Int32, id)];
            var headers = id is null ? ConnectHeaders.Empty.Add("__truncate", new(Schema.String, "true")) : ConnectHeaders.Empty;
            return sink.Record(id is null ? null : TestSink.Row(table == "p" ? fields[..1] : fields), id is null ? null : Schema.Int32, id) with
            {
                Topic = table,
                Headers = headers,
            };
        }
    }

    private static bool ReportsDifference(Status task) => task.Trace?.StartsWith("The replica differs", StringComparison.Ordinal) == true;

    private static Task AwaitRowsAsync(ConnectorHarness connect, TestDatabase database, string[] rows) =>
        connect.WaitUntilAsync("the table has its rows", async () => (await database.QueryAsync("select id from t order by id")).SequenceEqual(rows));

    private static async Task<ConnectorHarness> StartAsync(
        TestDatabase database,
        int partitions,
        string settings,
        params ProducerRecord<byte[]?, byte[]?>[] records
    )
    {
        var connect = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());
        await connect.CreateTopicAsync("shop.t", partitions);
        await connect.CreateTopicAsync("shop.u", 1);
        await connect.ProduceAsync(records);
        var config = database.Config(
            "topics=shop.t",
            "insert.mode=upsert",
            "pk.mode=record_key",
            "delete.enabled=true",
            "key.converter=org.apache.kafka.connect.json.JsonConverter",
            "value.converter=org.apache.kafka.connect.json.JsonConverter",
            "transforms=unwrap,route",
            "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.route.type=org.apache.kafka.connect.transforms.RegexRouter",
            @"transforms.route.regex=shop\.(.*)",
            "transforms.route.replacement=$1"
        );
        foreach (var pair in settings.Split('|').Select(setting => setting.Split('=')))
            config[pair[0]] = pair[1];
        await connect.ConfigureAsync(config);
        return connect;
    }

    private static ProducerRecord<byte[]?, byte[]?> Event(int? id, string table = "t")
    {
        var key = id is null ? null : Encoding.UTF8.GetBytes($$$"""{"schema":{{{{Row}}}},"payload":{"id":{{{id}}}}}""");
        var (operation, row) = id is null ? ("t", "null") : ("c", $$"""{"id":{{id}}}""");
        var change = $$"""{"source":{"name":"shop","table":"{{table}}"},"after":{{row}},"op":"{{operation}}"}""";
        return new("shop.t", key, Encoding.UTF8.GetBytes($$"""{"schema":{{Envelope}},"payload":{{change}}}"""));
    }
}
