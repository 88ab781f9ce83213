namespace Barnabas.Connect.Cdc.Tests;

/// <summary>Schema changes on real servers whose binlog has no column names.</summary>
public sealed class MySqlSchemaChangeTests(Servers servers)
{
    private const string Table = "create table t (id int primary key, a int, e enum('x', 'y'), v varchar(5));";

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task Rows_around_migrations_of_a_stopped_connector_get_their_own_columns(string server)
    {
        const string Before = "c {'id':1,'a':-2,'e':'y','v':'é'}";
        (string Statements, string[] Rows)[] cases =
        [
            ("alter table @ modify e enum('z', 'y', 'x'); insert into @ values (2, 2, 'z', '')", ["c {'id':2,'a':2,'e':'z','v':''}"]),
            ("alter table @ modify v varchar(300) charset latin1 first, drop a; insert into @ values ('é', 2, 'x')", ["c {'v':'é','id':2,'e':'x'}"]),
            ("alter table @ add b int; update @ set b = a; alter table @ drop a", ["u {'id':1,'a':-2,'e':'y','v':'é','b':-2}"]),
            ("alter table @ drop primary key, add k int auto_increment primary key, convert to character set latin1", []),
            (
                "alter table @ drop a, drop v, modify e enum('x', 'y', 'z'), add b varchar(5), add c int unsigned;"
                    + "update @ set e = 'z', b = 'é', c = 4000000000;"
                    + "alter table @ modify e enum('x', 'y', 'z', 'w'), modify b varchar(300) not null default '', change c d int unsigned not null",
                ["u {'id':1,'e':'z','b':'é','c':4000000000}"]
            ),
            ("create table _@_new (e enum('x')); insert into _@_new values ('x'); rename table _@_new to @n; drop table @n", ["c {'e':'x'}"]),
            ("drop table @", []),
            (
                "alter table @ modify e enum('y', 'x'), drop a, drop v, add b integer; update @ set b = 5;"
                    + "alter table @ modify e enum('x', 'y'), modify b text",
                ["u {'id':1,'e':'y','b':5}"]
            ),
            (
                "set names latin1; alter table @ drop a, drop v, change e `é` enum('x', 'y', 'é'); set names utf8mb4; update @ set `Ã©` = 3; drop table @",
                ["u {'id':1,'Ã©':'Ã©'}"]
            ),
            (
                "alter table @ default charset euckr, drop a, drop e, drop v; alter table @ add k text; update @ set k = '센서'; alter table @ drop k",
                ["u {'id':1,'k':'센서'}"]
            ),
            (
                "create table @n (x int); insert into @n values (3); rename table @ to @o, @n to @; drop table @o; insert into @ values (4)",
                ["c {'x':3}", "c {'x':4}"]
            ),
            (
                "create table @n like @; alter table @n drop e, drop v, add b int; insert into @n values (1, 1, 1);"
                    + "rename table @ to @o, @n to @; drop table @o;"
                    + "create table @n like @; alter table @n drop a; delete from @; rename table @ to @o, @n to @; drop table @o",
                ["c {'id':1,'a':1,'b':1}", "d {'id':1,'a':1,'b':1}"]
            ),
        ];
        var database = await servers.CreateAsync(
            server,
            string.Concat(cases.Select((_, index) => Table.Replace(" t ", $" t{index} ", StringComparison.Ordinal)))
        );
        await using var capture = await StartAndStopAsync(database);
        await database.QueryAsync(
            string.Concat(
                cases.Select(
                    (entry, index) => $"insert into @ values (1, -2, 'y', 'é'); {entry.Statements};".Replace("@", $"t{index}", StringComparison.Ordinal)
                )
            )
        );

        await capture.RestartAsync();

        List<string> expected = [.. cases.SelectMany(entry => entry.Rows.Prepend(Before))];
        Assert.Equal(expected, await capture.TakeAsync(expected.Count));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task Short_lived_tables_and_swapped_in_tables_that_were_not_captured_are_read(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key); create table staged (e enum('x') primary key);");
        await using var capture = await StartAndStopAsync(database, $"table.exclude.list={database.Name}.staged");
        await database.QueryAsync(
            """
            create table s as select 1 as id; drop table s; create table if not exists s like t; insert into s values (2); drop table s;
            drop table t; rename table staged to t; insert into t values ('x'); drop table t;
            """
        );

        await capture.RestartAsync();

        Assert.Equal(["c {'id':1}", "c {'id':2}", "c {'e':'x'}"], await capture.TakeAsync(3));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task Events_have_the_key_and_schema_change_events_the_columns_of_their_position(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, a int not null);");
        await using var capture = await StartAndStopAsync(database);
        capture.Records.Clear();
        await database.QueryAsync(
            "alter table t drop primary key, add unique (a); insert into t values (1, 2); alter table t drop a, add primary key (id); delete from t;"
        );

        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count == 2);

