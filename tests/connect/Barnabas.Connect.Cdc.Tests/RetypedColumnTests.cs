using Barnabas.Client.Producer;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>A sink that restarts around a column's change between a number and a time writes no row until the column is changed.</summary>
public sealed class RetypedColumnTests(Servers servers)
{
    [Theory]
    [InlineData("postgres", "bigint", "alter v type timestamp using '2024-05-04 12:00:00'", "'2025-01-02 03:04:05'")]
    [LongScenarioData("postgres", "timestamp", "alter v type bigint using 7", "8")]
    [LongScenarioData("mysql", "bigint", "modify v datetime(3)", "'2025-01-02 03:04:05'")]
    public async Task Following_the_statuses_makes_the_sink_equal(string server, string type, string change, string value)
    {
        var first = type == "bigint" ? "20240504120000" : "'2024-05-04 12:00:00'";
        var database = await servers.CreateAsync(server, $"create table t (id int primary key, v {type}); insert into t values (1, {first})");
        var copy = await servers.CreateAsync(server, "");
        var sourceConfig = database.Config("status.update.interval.ms=50");
        var sinkConfig = Guide
            .Example(
                "sink",
                new()
                {
                    ["topics"] = "t",
                    ["retry.backoff.ms"] = "100",
                    ["max.retries"] = "1000",
                }
            )
            .ToDictionary();
        sinkConfig.Remove("connector.class");
        sinkConfig["connection.url"] = $"jdbc:{(copy.IsPostgreSql ? "postgresql" : "mysql")}://localhost:{copy.Server.Port}/{copy.Name}";
        (sinkConfig["connection.user"], sinkConfig["connection.password"]) = (copy.Name, DatabaseServer.Password);
        (sourceConfig["key.converter"], sourceConfig["value.converter"]) = (sinkConfig["key.converter"], sinkConfig["value.converter"]);
        await using var source = await ConnectorHarness.StartAsync(() => new CdcConnector(database.Server.Kind));
        await using var sink = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());
        await sink.CreateTopicAsync("t", 1);
        await Task.WhenAll(source.ConfigureAsync(sourceConfig), sink.ConfigureAsync(sinkConfig));
        await RelayAsync(0, 1);
        await AwaitEqualAsync();

        await sink.RestartAsync();
        await database.QueryAsync($"alter table t {change}; insert into t values (2, {value})");

        // The insert, and the automatic copy of both rows.
        await RelayAsync(1, 4);
        string? advice = null;
        await sink.WaitUntilAsync("the sink has the SQL", () =>
            (advice = sink.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason)?.Contains("again: ", StringComparison.Ordinal) == true
        );
        Assert.Contains("column v", advice, StringComparison.Ordinal);
        Assert.Equal(["1"], await copy.QueryAsync("select id from orders"));
        await copy.QueryAsync(advice!.Split("again: ")[1]);

        await AwaitEqualAsync();

        async Task RelayAsync(int start, int end) =>
            await sink.ProduceAsync(
                (await source.ReadAsync($"{database.Name}.{database.Namespace}.t", end))
                    .Skip(start)
                    .Select(record => new ProducerRecord<byte[]?, byte[]?>("t", record.Key, record.Value))
            );

        async Task AwaitEqualAsync()
        {
            var rows = (await database.Server.RunAsync(database.Name, "select id, v from t order by id")).EnsureSuccess().Lines;
            await sink.WaitUntilAsync("the sink has the same rows", async () =>
                (await copy.Server.RunAsync(copy.Name, "select id, v from orders order by id")).Lines.SequenceEqual(rows)
            );
        }
    }
}
