using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Jdbc;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Barnabas.Testing;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>The tables that the JDBC sink rejects, or does not truncate. The sources connect to localhost, and the sinks to 127.0.0.1.</summary>
public sealed class SinkTargetTests(Servers servers) : IAsyncLifetime
{
    private const string Notes = "create table notes (id int, body text); insert into notes values (1, 'once');";
    private const string Partitions = "create table t (id int primary key) partition by list (id);";

    private static readonly string[] Sink =
    [
        "connector.class=JdbcSink",
        "auto.create=true",
        "task.restart.enable=false",
        "transforms=unwrap",
        "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
    ];

    private static readonly string[] Replica = ["insert.mode=upsert", "pk.mode=record_key", "delete.enabled=true", "retry.backoff.ms=50"];

    private TestBroker _broker = null!;
    private ConnectNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await TestBroker.StartAsync(new() { Properties = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "1" } });
        var properties = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = _broker.BootstrapServers,
            ["group.id"] = "workers",
            ["listeners"] = "http://127.0.0.1:0",
            ["key.converter"] = "org.apache.kafka.connect.json.JsonConverter",
            ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
            ["heartbeat.interval.ms"] = "50",
            ["consumer.metadata.max.age.ms"] = "200",
            ["offset.storage.partitions"] = "1",
            ["status.storage.partitions"] = "1",
        };
        foreach (var store in (string[])["offset", "config", "status"])
            (properties[$"{store}.storage.topic"], properties[$"{store}.storage.replication.factor"]) = ($"connect-{store}", "1");
        var plugins = new PluginSet();
        foreach (var plugin in CdcPlugins.All.Concat(JdbcPlugins.All))
            plugins.Connectors.Add(plugin);
        _node = await ConnectNode.StartAsync(WorkerConfig.Distributed(properties), new PluginCatalog().With(plugins), ClientEnvironment.ForProgram(), default);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Theory]
    [InlineData("postgres")]
    [LongScenarioData("mariadb")]
    [LongScenarioData("mysql")]
    public async Task A_table_that_is_captured_into_the_input_is_rejected_even_if_errors_are_tolerated(string server)
    {
        var database = await servers.CreateAsync(server, Notes);
        var topic = $"topics={database.Name}.{database.Namespace}.notes";
        await CaptureAsync(database, $"table.include.list={database.Namespace}.notes");

        await SinkAsync(database, topic, "errors.tolerance=all");

        Assert.Contains("the connector source copies that table", await FailureAsync());
        await SinkAsync(database, topic, "table.name.format=copy");
        await AwaitRowsAsync(database, "copy", 1);
        Assert.Equal(["1"], await database.QueryAsync("select count(*) from notes"));
    }

    [Theory]
    [InlineData("postgres", "postgres")]
    [LongScenarioData("mysql", "mariadb")]
    public async Task A_table_of_the_same_name_in_another_database_is_written(string from, string to)
    {
        var (source, target) = (await servers.CreateAsync(from, Notes), await servers.CreateAsync(to, ""));
        if (!target.IsPostgreSql)
            await target.QueryAsync($"create database if not exists {source.Name}; grant all on {source.Name}.* to {target.Name}");
        await CaptureAsync(source);

        await SinkAsync(target, $"topics={source.Name}.{source.Namespace}.notes");

        await AwaitRowsAsync(target, $"{source.Namespace}.notes", 1);
    }

    [Fact]
    public async Task A_new_table_whose_routed_topic_matches_the_pattern_is_not_created()
    {
        var database = await servers.CreateAsync("postgres", Notes);
        await CaptureAsync(
            database,
            "transforms=route",
            "transforms.route.type=org.apache.kafka.connect.transforms.RegexRouter",
            @"transforms.route.regex=.*\.(.*)",
            "transforms.route.replacement=db_$1"
        );

        await SinkAsync(database, "topics.regex=db_.*");

        Assert.Contains("to the topic db_db_notes", await FailureAsync());
        Assert.Equal(["0"], await database.QueryAsync("select count(*) from pg_tables where tablename = 'db_notes'"));
    }

    [Fact]
    public async Task A_running_sink_stops_when_a_JDBC_source_starts_to_read_its_table_and_continues_when_that_source_is_stopped()
    {
        var database = await servers.CreateAsync("postgres", Notes + "create table copy (id int, body text);");
        await JdbcSourceAsync("first", "notes");
        await SinkAsync(database, "topics=notes,copy", "table.name.format=copy", "transforms=", "task.restart.enable=true", "task.restart.backoff.ms=200");
        await AwaitRowsAsync(database, "copy", 1);

        await JdbcSourceAsync("second", "copy");

        Assert.Contains("the connector second copies that table", await FailureAsync());
        Assert.Equal(["1"], await database.QueryAsync("select count(*) from copy"));
        await _node.Herder.SetTargetAsync("second", TargetState.Stopped, default);
        await AwaitRowsAsync(database, "copy", 2);

        Task JdbcSourceAsync(string name, string table) =>
            PutAsync(
                name,
                Connection(database, "localhost"),
                ["connector.class=JdbcSource", "mode=bulk", "poll.interval.ms=600000", "topic.prefix=", $"table.whitelist={table}"]
            );
    }

    [Fact]
    public async Task A_database_in_table_name_format_must_be_that_of_the_connection()
    {
        var database = await servers.CreateAsync("postgres", Notes);
        var topic = $"topics={database.Name}.public.notes";
        await CaptureAsync(database, "table.include.list=public.notes");

        await SinkAsync(database, topic, "table.name.format=archive.public.copy", "errors.tolerance=all");

        Assert.Contains($"of the database archive, but the connection's database is {database.Name}", await FailureAsync());
        await SinkAsync(database, topic, $"table.name.format={database.Name}.public.copy");
        await AwaitRowsAsync(database, "copy", 1);
    }

    [Theory]
    [InlineData("another sink", "the connector other writes to the same destination")]
    [InlineData("another sink of another database", null)]
    [InlineData("another source", "both write to the topic")]
    public async Task A_truncation_is_applied_only_if_no_other_connector_feeds_the_table(string peer, string? obstacle)
    {
        const string Table = "create table t (id int primary key);";
        var database = await servers.CreateAsync(
            "postgres",
            $"{Table} create table u (like t including all); insert into t values (1); insert into u values (2)"
        );
        var (copy, other) = (await servers.CreateAsync("postgres", Table), await servers.CreateAsync("postgres", $"{Table} insert into t values (2)"));
        string[] replica = ["table.name.format=t", .. Replica];
        await CaptureAsync(database);
        await SinkAsync(copy, [$"topics={database.Name}.public.t", .. replica]);
        await AwaitRowsAsync(copy, "t", 1);
        if (peer == "another source")
            await PutAsync("other", other.Config($"topic.prefix={database.Name}"), ["connector.class=PostgresConnector"]);
        else
            await PutAsync("other", Connection(obstacle is null ? other : copy, "localhost"), [.. Sink, $"topics={database.Name}.public.u", .. replica]);
        await AwaitRowsAsync(copy, "t", obstacle is null ? 1 : 2);

        await database.QueryAsync("truncate t; insert into t values (3), (4)");

        await AwaitRowsAsync(copy, "t", obstacle is null ? 2 : 4);
        await Wait.UntilAsync("the status is up to date", () =>
            Task.FromResult(_node.Herder.StatusOf("sink").Tasks.GetValueOrDefault(0) is { } task && Regex.IsMatch(task.Trace ?? "", obstacle ?? "^$"))
        );
    }

    [Theory]
    [InlineData("postgres", Partitions + "create table u partition of t for values in (2); create table v partition of t default", "t", true)]
    [InlineData("postgres", Partitions + "create table u partition of t for values in (2); create table v partition of t default", "v", false)]
    [InlineData("mariadb", "create table t (id int primary key); create view u as select * from t", "t", true)]
    [LongScenarioData("postgres", "create table t (id int primary key); create table u (primary key (id)) inherits (t)", "t", true)]
    [LongScenarioData("postgres", "create table u (id int primary key); create view t as select * from u", "t", true)]
    public async Task A_truncation_is_not_applied_to_a_table_that_shares_rows_with_that_of_another_sink(string server, string tables, string own, bool isShared)
    {
        var database = await servers.CreateAsync(
            "postgres",
            "create table t (id int primary key); create table u (like t including all); insert into t values (1); insert into u values (2)"
        );
        var copy = await servers.CreateAsync(server, tables);
        await CaptureAsync(database);
        await SinkAsync(copy, [$"topics={database.Name}.public.t", $"table.name.format={own}", .. Replica]);
        await PutAsync("other", Connection(copy, "localhost"), [.. Sink, $"topics={database.Name}.public.u", "table.name.format=u"]);
        await AwaitRowsAsync(copy, "t", 2);

        await database.QueryAsync("truncate t; insert into t values (3), (4)");

        await AwaitRowsAsync(copy, "t where id > 2", 2);
        Assert.Equal(isShared ? ["1", "2"] : (string[])["2"], await copy.QueryAsync("select id from t where id < 3 order by id"));
        await AwaitDifferenceAsync(isShared ? "the connector other writes to the same destination" : "^$");
    }

    [Fact]
    public async Task A_replica_that_lacks_its_snapshot_or_was_dropped_is_reported_until_its_table_is_copied_again()
    {
        var database = await servers.CreateAsync("postgres", "create table t (id int primary key); insert into t values (1), (2)");
        var (copy, topic) = (await servers.CreateAsync("postgres", ""), $"{database.Name}.public.t");
        await CaptureAsync(database);
        await using var admin = new AdminClient(new() { BootstrapServers = [_broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        await Wait.UntilAsync("the snapshot is deleted", async () =>
            _node.Herder.IsKnown("source")
            && _node.Herder.StatusOf("source").Tasks.GetValueOrDefault(0)?.Records?.Delivered == 2
            && (await admin.DeleteRecordsAsync(new Dictionary<Protocol.TopicPartition, long> { [new(topic, 0)] = 2 })).Values.Single().IsSuccess
        );

        await SinkAsync(copy, [$"topics={topic}", "table.name.format=t", .. Replica]);

        await AwaitDifferenceAsync("lacks earlier rows.*have expired.*rebuild.tables");
        await _node.Herder.SetTargetAsync("sink", TargetState.Paused, default);
        await Wait.UntilAsync("the sink pauses", () => Task.FromResult(_node.Herder.StatusOf("sink").Tasks[0].State == RunState.Paused));
        await AwaitDifferenceAsync("lacks earlier rows");
        await _node.Herder.SetTargetAsync("sink", TargetState.Started, default);
        await RebuildAsync(1, rows: 2);

        await copy.QueryAsync("drop table t");
        await database.QueryAsync("insert into t values (3)");

        await AwaitRowsAsync(copy, "t", 1);
        await AwaitDifferenceAsync("lacks earlier rows.*was dropped");
        await RebuildAsync(2, rows: 3);

        async Task RebuildAsync(int request, int rows)
        {
            await CaptureAsync(database, $"rebuild.tables=public.t@{request}");
            await AwaitRowsAsync(copy, "t", rows);
            await AwaitDifferenceAsync("^$");
        }
    }

    [Theory]
    [InlineData("$0")]
    [InlineData("$0.renamed")]
    public async Task A_source_whose_offsets_were_reset_reports_its_tables_until_they_are_rebuilt(string topic)
    {
        var database = await servers.CreateAsync("postgres", "create table t (id int primary key); insert into t values (1), (2)");
        var copy = await servers.CreateAsync("postgres", "");
        string[] route = topic == "$0" ? [] : ["transforms=r", "transforms.r.type=RegexRouter", "transforms.r.regex=.+", $"transforms.r.replacement={topic}"];
        await CaptureAsync(database, route);
        await SinkAsync(copy, [$"topics={topic.Replace("$0", $"{database.Name}.public.t")}", "table.name.format=t", .. Replica]);
        await AwaitRowsAsync(copy, "t", 2);
        await AwaitDifferenceAsync("^$", "source");
        await _node.Herder.SetTargetAsync("source", TargetState.Stopped, default);
        await database.QueryAsync("delete from t where id = 1");
        using var http = new HttpClient();
        await Wait.UntilAsync("the offsets are reset", async () =>
        {
            using var response = await http.DeleteAsync($"{_node.Addresses.First().TrimEnd('/')}/connectors/source/offsets");
            return response.IsSuccessStatusCode;
        });

        await _node.Herder.SetTargetAsync("source", TargetState.Started, default);

        await AwaitDifferenceAsync("events from before the snapshot.*rebuild.tables=public.t@1", "source");
        await Wait.UntilAsync("the snapshot is written", () =>
            Task.FromResult(_node.Herder.StatusOf("source").Tasks.GetValueOrDefault(0)?.Records?.Delivered > 0)
        );
        await CaptureAsync(database, ["rebuild.tables=public.t@1", .. route]);
        await AwaitRowsAsync(copy, "t", 1);
        await AwaitDifferenceAsync("^$", "source");
    }

    [Fact]
    public async Task The_backlog_of_a_partition_does_not_overwrite_the_newer_values_of_an_added_one()
    {
        var database = await servers.CreateAsync("postgres", "create table t (id int primary key, v int); insert into t select generate_series(1, 20), 0");
        var (copy, topic) = (await servers.CreateAsync("postgres", ""), $"{database.Name}.public.t");
        await CaptureAsync(database);
        await using var admin = new AdminClient(new() { BootstrapServers = [_broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        await AwaitRecordsAsync(1, 20);

        // The partitions must not seem to have started together.
        await database.QueryAsync(string.Concat(Enumerable.Repeat("update t set v = v + 1;", 9)) + "select pg_sleep(1.1)");
        await AwaitRecordsAsync(1, 200);
        Assert.True((await admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [topic] = new(2) }))[topic].IsSuccess);
        await AwaitRecordsAsync(2, 200);
        await _node.Herder.SetTargetAsync("source", TargetState.Stopped, default);
        await Wait.UntilAsync("the source stops", () => Task.FromResult(_node.Herder.StatusOf("source").Tasks.Count == 0));
        await database.QueryAsync("update t set v = -1");
        await _node.Herder.SetTargetAsync("source", TargetState.Started, default);
        await AwaitRecordsAsync(2, 220);

        // The first partition's task is the slower one.
        await copy.QueryAsync(
            """
            create table t (id int primary key, v int);
            create function slow() returns trigger language plpgsql as $$ begin perform pg_sleep(0.01); return new; end $$;
            create trigger slow before insert on t for each row when (new.v >= 0) execute procedure slow()
            """
        );
        await SinkAsync(copy, [$"topics={topic}", "table.name.format=t", "tasks.max=2", "consumer.override.max.poll.records=20", .. Replica]);

        await Wait.UntilAsync("the sink has caught up", async () => await copy.QueryAsync("select count(*) from t where v = -1") is ["20"]);

        Task AwaitRecordsAsync(int partitions, int count) => Wait.UntilAsync($"the topic has {count} records", async () =>
            {
                var latest = Enumerable.Range(0, partitions).ToDictionary(index => new Protocol.TopicPartition(topic, index), _ => OffsetSpec.Latest);
                var ends = (await admin.ListOffsetsAsync(latest)).Values;
                return ends.All(end => end.IsSuccess) && ends.Sum(end => end.Value.Offset) >= count;
            });
    }

    private static Dictionary<string, string> Connection(TestDatabase database, string host) =>
        new()
        {
            ["connection.url"] = $"jdbc:{(database.IsPostgreSql ? "postgresql" : "mysql")}://{host}:{database.Server.Port}/{database.Name}",
            ["connection.user"] = database.Name,
            ["connection.password"] = DatabaseServer.Password,
        };

    private static Task AwaitRowsAsync(TestDatabase database, string table, int count) =>
        Wait.UntilAsync($"{table} has {count} rows", async () =>
            (await database.Server.RunAsync(database.Name, $"select count(*) from {table}")).Lines.SequenceEqual([$"{count}"])
        );

    private Task CaptureAsync(TestDatabase database, params string[] settings)
    {
        var plugin = CdcPlugins.All.Single(plugin => plugin.ClassName.Contains($".{database.Server.Kind.Name}.", StringComparison.Ordinal));
        return PutAsync("source", database.Config(settings), [$"connector.class={plugin.ClassName}"]);
    }

    private Task AwaitDifferenceAsync(string pattern, string name = "sink") => Wait.UntilAsync($"the {name}'s difference matches {pattern}", async () =>
        {
            using var http = new HttpClient();
            using var response = await http.GetAsync($"{_node.Addresses.First().TrimEnd('/')}/connectors/{name}/tasks/0/status");
            var status = System.Text.Json.Nodes.JsonNode.Parse(await response.Content.ReadAsStringAsync());
            return response.IsSuccessStatusCode && Regex.IsMatch($"{status!["replica_differs"]}", pattern);
        });

    private Task SinkAsync(TestDatabase database, params string[] settings) => PutAsync("sink", Connection(database, "127.0.0.1"), [.. Sink, .. settings]);

    private async Task PutAsync(string name, Dictionary<string, string> config, string[] settings)
    {
        foreach (var pair in settings.Append($"name={name}").Select(setting => setting.Split('=', 2)))
            config[pair[0]] = pair[1];
        await _node.Herder.PutAsync(name, config, null, mayReplace: true, default);
    }

    private async Task<string?> FailureAsync()
    {
        Status? status = null;
        await Wait.UntilAsync("the sink fails", () =>
            Task.FromResult(_node.Herder.IsKnown("sink") && (status = _node.Herder.StatusOf("sink").Tasks.GetValueOrDefault(0)) is { State: RunState.Failed })
        );
        return status!.Trace;
    }
}
