namespace Barnabas.Connect.Cdc.Tests;

public sealed class MySqlTests(Servers servers)
{
    private const string Table = "create table t (id int primary key, a int);";

    public static TheoryData<string> Both => ["mysql", "mariadb"];

    public static TheoryData<string> SlowBoth => LongScenario.IsIncluded ? Both : ["mariadb"];

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Values_are_equal_in_the_snapshot_and_the_stream(string server)
    {
        (string Type, string Literal, string Expected)[] columns =
        [
            ("year", "2155", "2155"),
            ("int unsigned", "4294967295", "4294967295"),
            ("mediumint", "-8388608", "-8388608"),
            ("smallint unsigned zerofill", "7", "7"),
            ("float", "1.2345678", "1.2345678"),
            ("double", "-1.7976931348623157e308", "-1.7976931348623157E308"),
            ("decimal(30,11)", "-1234567890123456789.00000000012", "'-1234567890123456789.00000000012'"),
            ("decimal(5,2) zerofill", "0.5", "'0.50'"),
            ("time(1)", "'-00:00:00.5'", "-500000"),
            ("time(4)", "'-838:59:58.9999'", "-3020398999900"),
            ("datetime(2)", "'0001-01-01 00:00:00.99'", "-62135596799010"),
            ("date not null", "'0000-00-00'", "'0000-00-00'"),
            ("date", "'2024-02-30'", "'2024-02-30'"),
            ("datetime(3)", "'2024-00-00 01:02:03.5'", "'2024-00-00 01:02:03.500'"),
            ("timestamp null", "'0000-00-00'", "'0000-00-00 00:00:00'"),
            ("bigint unsigned", "9223372036854775807", "9223372036854775807"),
            ("timestamp null", "'2024-04-22 09:00:00'", "'2024-04-22T00:00:00Z'"),
            ("bit(64)", "x'8000000000000001'", "'AQAAAAAAAIA='"),
            ("char(100)", "'😀 '", @"'\uD83D\uDE00'"),
            ("varchar(9) character set euckr", "'센서'", "'센서'"),
            ("varchar(9) character set sjis", "x'815F41B18160'", @"'\\Aｱ〜'"),
            ("varchar(9) character set ujis", "x'8FB0A1A4A2'", "'丂あ'"),
            ("text character set utf16", "'é'", "'é'"),
            ("varchar(9) character set latin1", "'€'", "'€'"),
            ("varchar(9) collate utf8mb4_bin", "'b'", "'b'"),
            ("enum('it''s', 'a,b')", "'a,b'", "'a,b'"),
            ("enum('👍', 'a', '👎', 'why?') collate utf8mb4_bin", "'👎'", @"'\uD83D\uDC4E'"),
            ("set('a', '👍')", "'a,👍'", @"'a,\uD83D\uDC4D'"),
            ("set('x', 'y', 'z')", "'z,x'", "'x,z'"),
            ("int invisible", "3", "3"),
            .. server == "mariadb"
                ? ((string, string, string)[])
                    [
                        ("uuid", "'123e4567-e89b-12d3-a456-426655440000'", "'123e4567-e89b-12d3-a456-426655440000'"),
                        ("uuid", "'123e4567-e89b-72d3-a456-426655440000'", "'123e4567-e89b-72d3-a456-426655440000'"),
                        ("inet6", "'2001:db8::'", "'2001:db8::'"),
                    ]
                :
                [
                    ("json", "json_array(-70000)", "'[-70000]'"),
                    ("json", "'18446744073709551615'", "'18446744073709551615'"),
                    ("json", "json_array(1.50)", "'[1.50]'"),
                    ("json", "json_array(cast('2024-04-22 05:25:00' as datetime))", @"'[\'2024-04-22 05:25:00.000000\']'"),
                ],
        ];
        var names = string.Join(',', columns.Select((_, index) => $"c{index}"));
        var insert = $"set sql_mode = 'ALLOW_INVALID_DATES'; insert into t ({names}) values ({string.Join(',', columns.Select(column => column.Literal))});";
        var database = await servers.CreateAsync(
            server,
            $"create table t ({string.Join(',', columns.Select((column, index) => $"c{index} {column.Type}"))}); {insert}"
        );
        await using var capture = await TestCapture.StartAsync(database, "decimal.handling.mode=string");
        await database.QueryAsync(insert);

        var row = string.Join(',', columns.Select((column, index) => $"'c{index}':{column.Expected}"));
        Assert.Equal($"r {{{row}}} c {{{row}}}", string.Join(' ', await capture.TakeAsync(2)));
    }