        var records = capture.Records.Where(record => record.Value is not null).ToList();
        Assert.Equal(["{'a':2}", "{'id':1}"], records.Where(record => record.Topic != database.Name).Select(record => capture.Json(record.Key)));
        Assert.Contains("'name':'a'", capture.Json(records[0].Value), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(MySqlTests.SlowBoth), MemberType = typeof(MySqlTests))]
    public async Task Changes_without_row_events_are_reported_and_copied_on_request(string server)
    {
        (string Table, string Statement)[] changes =
        [
            ("added", "alter table added add b int default 7"),
            ("rounded", "alter table rounded modify a decimal(5,0)"),
            ("emptied", "truncate emptied"),
            ("pruned", "alter table pruned truncate partition p1"),
            ("exchanged", "create table x like plain; alter table exchanged exchange partition p1 with table x"),
            ("plain", "alter table plain add b int, modify id bigint, modify a decimal(9,3), add hidden int default 1"),
        ];
        var database = await servers.CreateAsync(
            server,
            string.Concat(
                changes.Select(change =>
                    $"create table {change.Table} (id int primary key, a decimal(5,2))"
                    + (change.Statement.Contains(" p1", StringComparison.Ordinal) ? " partition by hash (id) partitions 2;" : ";")
                    + $"insert into {change.Table} values (1, 1.5);"
                )
            )
        );
        await using var capture = await StartAndStopAsync(database, "column.exclude.list=.*hidden", "decimal.handling.mode=string");
        capture.Records.Clear();
        await database.QueryAsync(string.Concat(changes.Select(change => change.Statement + ";")) + "delete from plain");

        await capture.RestartAsync("snapshot.mode=no_data");
        await capture.TakeAsync(2);

        Assert.All(changes, change =>
            Assert.Equal(change.Table is not ("plain" or "emptied"), capture.Warnings!.Contains($".{change.Table} (", StringComparison.Ordinal))
        );
        await capture.RestartAsync("rebuild.tables=*.*", "status.update.interval.ms=100");
        await capture.PollUntilAsync(() => !capture.Offset!.ContainsKey("stale_tables"));
        Assert.Equal(
            ["r {'id':1,'a':'1.50','b':7}", "r {'id':1,'a':'1.50'}", "r {'id':1,'a':'2'}", "t null", "t null", "t null"],
            capture.Changes.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task An_unknown_statement_stops_the_task_until_the_catalog_may_be_used()
    {
        var database = await servers.CreateAsync("mariadb", "create table t (id int primary key);");
        await using var capture = await TestCapture.StartAsync(database);
        await database.QueryAsync("set sql_mode = oracle; alter table t add v varchar2(5); insert into t values (1, 'a')");

        Assert.Matches("Failed to parse the statement.*set schema.history.internal.skip.unparseable.ddl=true", await capture.FailureAsync());
        await capture.RestartAsync("schema.history.internal.skip.unparseable.ddl=true");

        Assert.Equal(["c {'id':1,'v':'a'}"], await capture.TakeAsync(1));
        Assert.Contains(".t (a statement on it could not be parsed)", capture.Warnings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_statement_that_MariaDB_logs_in_two_phases_is_applied_only_at_its_commit()
    {
        var database = await servers.CreateAsync("mariadb", "create table t (a int, b int); insert into t values (1, 2), (1, 2);");
        await using var capture = await StartAndStopAsync(database);
        capture.Records.Clear();
        const string Swap = "set binlog_alter_two_phase = on; alter table t change a b int, change b a int, algorithm = copy";
        Assert.NotEqual(0, (await database.Server.RunAsync(database.Name, Swap + ", add unique (a)")).ExitCode);
        await database.QueryAsync(Swap + "; insert into t values (3, 4); drop table t");

        await capture.RestartAsync();

        Assert.Equal(["c {'b':3,'a':4}"], await capture.TakeAsync(1));
    }

    [Fact]
    public async Task Rows_before_an_unlogged_rename_stop_the_task_and_skipping_them_reports_the_table()
    {
        var database = await servers.CreateAsync("mysql", Table);
        await using var capture = await StartAndStopAsync(database);
        await database.QueryAsync("insert into t (id) values (1); set sql_log_bin = 0; alter table t rename column a to b");

        await capture.RestartAsync();
        Assert.Matches("Failed to establish the columns.*inconsistent.schema.handling.mode=warn", await capture.FailureAsync());
        await capture.RestartAsync("inconsistent.schema.handling.mode=warn");

        await capture.PollUntilAsync(() => capture.Warnings?.Contains("some of its changes were skipped", StringComparison.Ordinal) == true);
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task A_running_connector_follows_unlogged_changes_and_stores_new_tables_before_their_rows(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key); create table other (id int);");
        await using var capture = await TestCapture.StartAsync(database, $"table.exclude.list={database.Name}.other", "snapshot.mode=no_data");
        await database.QueryAsync(
            "rename table other to u; set sql_log_bin = 0; alter table t add b int unsigned; set sql_log_bin = 1; insert into t values (1, 4294967295);"
        );
        Assert.Equal(["c {'id':1,'b':4294967295}"], await capture.TakeAsync(1));
        Assert.Matches(@"\.u \(\w+\.other was renamed to it\)", capture.Warnings);
        await database.QueryAsync("insert into t values (2, 2), (3, 3)");
        await capture.TakeAsync(2);
        Assert.Contains(".t (it was altered by a statement that is not in the binlog", capture.Warnings, StringComparison.Ordinal);
        await capture.DisposeAsync();

        await database.QueryAsync("insert into u values (4); drop table u;");
        await capture.RestartAsync();

        Assert.Equal(["c {'id':4}"], await capture.TakeAsync(1));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task An_offset_without_definitions_uses_the_catalog_only_for_tables_that_have_not_changed(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, a int); create table u like t;");
        await using var capture = await StartAndStopAsync(database, "max.batch.size=1");
        capture.Offset = capture.Offset!.Where(field => field.Key is "file" or "pos" or "gtids").ToDictionary();
        await database.QueryAsync("insert into t values (1, -2); create index i on t (a); insert into u values (1, 1); alter table u rename column a to c;");

        await capture.RestartAsync();

        Assert.Contains($"Failed to establish the columns of {database.Name}.u", await capture.FailureAsync(), StringComparison.Ordinal);
        Assert.Equal(["c {'id':1,'a':-2}"], capture.Changes);
        capture.Records.Clear();
        await capture.RestartAsync("inconsistent.schema.handling.mode=warn", $"rebuild.tables={database.Name}.u", "status.update.interval.ms=100");
        Assert.Equal(["t null", "r {'id':1,'c':1}"], await capture.TakeAsync(2));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.SlowBoth), MemberType = typeof(MySqlTests))]
    public async Task A_migration_does_not_wait_for_the_end_of_a_snapshot(string server)
    {
        const int Rows = 400;
        var database = await servers.CreateAsync(server, "create table s (id int); create table t (id int primary key, a int); create table u like t;");
        await database.QueryAsync($"insert into t select n, n from {database.Numbers(Rows - 1)}; insert into u values ({Rows}, {Rows})");
        await using var capture = new TestCapture(database, "max.batch.size=1", "snapshot.fetch.size=1");
        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count > 0);

        var migration = database.QueryAsync("alter table u rename column a to b; drop table s; alter table t rename column a to b");
        while (await Task.WhenAny(migration, Task.Delay(100)) != migration)
            await capture.PollAsync();
        await capture.PollUntilAsync(() => capture.Events.Count >= Rows);

        Assert.Equal(Enumerable.Range(1, Rows), capture.Events.Select(change => (int)((Struct)change.Get("after")!).Get("id")!));
        Assert.All(capture.Changes[^2..], change => Assert.Contains("'b':", change, StringComparison.Ordinal));
    }

    private static async Task<TestCapture> StartAndStopAsync(TestDatabase database, params string[] settings)
    {
        var capture = await TestCapture.StartAsync(database, settings);
        await capture.DisposeAsync();
        return capture;
    }
}
