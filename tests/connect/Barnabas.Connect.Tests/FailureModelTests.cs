using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Http.Source;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests;

public sealed class FailureModelTests(PostgreSql server)
{
    [Theory]
    [InlineData("1048576")]
    [InlineData("5000000")]
    public async Task Restarts_after_a_row_that_the_producer_or_the_broker_rejects_write_no_further_duplicates(string maxRequestSize)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create table t as select id, repeat('x', case id when 30 then 2000000 else 1 end) v from generate_series(1, 50) id"
        );
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.CreateAsync(
            "c",
            [
                ("connector.class", "JdbcSourceConnector"),
                ("producer.override.max.request.size", maxRequestSize),
                .. Source(url).Select(pair => (pair.Key, pair.Value)),
            ]
        );
        await worker.AwaitFailureAsync("c", "incrementing=30");
        var first = (await worker.TryReadAsync("t")).Count;
        for (var restart = 0; restart < 2; restart++)
        {
            Assert.Equal(HttpStatusCode.NoContent, (await worker.SendAsync(HttpMethod.Post, "/connectors/c/tasks/0/restart")).Status);
            await worker.AwaitFailureAsync("c", "incrementing=30");
        }

        Assert.InRange(first, 0, 49);
        Assert.Equal(first, (await worker.TryReadAsync("t")).Count);
    }

    [Theory]
    [InlineData("bulk", "does not restart automatically")]
    [InlineData("incrementing", "Restart attempt 1")]
    public async Task A_task_restarts_automatically_only_if_its_offsets_cover_the_rows_before_the_bad_one(string mode, string expected)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create table t as select id, repeat('x', case id when 26 then 2000000 else 1 end) v from generate_series(1, 26) id"
        );
        await using var connect = await ConnectorHarness.StartAsync(() => new JdbcSourceConnector());
        await connect.ConfigureAsync(
            new Settings(Source(url))
            {
                ["mode"] = mode,
                ["batch.max.rows"] = "10",
                ["task.restart.enable"] = "true",
            }
        );
        Assert.Contains(expected, (await connect.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace);
    }

    [Fact]
    public async Task A_table_that_cannot_be_read_is_paused_while_the_others_continue()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table a(id int primary key); create table b(id int primary key); insert into a values (1)");
        await using var connect = await ConnectorHarness.StartAsync(() => new JdbcSourceConnector());
        await connect.ConfigureAsync(Source(url));
        await connect.ReadAsync("a", 1);

        await PostgreSql.ExecuteAsync(database, "alter table a rename id to other; insert into a values (2); insert into b values (1)");
        await connect.WaitUntilAsync("the table is paused", () => Reason(connect).Contains("table=public.a} is paused", StringComparison.Ordinal));
        Assert.Contains("is paused", connect.Status!.Tasks[0].Trace);
        await PostgreSql.ExecuteAsync(database, "insert into b values (2)");
        await connect.ReadAsync("b", 2);

        await PostgreSql.ExecuteAsync(database, "alter table a rename other to id");
        Assert.Equal(2, (await connect.ReadAsync("a", 2)).Count);
        await connect.WaitUntilAsync("the reason is cleared", () => Reason(connect).Length == 0);
    }

    [Fact]
    public async Task A_rejected_credential_is_retried_unless_the_retries_are_limited()
    {
        await using var api = await HttpPeer.StartAsync(_ => new(401, "{}"));
        await using var connect = await ConnectorHarness.StartAsync(() => new HttpSourceConnector());
        var config = new Settings
        {
            ["url"] = api.Url,
            ["topic.name.pattern"] = "t",
            ["retry.backoff.ms"] = "10",
        };
        await connect.ConfigureAsync(config);
        await connect.WaitUntilAsync("the reason is shown", () => Reason(connect).Contains("401", StringComparison.Ordinal));
        await connect.ConfigureAsync(new Settings(config) { ["max.retries"] = "1" });
        Assert.Contains("401", (await connect.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace);
    }

    [Fact]
    public async Task Unused_keys_are_reported_and_an_omitted_converter_is_named_in_the_error()
    {
        await using var worker = await TestWorker.StartAsync(
            isDistributed: false,
            new Settings
            {
                ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
                ["value.converter.schemas.enable"] = "true",
                ["config.providers"] = "",
            }
        );
        await worker.WriteAsync("t", """{"a":1}""");
        await worker.CreateAsync(
            "c",
            ("connector.class", "FileStreamSink"),
            ("topics", "t"),
            ("file", Path.Combine(worker.Folder, "out")),
            ("errors.tolerence", "all"),
            ("value.converter.schemas.enable", "false"),
            ("transforms", "drop"),
            ("transforms.drop.type", "org.apache.kafka.connect.transforms.ReplaceField$Value"),
            ("transforms.drop.exlude", "a")
        );
        await worker.AwaitFailureAsync("c", "Add value.converter to apply them");
        Assert.Matches("errors.tolerence.*errors.tolerance.*transforms.drop.exlude.*transforms.drop.exclude", worker.Log);
    }

    [Theory]
    [InlineData(3000, "1")]
    [InlineData(1, "100000")]
    public async Task A_connector_that_would_block_the_group_is_rejected(int nameLength, string tasks)
    {
        await using var worker = await TestWorker.StartAsync();
        var config = new JsonObject
        {
            ["connector.class"] = "FileStreamSink",
            ["topics"] = "t",
            ["tasks.max"] = tasks,
        };
        var (status, _) = await worker.SendAsync(HttpMethod.Put, $"/connectors/{new string('n', nameLength)}/config", config.ToJsonString());
        Assert.Equal(HttpStatusCode.BadRequest, status);
    }

    [Fact]
    public void Any_header_text_is_converted()
    {
        string[] parts =
        [
            "5837",
            "e",
            "E",
            "49102938475",
            "-",
            "+",
            ".",
            "0",
            "[",
            "]",
            "{",
            "}",
            ":",
            ",",
            "\"",
            "\\",
            "true",
            "null",
            "2024-02-30",
            "T25:61:00.000Z",
            " ",
            "😀",
        ];
        var converter = new SimpleHeaderConverter();
        foreach (var seed in TestSeeds.Range(20_000))
        {
            var random = new Random(seed);
            var text = seed % 2 == 0 ? random.GetString("0123456789e", 16) : string.Concat(random.GetItems(parts, random.Next(1, 9)));
            var error = Record.Exception(() =>
            {
                var header = converter.ToConnectHeader("t", "h", Encoding.UTF8.GetBytes(text));
                converter.FromConnectHeader("t", "h", header.Schema, header.Value);
            });
            Assert.True(error is null, $"Seed {seed}, {text}: {error}");
        }
    }

    private static string Reason(ConnectorHarness connect) => connect.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason ?? "";

    private static Settings Source(string url) =>
        new()
        {
            ["connection.url"] = url,
            ["connection.user"] = "postgres",
            ["mode"] = "incrementing",
            ["incrementing.column.name"] = "id",
            ["validate.non.null"] = "false",
            ["topic.prefix"] = "",
            ["poll.interval.ms"] = "20",
        };
}
