using System.Text.RegularExpressions;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>PostgreSQL's log has no DDL statements, so migrations are found by comparing the catalog with an earlier state.</summary>
public sealed class PostgreSqlMigrationTests(Servers servers)
{
    private const string Quick = "status.update.interval.ms=50";
    private const string Repair = "rebuild.tables=*.*";
    private const string ViaRoot = "publish.via.partition.root=true";
    private const string Table = """
        create type mood as enum ('low'); create table t (id int primary key, v int not null, s varchar(5), m mood); insert into t values (1, 1, 'a', 'low');
        """;

    private const string Partitioned = """
        create table t (id int primary key) partition by list (id); create table t_1 partition of t for values in (1);
        create table other partition of t for values in (2); insert into t values (1), (2);
        """;

    [Theory]
    [InlineData("alter table t add c text default 'x' not null; alter table t alter c drop default", "the column c was added with a default")]
    [InlineData("alter table t add c float default random()", "the column c was added with a default")]
    [LongScenarioData("alter table t add c int default 1; vacuum full t", "the column c was added with a default")]
    [InlineData("alter table t alter v type int using v * 100", "the column v was rewritten")]
    [LongScenarioData("delete from t; alter table t alter v type timestamp using null", "the column v was rewritten")]
    [InlineData("alter table t rename v to w", "the column w was renamed")]
    [InlineData("alter table t add c int; update t set c = 1; alter table t rename c to d", "the column d was renamed")]
    [LongScenarioData("alter table t drop s; alter table t add s text", "the column s was added after a column was dropped")]
    [LongScenarioData("alter type mood rename value 'low' to 'sad'", "a label of the column m was renamed")]
    [LongScenarioData("alter type mood rename value 'low' to 'sad'; alter type mood add value 'low' before 'sad'", "a label of the column m was renamed")]
    [LongScenarioData("alter table t set unlogged; update t set v = 2; alter table t set logged", "may have been unlogged.*To rebuild")]
    [LongScenarioData("alter table t alter id type bigint using id + 1", "the column id was widened")]
    [LongScenarioData("alter table t alter s type text using upper(s)", "the column s was rewritten")]
    [LongScenarioData("alter table t alter v type numeric(5,2)", "the column v was rewritten")]
    [LongScenarioData("alter table t drop constraint t_pkey, add primary key (v)", @"its key changed to \(v\).*To rebuild")]
    [LongScenarioData("alter table t rename to u; delete from u; alter table u rename to t", "it was renamed to public.u.*To rebuild")]
    [LongScenarioData("drop table t; create table t (id int primary key)", "it was replaced.*To rebuild")]
    public async Task A_migration_that_changes_rows_while_the_task_is_stopped_is_reported_until_the_table_is_copied(string migration, string reason)
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.DisposeAsync();
        await database.QueryAsync(migration);

        // This setting prevents the automatic copy, which would end the report.
        await capture.RestartAsync("snapshot.mode=no_data");
        await capture.PollUntilAsync(() => Regex.IsMatch(capture.Warnings ?? "", $@"public\.\w \(.*{reason}"));
        await SettleAsync(capture, database);
        await capture.RestartAsync(Repair);
        await SettleAsync(capture, database);