    [Theory]
    [InlineData("mysql", "set binlog_transaction_compression = on;")]
    [InlineData("mariadb", "set global log_bin_compress = on;")]
    public async Task Compressed_transactions_and_rows_larger_than_a_packet_are_read(string server, string compress)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, v longtext);");
        await using var capture = await TestCapture.StartAsync(database);

        await database.QueryAsync(
            $"insert into t values (0, repeat('a', 17000000)); {compress} insert into t select n, repeat('b', 500) from {database.Numbers(99)};"
        );
        await capture.PollUntilAsync(() => capture.Events.Count == 100);

        Assert.Equal([17_000_000, .. Enumerable.Repeat(500, 99)], capture.Events.Select(change => ((string)((Struct)change.Get("after")!).Get("v")!).Length));
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task A_captured_database_that_the_server_does_not_log_is_rejected(string server)
    {
        var database = await servers.CreateAsync(server, "create database unlogged; create table unlogged.t (id int primary key);");
        await database.QueryAsync($"grant select on unlogged.* to {database.Name}");

        await using var capture = new TestCapture(database, "database.include.list=unlogged");
        await capture.RestartAsync();

        Assert.Contains("does not log the changes of these captured databases: unlogged.", await capture.FailureAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_hidden_column_of_a_long_unique_key_is_skipped()
    {
        var database = await servers.CreateAsync("mariadb", "create table t (id int primary key, u text, unique (u));");
        await using var capture = await TestCapture.StartAsync(database);

        await database.QueryAsync("insert into t values (1, 'a'), (2, null); update t set u = 'b' where id = 2; delete from t where id = 1;");

        Assert.Equal(["c {'id':1,'u':'a'}", "c {'id':2,'u':null}", "u {'id':2,'u':'b'}", "d {'id':1,'u':'a'}"], await capture.TakeAsync(4));
    }

    [Theory]
    [InlineData("mariadb", "create table v (id int) with system versioning; insert into v values (1)", "system-versioned")]
    [InlineData("mariadb", "set binlog_format = statement; insert into t values (2, 2)", "logged as a statement")]
    [InlineData("mysql", "set binlog_row_image = minimal; update t set a = 2", "without some of its values")]
    public async Task A_change_that_is_not_logged_as_a_full_row_stops_the_task(string server, string change, string reason)
    {
        var database = await servers.CreateAsync(server, Table + "insert into t values (1, 1);");
        await using var capture = await TestCapture.StartAsync(database);

        await database.QueryAsync(change);

        Assert.Contains(reason, await capture.FailureAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mysql", "database.ssl.mode=disabled", "database.allowPublicKeyRetrieval=true")]
    [InlineData("mysql", "database.ssl.mode=verify_identity", "database.serverSslCert=CA")]
    [InlineData("mariadb", "database.ssl.mode=verify-full", "database.serverSslCert=CA")]
    public async Task The_binlog_connection_follows_the_TLS_settings(string server, string mode, string setting)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(
            database,
            mode,
            setting.Replace("CA", database.Server.PathOf("ca.pem"), StringComparison.Ordinal)
        );

        // This empties MySQL's cache of passwords, so that the binlog connection needs a full login.
        var login = (
            (MySql.MySqlDatabase)database.Server.Kind.Create(new(database.Server.Kind, database.Config(mode, Resolved())), new(TimeProvider.System, Logger))
        ).Login;
        await database.QueryAsync("flush privileges; insert into t values (1, 1);");
        await (await login.ConnectAsync(CancellationToken.None)).DisposeAsync();

        Assert.Equal(["c {'id':1,'a':1}"], await capture.TakeAsync(1));

        string Resolved() => setting.Replace("CA", database.Server.PathOf("ca.pem"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_binlog_connection_rejects_an_untrusted_certificate()
    {
        var database = await servers.CreateAsync("mariadb", Table);
        var config = new Config.CdcConfig(database.Server.Kind, database.Config("database.ssl.mode=verify_ca"));
        await using var opened = (MySql.MySqlDatabase)database.Server.Kind.Create(config, new(TimeProvider.System, Logger));

        Assert.Contains(
            "TLS handshake failed",
            (await Assert.ThrowsAsync<IOException>(() => opened.Login.ConnectAsync(default))).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task An_offset_of_Debezium_without_GTIDs_continues_at_its_position(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(
            database,
            "database.initial.statements=set @a = ';;'; set @b = 1",
            "status.update.interval.ms=100"
        );
        await capture.DisposeAsync();
        capture.Offset = capture.Offset!.Where(field => field.Key is "file" or "pos").Append(new("ts_sec", 1L)).ToDictionary();
        await database.QueryAsync("insert into t values (1, 1); flush binary logs; insert into t values (2, 2);");

        await capture.RestartAsync();

        Assert.Equal(["c {'id':1,'a':1}", "c {'id':2,'a':2}"], await capture.TakeAsync(2));
        await capture.PollUntilAsync(() => capture.Offset!.ContainsKey("gtids"));
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Without_GTIDs_a_binlog_file_of_the_same_name_but_another_age_stops_the_task(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(database, "status.update.interval.ms=100");
        await capture.PollUntilAsync(() => capture.Offset!.ContainsKey("file_created_sec"));
        await capture.DisposeAsync();
        var offset = capture.Offset!.Where(field => field.Key != "gtids").ToDictionary();
        capture.Offset = offset;
        await capture.RestartAsync();
        await database.QueryAsync("insert into t values (1, 1)");
        await capture.TakeAsync(1);
        await capture.DisposeAsync();

        offset["file_created_sec"] = (long)offset["file_created_sec"]! - 1;
        capture.Offset = offset;
        await capture.RestartAsync();

        Assert.Contains("The binlog was reset", await capture.FailureAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Defaults_keep_their_four_byte_characters(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int, a varchar(5) not null default 'x😀', b char(5) default 'why?');");
        await using var capture = await TestCapture.StartAsync(database);

        await database.QueryAsync("insert into t (id) values (1)");
        await capture.PollUntilAsync(() => capture.Events.Count > 0);

        Assert.Equal([null, "x😀", "why?"], ((Struct)capture.Events[0].Get("after")!).Schema.Fields.Select(field => field.Schema.DefaultValue));
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Only_connectors_with_the_same_name_share_a_server_ID_and_are_warned(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var first = await StartAsync("first");
        await using var second = await StartAsync("second");
        await using var third = await StartAsync("second");

        await second.PollUntilAsync(() => second.Warnings?.Contains("Set database.server.id", StringComparison.Ordinal) == true);

        Assert.DoesNotContain("database.server.id", first.Warnings ?? "", StringComparison.Ordinal);

        async Task<TestCapture> StartAsync(string name)
        {
            var capture = await TestCapture.StartAsync(database, $"name={name}");
            await database.QueryAsync("insert into t select count(*), 0 from t");
            await capture.PollUntilAsync(() => capture.Changes.Exists(change => change[0] == 'c'));
            return capture;
        }
    }

    private static Microsoft.Extensions.Logging.ILogger Logger => Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;
}

/// <summary>These tests change the whole server.</summary>
[Collection(Alone.Name)]
public sealed class MySqlServerChangeTests(Servers servers)
{
    // Every connector of the server that starts between an XA PREPARE and its commit reports a warning.
    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task An_XA_transaction_has_events_only_after_its_commit(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key, v longtext);");
        await using var capture = await TestCapture.StartAsync(database);
        foreach (var id in (int[])[1, 2, 3, 4])
            await database.QueryAsync($"{Run(id, "''")} xa prepare {Xid(id)};");

        // These two transactions exceed the memory for held events.
        await database.QueryAsync($"{Run(5, "repeat('a', 9000000)")} xa commit {Xid(5)} one phase; {Run(6, "repeat('a', 9000000)")} xa prepare {Xid(6)};");
        await EndAsync(("rollback", 1), ("commit", 6), ("commit", 2));
        await database.QueryAsync($"{Run(7, "''")} xa commit {Xid(7)} one phase;");
        await capture.PollUntilAsync(() => capture.Events.Count == 4);
        await capture.DisposeAsync();
        await EndAsync(("rollback", 3), ("commit", 4));
        await database.QueryAsync("insert into t values (8, '')");
        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Events.Count == 6);

        Assert.Equal([5, 6, 2, 7, 4, 8], capture.Events.Select(change => (int)((Struct)change.Get("after")!).Get("id")!));
        Assert.DoesNotContain("prepared_xa", capture.Offset!.Keys);

        string Xid(int id) => $"'{database.Name}', 'branch{id}', 7";

        string Run(int id, string value) => $"xa start {Xid(id)}; insert into t values ({id}, {value}); xa end {Xid(id)};";

        // MariaDB hands a prepared transaction over when it has closed the connection.
        async Task EndAsync(params (string Verb, int Id)[] ends)
        {
            foreach (var (verb, id) in ends)
                await Wait.UntilAsync("the transaction ends", async () => (await database.Server.RunAsync(null, $"xa {verb} {Xid(id)}")).ExitCode == 0);
        }
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task A_purged_binlog_stops_the_task_until_a_snapshot_is_allowed(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key);");
        await using var capture = await TestCapture.StartAsync(database);
        await capture.DisposeAsync();
        var current = (await database.QueryAsync("insert into t values (1); flush binary logs; show binary logs;"))[^1].Split('|')[0];
        await Wait.UntilAsync("the binlog is purged", async () =>
        {
            // A dump keeps its file open until the server notices that its client has left.
            await database.Server.RunAsync(database.Name, $"create table if not exists noise (id int); purge binary logs to '{current}';");
            return (await database.QueryAsync("show binary logs")).Length == 1;
        });

        await capture.RestartAsync();
        Assert.Matches("no longer has the binlog.*snapshot.mode=when_needed", await capture.FailureAsync());
        await capture.RestartAsync("snapshot.mode=when_needed");
        Assert.Equal(["r {'id':1}"], await capture.TakeAsync(1));
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task Full_row_metadata_establishes_the_columns_of_a_dropped_table(string server)
    {
        var database = await servers.CreateAsync(server, "set global binlog_row_metadata = 'FULL';");
        try
        {
            await using var capture = await TestCapture.StartAsync(database);
            await capture.DisposeAsync();
            await database.QueryAsync(
                """
                create table t (y year, u int unsigned, p point, s int, e enum('é', 'b') character set latin1,
                    k varchar(5) character set euckr primary key, b blob);
                insert into t values (2024, 4294967295, null, -1, 'é', '센서', x'ff'); drop table t;
                """
            );

            await capture.RestartAsync();
            await capture.PollUntilAsync(() => capture.Events.Count > 0);

            Assert.Equal(["c {'y':2024,'u':4294967295,'p':null,'s':-1,'e':'é','k':'센서','b':'/w=='}"], capture.Changes);
            Assert.Contains("{'k':'센서'}", capture.Records.Select(record => capture.Json(record.Key)));
        }
        finally
        {
            await database.QueryAsync("set global binlog_row_metadata = default");
        }
    }

    [Theory]
    [MemberData(nameof(MySqlTests.Both), MemberType = typeof(MySqlTests))]
    public async Task With_full_row_metadata_an_offset_without_definitions_continues_behind_a_migration(string server)
    {
        const string Id = "123e4567-e89b-12d3-a456-426655440000";
        var database = await servers.CreateAsync(
            server,
            $"set global binlog_row_metadata = 'FULL'; create table t (id {(server == "mariadb" ? "uuid" : "char(36)")} primary key, b binary(4), a int);"
        );
        try
        {
            await using var capture = await TestCapture.StartAsync(database);
            await capture.DisposeAsync();
            capture.Offset = capture.Offset!.Where(field => field.Key is "file" or "pos" or "gtids").ToDictionary();
            await database.QueryAsync($"insert into t values ('{Id}', 'abcd', 1); alter table t drop b, rename column a to c; delete from t;");

            await capture.RestartAsync();

            Assert.Equal([$"c {{'id':'{Id}','b':'YWJjZA==','a':1}}", $"d {{'id':'{Id}','c':1}}"], await capture.TakeAsync(2));
        }
        finally
        {
            await database.QueryAsync("set global binlog_row_metadata = default");
        }
    }

    [Fact]
    public async Task GTIDs_are_stored_once_they_are_enabled()
    {
        var database = await servers.CreateAsync("mysql", "create table t (id int primary key);" + SetModes("ON_PERMISSIVE", "OFF_PERMISSIVE"));
        await using var capture = await TestCapture.StartAsync(database);
        await database.QueryAsync($"insert into t values (1); {SetModes("ON_PERMISSIVE")} insert into t values (2);");
        await capture.TakeAsync(2);
        var hadGtids = capture.Offset!.ContainsKey("gtids");

        await database.QueryAsync($"{SetModes("ON")} insert into t values (3);");
        await capture.PollUntilAsync(() => capture.Offset!.ContainsKey("gtids"));
        await capture.RestartAsync();
        await database.QueryAsync("insert into t values (4)");

        Assert.False(hadGtids);
        Assert.Equal(["c {'id':3}", "c {'id':4}"], await capture.TakeAsync(2));

        static string SetModes(params string[] modes) => string.Concat(modes.Select(mode => $"set global gtid_mode = {mode};"));
    }

    [Theory]
    [InlineData("minimal", "select sleep(100) from t")]
    [InlineData("extended", "select sleep(100) from t")]
    [InlineData("extended", "select sleep(100) from t for update")]
    public async Task A_snapshot_during_a_long_query_does_not_make_other_statements_wait_for_it(string mode, string query)
    {
        var database = await servers.CreateAsync("mysql", "create table t (id int primary key); insert into t values (1);");
        var busy = database.Server.RunAsync(database.Name, query);
        var find = $"select id from information_schema.processlist where info = '{query}' and state = 'User sleep'";
        await Wait.UntilAsync("the query runs", async () => await database.QueryAsync(find) is [_]);

        await using var capture = await TestCapture.StartAsync(database, $"snapshot.locking.mode={mode}", "snapshot.lock.timeout.ms=1000");

        Assert.Equal(["r {'id':1}"], await capture.TakeAsync(1));
        Assert.Equal(["1"], await database.QueryAsync("set lock_wait_timeout = 1; select * from t"));
        Assert.Equal(query.EndsWith("update", StringComparison.Ordinal), capture.Warnings?.Contains("LOCK TABLES", StringComparison.Ordinal) == true);
        await database.QueryAsync($"kill query {(await database.QueryAsync(find)).Single()}");
        await busy;
    }

    [Theory]
    [InlineData("set global binlog_expire_logs_seconds = 3600", "binlog_expire_logs_seconds = 604800")]
    [InlineData("create table mysql.rds_configuration select 'binlog retention hours' name, null + 0 value", "CALL mysql.rds_set_configuration")]
    public async Task A_short_binlog_retention_is_reported_with_the_remedy(string setting, string remedy)
    {
        var database = await servers.CreateAsync("mariadb", setting);
        try
        {
            await database.QueryAsync($"grant select on mysql.* to {database.Name}");
            await using var capture = await TestCapture.StartAsync(database);

            Assert.Contains(remedy, capture.Warnings, StringComparison.Ordinal);
        }
        finally
        {
            await database.QueryAsync("set global binlog_expire_logs_seconds = default; drop table if exists mysql.rds_configuration");
        }
    }

    [Fact]
    public async Task A_server_that_logs_statements_fails_the_task_with_the_remedy()
    {
        var database = await servers.CreateAsync("mariadb", "set global binlog_format = 'MIXED';");
        try
        {
            await using var capture = new TestCapture(database);
            await capture.RestartAsync();

            Assert.StartsWith("binlog_format is MIXED. Run: SET GLOBAL binlog_format = 'ROW';", await capture.FailureAsync(), StringComparison.Ordinal);
        }
        finally
        {
            await database.QueryAsync("set global binlog_format = 'ROW'");
        }
    }
}
