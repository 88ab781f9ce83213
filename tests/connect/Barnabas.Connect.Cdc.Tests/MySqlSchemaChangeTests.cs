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
            ("create table _@_new (e enum('x')); insert into _@_new values ('x'); rename table _@_new to @n; drop table @n", []),
            ("drop table @", []),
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
    [InlineData("mysql", "c {'id':1}", "c {'id':2}")]
    [InlineData("mariadb", "c {'id':2}")]
    public async Task A_short_lived_table_is_skipped_only_if_the_binlog_does_not_describe_it(string server, params string[] expected)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key);");
        await using var capture = await StartAndStopAsync(database);
        await database.QueryAsync(
            "create table s as select 1 as id; drop table s; create table if not exists s like t; insert into s values (2); drop table s;"
        );

        await capture.RestartAsync();

        Assert.Equal(expected, await capture.TakeAsync(expected.Length));
        Assert.Equal(server == "mariadb", capture.Warnings?.Contains($"Skipped the rows of {database.Name}.s", StringComparison.Ordinal) == true);
    }

    [Theory]
    [InlineData("alter table t modify e enum('y', 'x'); insert into t (id) values (1); alter table t modify e enum('x', 'y')")]
    [InlineData("create table u (e enum('x')); insert into u values ('x'); create table n (id int); drop table u; rename table n to u")]
    [InlineData("insert into t (id) values (1); set sql_log_bin = 0; alter table t rename column a to b")]
    public async Task Rows_whose_columns_cannot_be_established_stop_the_task(string statements)
    {
        var database = await servers.CreateAsync("mysql", Table);
        await using var capture = await StartAndStopAsync(database);
        await database.QueryAsync(statements);

        await capture.RestartAsync();

        Assert.Matches("Failed to establish the columns.*binlog_row_metadata = 'FULL'", await capture.FailureAsync());
    }

    [Theory]
    [InlineData("insert into t (id) values (1); alter table t engine = InnoDB default charset latin1")]
    [InlineData("alter table t default charset latin1; insert into t (id) values (1)")]
    public async Task Equal_declarations_prove_nothing_across_a_new_default_character_set(string statements)
    {
        var database = await servers.CreateAsync("mariadb", "create table t (id int primary key) charset utf8mb4;");
        await using var capture = await StartAndStopAsync(database);
        await database.QueryAsync($"alter table t add v text; {statements}; alter table t modify v text;");

        await capture.RestartAsync();

        Assert.Contains("Failed to establish the columns", await capture.FailureAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task A_running_connector_follows_unlogged_changes_and_stores_new_tables_before_their_rows(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key); create table other (id int);");
        await using var capture = await TestCapture.StartAsync(database, $"table.exclude.list={database.Name}.other");
        await database.QueryAsync(
            "rename table other to u; set sql_log_bin = 0; alter table t add b int unsigned; set sql_log_bin = 1; insert into t values (1, 4294967295);"
        );
        Assert.Equal(["c {'id':1,'b':4294967295}"], await capture.TakeAsync(1));
        Assert.Matches("renamed to the captured table.*incremental snapshot", capture.Warnings);
        await database.QueryAsync("insert into t values (2, 2), (3, 3)");
        await capture.TakeAsync(2);
        await capture.DisposeAsync();

        await database.QueryAsync("insert into u values (4); drop table u;");
        await capture.RestartAsync();

        Assert.Equal(["c {'id':4}"], await capture.TakeAsync(1));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task An_offset_without_definitions_derives_them_from_the_catalog(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, a int);");
        await using var capture = await StartAndStopAsync(database);
        capture.Offset = capture.Offset!.Where(field => field.Key is "file" or "pos" or "gtids").ToDictionary();
        await database.QueryAsync("insert into t values (1, -2); alter table t add b int first, rename column a to c; rename table t to u;");

        await capture.RestartAsync();

        Assert.Equal(["c {'id':1,'a':-2}"], await capture.TakeAsync(1));
    }

    private static async Task<TestCapture> StartAndStopAsync(TestDatabase database)
    {
        var capture = await TestCapture.StartAsync(database);
        await capture.DisposeAsync();
        return capture;
    }
}
