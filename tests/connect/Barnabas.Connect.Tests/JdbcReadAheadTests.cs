using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Rows that wait for a partition or for their parent.</summary>
public sealed class JdbcReadAheadTests(PostgreSql server) : IAsyncDisposable
{
    private const string Partitioned = """
        create table t(id int, at timestamptz) partition by range(at);
        create table january partition of t for values from ('2027-01-01') to ('2027-02-01')
        """;

    private const string Children =
        "create table p(id int primary key); insert into p values (1); create table t(id int primary key, p int references p, v int)";

    private ConnectorHarness _connect = null!;
    private string _database = "";

    public ValueTask DisposeAsync() => _connect?.DisposeAsync() ?? default;

    [Fact]
    public async Task A_first_row_without_a_required_field_is_dead_lettered()
    {
        await StartAsync("create table t(id int, v int not null)", ["""{"id":0}"""]);
        Assert.Equal(["""{"id":0}"""], await _connect.ReadValuesAsync("dead", 1));
    }

    [Fact]
    public async Task A_row_of_the_next_partition_waits_although_other_rows_are_accepted()
    {
        await StartAsync(Partitioned, ["""{"id":1,"at":"2027-02-01T12:00:00Z"}""", """{"id":2,"at":"2027-01-30T00:00:00Z"}"""]);
        await WaitForReasonAsync("Create the partition");

        await PostgreSql.ExecuteAsync(_database, "create table february partition of t for values from ('2027-02-01') to ('2027-03-01')");

        await WaitForRowsAsync("1,2");
    }

    [Fact]
    public async Task Rows_are_written_while_an_earlier_row_waits_for_its_parent()
    {
        await StartAsync(Children, ["""{"id":1,"p":1}""", """{"id":2,"p":2}""", """{"id":3,"p":1}"""]);
        await WaitForRowsAsync("1,3");
        await _connect.ProduceAsync("t", """{"id":4,"p":1}""");
        await WaitForRowsAsync("1,3,4");
        await _connect.WaitUntilAsync("one record is buffered", () => _connect.Status!.Tasks[0].Records is { Delivered: 3, Buffered: 1, Read: 4 });

        await _connect.RestartAsync();
        await WaitForReasonAsync("waits for its parent row");
        await PostgreSql.ExecuteAsync(_database, "insert into p values (2)");

        await WaitForRowsAsync("1,2,3,4");
        await _connect.WaitUntilAsync("all offsets are committed", async () =>
            await _connect.GetOffsetsAsync() is [{ Value: { } offset }] && offset["kafka_offset"] is 4L
        );
        Assert.Empty(await _connect.ReadDeadLettersAsync(0));
    }

    [Fact]
    public async Task A_row_that_waits_for_its_parent_does_not_overwrite_a_later_change_of_its_key()
    {
        string[] records = ["""{"id":1,"p":2,"v":1}""", """{"id":1,"v":2}"""];
        await StartAsync(Children, records, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "id"));
        await WaitForReasonAsync("waits for its parent row");

        await PostgreSql.ExecuteAsync(_database, "insert into p values (2)");

        await WaitForRowsAsync("1");
        Assert.Equal("2 2", await PostgreSql.QueryAsync(_database, "select p || ' ' || v from t"));
    }

    private async Task StartAsync(string tables, string[] records, params (string Key, string Value)[] settings)
    {
        (var url, _database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(_database, tables);
        _connect = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());
        await _connect.ProduceAsync("t", records);
        await _connect.ConfigureAsync(
            new Dictionary<string, string>(settings.ToDictionary())
            {
                ["connection.url"] = url,
                ["connection.user"] = "postgres",
                ["topics"] = "t",
                ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
                ["value.converter.schemas.enable"] = "false",
                ["errors.tolerance"] = "all",
                ["errors.deadletterqueue.topic.name"] = "dead",
                ["retry.backoff.ms"] = "50",
                ["max.retries"] = "10000",
            }
        );
    }

    private Task WaitForReasonAsync(string reason) =>
        _connect.WaitUntilAsync($"the status says '{reason}'", () =>
            _connect.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason.Contains(reason, StringComparison.Ordinal) == true
        );

    private Task WaitForRowsAsync(string ids) =>
        _connect.WaitUntilAsync($"the table has the rows {ids}", async () =>
            Equals(ids, await PostgreSql.QueryAsync(_database, "select string_agg(id::text, ',' order by id) from t"))
        );
}
