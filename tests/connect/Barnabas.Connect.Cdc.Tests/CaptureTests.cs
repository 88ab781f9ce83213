using Barnabas.Connect.Cdc.Config;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>The behavior that all servers share.</summary>
public sealed class CaptureTests(Servers servers)
{
    private const string SignalTable = "create table signals (id varchar(42) primary key, type varchar(32) not null, data varchar(2048));";

    public static TheoryData<string> All => LongScenario.IsIncluded ? ["postgres", "mysql", "mariadb"] : ["postgres", "mysql"];

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_restart_within_a_snapshot_or_a_transaction_neither_repeats_nor_omits_an_event(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (a int, b varchar(300), primary key (b, a));");
        await database.QueryAsync($"insert into t select n, concat('it''s ', n % 3, repeat('x', 200)) from {database.Numbers(300)}");
        await using var capture = new TestCapture(database, "max.batch.size=70", "snapshot.fetch.size=100", "provide.transaction.metadata=true");
        await ReadWithRestartsAsync(300);
        await database.QueryAsync(
            $"begin; insert into t select n + 300, repeat('y', 200) from {database.Numbers(300)}; update t set a = 601 where a = 1; commit;"
        );
        await ReadWithRestartsAsync(602);
        await database.QueryAsync("insert into t values (602, '')");
        await capture.PollUntilAsync(() => capture.Events.Count >= 603);

        var ids = capture.Events.Where(change => change.Get("op") is not "d").Select(change => (int)((Struct)change.Get("after")!).Get("a")!);
        Assert.Equal(Enumerable.Range(1, 602), ids.Order());
        var orders = capture.Events[300..602].Select(change => (long)((Struct)change.Get("transaction")!).Get("total_order")!);
        Assert.Equal(Enumerable.Range(1, 302).Select(order => (long)order), orders);

        async Task ReadWithRestartsAsync(int total)
        {
            for (int count; (count = capture.Events.Count) < total; )
            {
                await capture.RestartAsync();
                await capture.PollUntilAsync(() => capture.Events.Count > count);
            }
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_row_that_is_deleted_during_an_interrupted_snapshot_gets_a_delete_event(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key); insert into t values (1), (2), (3), (4);");
        await using var capture = new TestCapture(database, "max.batch.size=1", "include.schema.changes=false");
        await capture.RestartAsync();
        Assert.Equal(["r {'id':1}"], await capture.TakeAsync(1));
        await capture.DisposeAsync();
        await database.QueryAsync("delete from t where id = 1");

        await capture.RestartAsync();

        Assert.Equal(["r {'id':2}", "r {'id':3}", "r {'id':4}", "d {'id':1}"], await capture.TakeAsync(4));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task An_incremental_snapshot_of_a_table_that_was_added_later_resumes_and_converges_under_writes(string server)
    {
        var database = await servers.CreateAsync(server, $"{SignalTable} create table t (id int primary key, v int); create table first (id int primary key);");
        await database.QueryAsync($"insert into t select n, 0 from {database.Numbers(400)}");
        var (schema, signals) = (database.Namespace, $"signal.data.collection={database.Namespace}.signals");
        await using var capture = await TestCapture.StartAsync(
            database,
            signals,
            "incremental.snapshot.chunk.size=20",
            $"table.include.list={schema}.first",
            $"snapshot.include.collection.list={schema}.first"
        );
        await capture.RestartAsync($"table.include.list={schema}.first,{schema}.t");
        await database.QueryAsync($$"""insert into signals values ('1', 'execute-snapshot', '{"data-collections": ["{{schema}}.t"]}')""");

        var random = new Random(TestSeeds.First);
        var changes = Enumerable
            .Range(1, 300)
            .Select(n => random.Next(1, 401) is var id && n % 5 == 0 ? $"delete from t where id = {id};" : $"update t set v = {n} where id = {id};");
        var writing = database.QueryAsync(string.Concat(changes));
        await capture.PollUntilAsync(() => capture.Changes.Exists(change => change[0] == 'r'));
        await capture.RestartAsync($"table.include.list={schema}.first,{schema}.t");
        await capture.PollUntilAsync(() => !capture.Offset!.ContainsKey("incremental_tables"));
        await writing;
        await database.QueryAsync("insert into first values (1)");
        await capture.PollUntilAsync(() => capture.Changes.Contains("c {'id':1}"));

        var copy = new SortedDictionary<int, int?>();
        foreach (var change in capture.Events.SkipLast(1))
            copy[(int)((Struct)(change.Get("after") ?? change.Get("before"))!).Get("id")!] = (int?)(change.Get("after") as Struct)?.Get("v");
        Assert.Equal(
            await database.QueryAsync("select id, v from t order by id"),
            copy.Where(row => row.Value is not null).Select(row => $"{row.Key}|{row.Value}")
        );
        Assert.Distinct(capture.Changes.Where(change => change[0] == 'r'));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task An_invalid_signal_causes_a_warning_and_later_signals_work(string server)
    {
        var database = await servers.CreateAsync(server, $"{SignalTable} create table t (id int primary key); insert into t values (1), (2);");
        string[] settings = [$"signal.data.collection={database.Namespace}.signals", "table.include.list=.*\\.t", "snapshot.mode=no_data"];
        await using var capture = await TestCapture.StartAsync(database, settings);

        await database.QueryAsync(
            """
            insert into signals values ('1', 'execute-snapshot', '{');
            insert into signals values ('2', 'execute-snapshot', '{"data-collections": [".*"], "additional-condition": "missing = 1"}');
            insert into signals values ('3', 'execute-snapshot',
                '{"data-collections": [".*"], "additional-conditions": [{"data-collection": ".*t", "filter": "id = 2"}]}');
            """
        );

        Assert.Equal(["r {'id':2}"], await capture.TakeAsync(1));
        Assert.Matches("(?s)Ignored the signal.*Abandoned the incremental snapshot.*missing", capture.Warnings);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Keys_of_Debezium_1_filter_mask_and_rekey_columns(string server)
    {
        const string Row = "'secret', 'abcdef', 'test', 'Anne'";
        var database = await servers.CreateAsync(
            server,
            $"create table t (id int primary key, hidden int, masked text, cut text, h1 varchar(12), h2 varchar(12)); insert into t values (1, 1, {Row});"
                + "create table other (id int primary key); insert into other values (1);"
        );
        var table = $"{database.Namespace}.t";
        await using var capture = await TestCapture.StartAsync(
            database,
            $"table.whitelist={table}",
            $"column.blacklist={table}.hidden",
            $"column.mask.with.3.chars={table}.masked",
            $"column.truncate.to.2.chars={table}.cut",
            $"column.mask.hash.SHA-256.with.salt.CzQMA0cB5K={table}.h1",
            $"column.mask.hash.v2.SHA-256.with.salt.CzQMA0cB5K={table}.h2",
            $"message.key.columns={table}:hidden,id",
            "heartbeat.interval.ms=50",
            "heartbeat.topics.prefix=beats"
        );
        await database.QueryAsync($"insert into t values (2, 7, {Row})");
        await capture.PollUntilAsync(() => capture.Events.Count == 2 && capture.Records.Exists(record => record.Topic == $"beats.{database.Name}"));

        Assert.Equal("{'hidden':7,'id':2}", capture.Json(capture.Records.Last(record => record.Topic.EndsWith(".t", StringComparison.Ordinal)).Key));
        const string Values = "'masked':'***','cut':'ab','h1':'8e68c68edbba','h2':'b76a43f0bc28'}";
        Assert.Equal([$"r {{'id':1,{Values}", $"c {{'id':2,{Values}"], capture.Changes);
    }

    [Theory]
    [InlineData("postgres", "t_1", "create table t_1 partition of t default", "partition by list (id)")]
    [InlineData("postgres", "t_1", "create table t_1 partition of t default; alter table t detach partition t_1", "partition by list (id)")]
    [InlineData("mariadb", "_t_new", "create table _t_new like t", "")]
    public async Task Masks_and_column_filters_cover_partitions_and_the_copy_of_an_online_schema_change(string server, string copy, string ddl, string options)
    {
        var database = await servers.CreateAsync(
            server,
            $"create table t (id int primary key, a text, b text) {options}; {ddl}; insert into {copy} values (1, 'secret', 'secret');"
        );
        var table = $"{database.Namespace}.t";
        await using var capture = await TestCapture.StartAsync(database, $"column.mask.with.3.chars={table}.a,t.typo", $"column.exclude.list={table}.b");
        await database.QueryAsync($"insert into {copy} values (2, 'secret', 'secret')");

        Assert.Equal(["r {'id':1,'a':'***'}", "c {'id':2,'a':'***'}"], await capture.TakeAsync(2));
        Assert.Contains("hide nothing: t.typo.", capture.Warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("email", "record keys are not masked", "message.key.columns=public.t:n", "r {'email':'***','n':1,'born':1}")]
    [InlineData("born", "its type is", "column.exclude.list=public.t.born", "r {'email':'secret','n':1}")]
    public async Task A_mask_that_cannot_hide_its_column_fails_the_task_before_any_event(string column, string reason, string remedy, string expected)
    {
        var database = await servers.CreateAsync(
            "postgres",
            "create table t (email text primary key, n int not null, born date); insert into t values ('secret', 1, '1970-01-02');"
        );
        await using var capture = new TestCapture(database, $"column.mask.with.3.chars=public.t.{column}");
        await capture.RestartAsync();

        Assert.Contains($"public.t.{column} would be published, because {reason}", await capture.FailureAsync(), StringComparison.Ordinal);
        Assert.Empty(capture.Events);

        await capture.RestartAsync(remedy);
        Assert.Equal([expected], await capture.TakeAsync(1));
    }

    [Fact]
    public async Task A_unique_key_with_a_null_is_no_record_key()
    {
        var database = await servers.CreateAsync("postgres", "create table t (e int unique); insert into t values (1), (null);");

        await using var capture = await TestCapture.StartAsync(database);

        Assert.Equal(["{'e':1}", "null"], capture.Records.Select(record => capture.Json(record.Key)));
    }

    [Theory]
    [InlineData("postgres", "alter role NAME nosuperuser", "ALTER ROLE NAME REPLICATION;")]
    [InlineData("postgres", "alter role NAME nosuperuser", "GRANT SELECT ON \"public\".\"t\" TO NAME;")]
    [InlineData("postgres", "alter role NAME nosuperuser replication", "CREATE PUBLICATION \"dbz_publication\" FOR TABLE ONLY \"public\".\"t\"")]
    [InlineData("postgres", "alter role NAME password 'other'", "rejected the login")]
    [InlineData("mysql", "revoke replication slave on *.* from NAME", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO 'NAME'@'%';")]
    [InlineData("mariadb", "revoke replication slave on *.* from NAME", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO 'NAME'@'%';")]
    [InlineData("mariadb", "revoke replication client on *.* from NAME", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO 'NAME'@'%';")]
    public async Task Validation_prints_the_statement_that_grants_a_missing_privilege(string server, string change, string remedy)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key);");
        await database.QueryAsync(change.Replace("NAME", database.Name, StringComparison.Ordinal));
        var connector = new CdcConnector(database.Server.Kind);

        // A server that responds too slowly passes the validation.
        IReadOnlyDictionary<string, string> errors = new Dictionary<string, string>();
        await Wait.UntilAsync("the validation fails", async () => (errors = await Task.Run(() => connector.ValidateTogether(database.Config()))).Count > 0);

        Assert.Contains(remedy.Replace("NAME", database.Name, StringComparison.Ordinal), errors["database.hostname"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("converters", "boolean")]
    [InlineData("signal.enabled.channels", "source,kafka")]
    [InlineData("topic.naming.strategy", "com.example.Strategy")]
    [InlineData("table.exclude.list", "b")]
    [InlineData("column.mask.with.many.chars", "a.b.c")]
    [InlineData("slot.name", "Upper-Case")]
    [InlineData("topic.prefix", "a b")]
    [InlineData("skipped.operations", "x")]
    public void An_invalid_or_unsupported_setting_is_rejected_under_its_key(string key, string value)
    {
        var config = new Dictionary<string, string>(Minimal) { ["table.include.list"] = "a", [key] = value };

        Assert.Equal([key], new CdcConnector(PostgreSql.PostgreSqlDatabase.Kind).ValidateTogether(config).Keys);
    }

    [Fact]
    public void A_signal_topic_is_accepted_if_its_channel_is_not_enabled() =>
        Assert.Empty(
            new CdcConnector(PostgreSql.PostgreSqlDatabase.Kind).ValidateTogether(new Dictionary<string, string>(Minimal) { ["signal.kafka.topic"] = "s" })
        );

    [Fact]
    public void The_server_name_of_Debezium_1_is_the_prefix_and_selects_Avro_names()
    {
        var config = new CdcConfig(PostgreSql.PostgreSqlDatabase.Kind, Minimal);

        Assert.Equal(("my-server", "avro"), (config.Prefix, config.Choice("schema.name.adjustment.mode")));
    }

    private static Dictionary<string, string> Minimal =>
        new()
        {
            ["database.hostname"] = "localhost",
            ["database.port"] = $"{FreePorts.Next()}",
            ["database.user"] = "u",
            ["database.dbname"] = "d",
            ["database.server.name"] = "my-server",
        };
}
