using Barnabas.Client.Producer;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>A truncation reaches the sink whatever the topic and the transforms are, or the source reports it.</summary>
public sealed class TruncationRouteTests(Servers servers)
{
    private const string Tables =
        "create table t (id int primary key); create table t2 (like t including all); insert into t values (1); insert into t2 values (2)";
    private const string Json = "org.apache.kafka.connect.json.JsonConverter";
    private const string Unwrap = "transforms=x|transforms.x.type=io.debezium.transforms.ExtractNewRecordState";
    private const string Compact = "topic.creation.default.cleanup.policy=compact";
    private const string Regex = "transforms=x|transforms.x.type=org.apache.kafka.connect.transforms.RegexRouter|transforms.x.replacement=$1";
    private const string Logical = "transforms=x|transforms.x.type=io.debezium.transforms.ByLogicalTableRouter|transforms.x.topic.replacement=$1";

    [Theory]
    [InlineData(Compact, null)]
    [InlineData(Compact + "|" + Unwrap, null)]
    [LongScenarioData(Unwrap, null)]
    [InlineData(Regex + "|transforms.x.regex=(.*)", null)]
    [InlineData(Regex + @"|transforms.x.regex=(.*\.t)2", "merges tables")]
    [LongScenarioData(Logical + @"|transforms.x.topic.regex=(.*\.t)2?|transforms.x.key.enforce.uniqueness=false", "merges tables")]
    public async Task A_sink_applies_a_truncation_unless_the_source_merges_tables(string settings, string? obstacle)
    {
        var (database, copy) = (await servers.CreateAsync("postgres", Tables), await servers.CreateAsync("postgres", ""));
        var (topic, tables) = ($"{database.Name}.public.t", obstacle is null ? 1 : 2);
        await using var source = await StartAsync(database, settings);
        await source.ReadAsync(topic, tables);

        await database.QueryAsync("begin; truncate t; insert into t values (3); commit");
        var records = await source.ReadAsync(topic, tables + 2);

        Assert.Null(source.Status!.Tasks[0].Trace);
        await using var sink = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());
        await sink.CreateTopicAsync("t", 1);
        await sink.ProduceAsync(records.Select(record => new ProducerRecord<byte[]?, byte[]?>("t", record.Key, record.Value) { Headers = record.Headers }));
        await sink.ConfigureAsync(
            Guide
                .Example(
                    "sink",
                    new()
                    {
                        ["connection.url"] = $"jdbc:postgresql://localhost:{copy.Server.Port}/{copy.Name}",
                        ["connection.user"] = copy.Name,
                        ["connection.password"] = DatabaseServer.Password,
                        ["topics"] = "t",
                    }
                )
                .Where(setting => setting.Key != "connector.class")
                .ToDictionary()
        );
        await sink.WaitUntilAsync("all records are written", () => sink.Status?.Tasks.GetValueOrDefault(0)?.Records?.Delivered == 3);
        Assert.Equal(obstacle is null ? ["3"] : (string[])["1", "2", "3"], await copy.QueryAsync("select id from orders order by id"));
        Assert.Matches(obstacle ?? "^$", sink.Status!.Tasks[0].Trace ?? "");
    }

    [Theory]
    [InlineData(Unwrap + "|transforms.x.delete.tombstone.handling.mode=rewrite", "drops truncate events")]
    [LongScenarioData("transforms=x|transforms.x.type=org.apache.kafka.connect.transforms.ExtractField$Value|transforms.x.field=after", "unrecognizable")]
    public async Task A_truncation_that_the_transforms_lose_is_reported_by_the_source(string settings, string obstacle)
    {
        var database = await servers.CreateAsync("postgres", Tables);
        await using var source = await StartAsync(database, settings);
        await source.ReadAsync($"{database.Name}.public.t", 1);

        await database.QueryAsync("begin; truncate t; insert into t values (3); commit");

        await source.WaitUntilAsync("the status has the remedy", () =>
            source.Status?.Tasks.GetValueOrDefault(0)?.Trace is { } trace
            && System.Text.RegularExpressions.Regex.IsMatch(trace, $@"public\.t \(it was truncated.*{obstacle}.*rebuild\.tables=public\.t@1")
        );
        Assert.All(await source.ReadAsync($"{database.Name}.public.t", 2), record => Assert.NotNull(record.Key));
    }

    [Theory]
    [InlineData("postgres")]
    [LongScenarioData("mysql")]
    public async Task A_default_after_the_first_event_of_a_column_causes_a_copy_if_the_topic_has_several_partitions(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, v int); insert into t values (1, null), (2, 0)");
        await using var source = await StartAsync(database, "topic.creation.default.partitions=2");
        await source.ReadAsync($"{database.Name}.{database.Namespace}.t", 2);

        await database.QueryAsync("alter table t alter v set default 5");

        Assert.Equal(4, (await source.ReadAsync($"{database.Name}.{database.Namespace}.t", 4)).Count);
    }

    private static async Task<ConnectorHarness> StartAsync(TestDatabase database, string settings)
    {
        var config = database.Config("status.update.interval.ms=50", $"key.converter={Json}", $"value.converter={Json}");
        (config["topic.creation.default.replication.factor"], config["topic.creation.default.partitions"]) = ("1", "1");
        foreach (var pair in settings.Split('|').Select(setting => setting.Split('=', 2)))
            config[pair[0]] = pair[1];
        var connect = await ConnectorHarness.StartAsync(() => new CdcConnector(database.Server.Kind));
        await connect.ConfigureAsync(config);
        return connect;
    }
}