        Assert.Null(capture.Warnings);
    }

    [Fact]
    public async Task An_added_generated_column_that_is_not_published_remains_in_the_status_after_a_copy_until_it_is_excluded()
    {
        var database = await servers.CreateAsync("postgres", Table + "create publication dbz_publication for all tables;");
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await database.QueryAsync("alter table t add g int generated always as (v * 2) stored");
        await SettleAsync(capture, database);

        await capture.RestartAsync(Repair);
        await SettleAsync(capture, database);
        Assert.Matches(@"generated columns.*public\.t\.g\b", capture.Warnings);

        await capture.RestartAsync("column.exclude.list=public.t.g");
        await SettleAsync(capture, database);
        Assert.Null(capture.Warnings);
    }

    [Theory]
    [InlineData(Table, "alter table t add c int; update t set c = 1; alter table t alter s type text, alter v drop not null, drop m; create index on t (v)")]
    [InlineData(Table, "alter table t alter v set default 3; vacuum full; cluster t using t_pkey; alter type mood add value 'high'")]
    [LongScenarioData(Table, "alter table t add hidden int default 1", "column.exclude.list=public.t.hidden")]
    [LongScenarioData(Table + "create publication dbz_publication for table t (id, s);", "update t set v = 2; alter table t add c int default 1")]
    [InlineData(Partitioned, "vacuum full; create table t_3 partition of t default; insert into t values (3)", ViaRoot)]
    [LongScenarioData(Partitioned, "truncate t; insert into t values (1)", ViaRoot)]
    public async Task A_migration_that_changes_no_captured_value_without_an_event_is_not_reported(string tables, string migration, params string[] settings)
    {
        var database = await servers.CreateAsync("postgres", tables);
        await using var capture = await TestCapture.StartAsync(database, [Quick, .. settings]);
        await capture.DisposeAsync();
        await database.QueryAsync(migration);

        await capture.RestartAsync();
        await SettleAsync(capture, database);

        Assert.Null(capture.Warnings);
        Assert.Equal(
            tables == Partitioned ? 2 : 1,
            capture.Events.Count(change => change.Get("op") is "r" && (int)((Struct)change.Get("after")!).Get("id")! < 3)
        );
    }

    [Theory]
    [InlineData("alter table t alter id type bigint", true)]
    [InlineData("update t set v = 2; alter table t alter v type bigint using v::bigint, alter s type text; update t set v = 3", false)]
    [InlineData("alter table t alter v type numeric(12,2)", false)]
    public async Task A_widening_causes_a_copy_or_for_a_key_only_a_note(string migration, bool isKey)
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.DisposeAsync();
        await database.QueryAsync(migration);

        await capture.RestartAsync();
        await SettleAsync(capture, database);

        Assert.Equal(isKey ? "No action is needed" : null, capture.Warnings?[..19]);
        Assert.Equal(isKey ? 1 : 2, capture.Events.Count(change => change.Get("op") is "r"));
    }

    [Theory]
    [InlineData("truncate t_1", "public.t_1 was truncated", "t t,t r", ViaRoot)]
    [InlineData("drop table t_1", "public.t_1 was dropped", "t t,t r", ViaRoot)]
    [InlineData("alter table t detach partition t_1", "public.t_1 was dropped or detached", "t t,t r", ViaRoot, "table.exclude.list=public.t_1")]
    [LongScenarioData(
        "delete from t_1; create table t_3 partition of t default; insert into t values (3); drop table t_3",
        "t_3 was dropped",
        "t t,t r",
        ViaRoot
    )]
    [LongScenarioData("drop table t_1", "public.t_1 (this partition of public.t was dropped", "t_1 t,other r")]
    public async Task Removing_the_rows_of_a_partition_is_reported_until_a_requested_rebuild(
        string migration,
        string reason,
        string events,
        params string[] settings
    )
    {
        var database = await servers.CreateAsync("postgres", Partitioned);
        await using var capture = await TestCapture.StartAsync(database, [Quick, .. settings]);
        await capture.DisposeAsync();
        await database.QueryAsync(migration);
        await capture.RestartAsync();
        await capture.PollUntilAsync(() =>
            capture.Offset!.GetValueOrDefault("stale_tables") is string reports && reports.Contains(reason.Split('(')[^1], StringComparison.Ordinal)
        );
        Assert.Contains(reason, capture.Warnings, StringComparison.Ordinal);
        capture.Records.Clear();

        await capture.RestartAsync(Repair);
        await capture.PollUntilAsync(() => capture.Changes.Contains("r {'id':2}"));

        Assert.Equal(events.Split(','), capture.Events.Select(change => $"{((Struct)change.Get("source")!).Get("table")} {change.Get("op")}"));
        Assert.Null(capture.Warnings);
    }

    [Theory]
    [InlineData("alter table t rename id to k", "{'id':1}")]
    [InlineData("alter table t rename id to k; update t set v = 3; alter table t rename k to l", "{'id':1}", "{'k':1}")]
    [InlineData("alter table t drop constraint t_pkey, add primary key (v); update t set s = 'b'", "{'id':1}", "{'v':2}")]
    [InlineData("alter table t drop id, add id serial primary key; update t set s = 'b'", "{'id':1}", "{'id':1}")]
    [InlineData("drop table t", "{'id':1}")]
    [InlineData(
        "drop table t; create table t (id int primary key); alter table t replica identity full; insert into t values (7); drop table t",
        "{'id':1}",
        "{'id':7}"
    )]
    public async Task A_change_with_a_full_replica_identity_has_the_key_of_its_time(string migration, params string[] keys)
    {
        var database = await servers.CreateAsync("postgres", Table + "alter table t replica identity full;");
        await using var capture = await TestCapture.StartAsync(database, "publication.autocreate.mode=all_tables");
        await capture.TakeAsync(1);
        await capture.DisposeAsync();
        await database.QueryAsync("update t set v = 2;" + migration);

        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count >= keys.Length);

        Assert.Equal(keys, capture.Records.Select(record => capture.Json(record.Key)));
        Assert.All(capture.Records, record => Assert.False(record.KeySchema!.Fields[0].Schema.IsOptional));
    }

    [Fact]
    public async Task A_change_has_the_nullability_and_the_default_of_its_time()
    {
        var database = await servers.CreateAsync("postgres", "create table t (id int primary key, v int default 1);");
        await using var capture = await TestCapture.StartAsync(database);
        await capture.DisposeAsync();
        await database.QueryAsync("insert into t values (1); alter table t alter v set default 2, alter v set not null; insert into t values (2);");

        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count == 2);

        var fields = capture.Events.Select(change => ((Struct)change.Get("after")!).Schema.Field("v")!.Schema);
        Assert.Equal(["True 1", "False 2"], fields.Select(field => $"{field.IsOptional} {field.DefaultValue}"));
    }

    [Fact]
    public async Task The_schema_of_an_enum_allows_a_label_that_was_added_or_has_since_been_renamed()
    {
        var database = await servers.CreateAsync("postgres", "create type mood as enum ('a'); create table t (id int primary key, m mood, ms mood[]);");
        await using var capture = await TestCapture.StartAsync(database);
        await database.QueryAsync("insert into t values (1, 'a', null)");
        await capture.TakeAsync(1);
        await database.QueryAsync("alter type mood add value 'b'; insert into t values (2, null, '{b}');");
        await capture.PollUntilAsync(() => capture.Events.Count == 1);
        await capture.DisposeAsync();
        await database.QueryAsync("insert into t values (3, 'a', null); alter type mood rename value 'a' to 'c';");

        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count == 2);

        var schemas = capture.Events.ConvertAll(change => ((Struct)change.Get("after")!).Schema);
        Assert.Equal("a,b", schemas[0].Field("ms")!.Schema.ValueSchema!.Parameters!["allowed"]);
        Assert.Equal("c,b,a", schemas[1].Field("m")!.Schema.Parameters!["allowed"]);
    }

    [Fact]
    public async Task An_offset_without_table_definitions_continues_and_gains_them()
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.DisposeAsync();
        capture.Offset = capture.Offset!.Where(field => !field.Key.StartsWith("catalog_", StringComparison.Ordinal)).ToDictionary();
        await database.QueryAsync("update t set v = 2");

        await capture.RestartAsync();
        await SettleAsync(capture, database);
        Assert.Equal(["r", "u"], capture.Events.Select(change => change.Get("op")));
        Assert.Null(capture.Warnings);
        await database.QueryAsync("alter table t rename v to w");

        await capture.PollUntilAsync(() => capture.Changes.Contains("r {'id':1,'w':2,'s':'a','m':'low'}"));
    }

    [Theory]
    [InlineData("", "alter table t rename a to b")]
    [InlineData("partition by list (id); create table t_1 partition of t default", "alter table t alter a type bigint")]
    [InlineData("", "begin; create table n (like t including all); insert into n table t; drop table t; alter table n rename to t; commit")]
    public async Task A_migration_does_not_wait_for_the_end_of_a_snapshot_which_still_copies_every_row(string partitions, string statements)
    {
        const int Rows = 400;
        var database = await servers.CreateAsync(
            "postgres",
            $"create table s (id int); create table t (id int primary key, a int) {partitions}; insert into t select generate_series(1, {Rows}), 0;"
        );
        await using var capture = new TestCapture(database, "max.batch.size=1", "snapshot.fetch.size=1", ViaRoot, "table.include.list=public.[st]");
        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count > 0);

        // The delay makes the snapshot slow.
        var migration = database.QueryAsync($"drop table s; {statements}");
        while (await Task.WhenAny(migration, Task.Delay(100, TestContext.Current.CancellationToken)) != migration)
            await capture.PollAsync();
        await migration;
        Assert.InRange(capture.Events.Count, 1, Rows - 1);
        await capture.PollUntilAsync(() => !capture.Offset!.ContainsKey("snapshot"));

        Assert.Equal(Enumerable.Range(1, Rows), capture.Events.Select(change => (int)((Struct)change.Get("after")!).Get("id")!).Distinct());
    }

    // Waits until a survey that started after a new transaction has been applied, and no description from the log awaits the next one.
    internal static async Task SettleAsync(TestCapture capture, TestDatabase database)
    {
        if (!database.IsPostgreSql)
            return;
        var transaction = long.Parse((await database.QueryAsync("select txid_current()"))[0], System.Globalization.CultureInfo.InvariantCulture);
        await capture.PollUntilAsync(() => capture.Offset!.GetValueOrDefault("catalog_txid") as long? > transaction);
        await capture.PollUntilAsync(() => !capture.Offset!.ContainsKey("logged_tables") && !capture.Offset.ContainsKey("due_tables"));
    }
}
