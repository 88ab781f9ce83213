using Barnabas.Connect.Cdc.Capture;
using Barnabas.Testing;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>A change without row events is reported until the table is copied, and a copy follows the events of earlier changes.</summary>
public sealed class StaleTableTests(Servers servers)
{
    private const string Quick = "status.update.interval.ms=50";
    private const string Skip = "skipped.operations=t";
    private const string Table = "create table t (id int primary key, v int); insert into t values (1, 0);";
    private const string Keyless = "create table t (v int); insert into t values (1), (2), (3);";

    public static TheoryData<string> All => LongScenario.IsIncluded ? ["postgres", "mysql", "mariadb"] : ["postgres", "mysql"];

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_skipped_truncation_is_reported_across_restarts_until_a_requested_copy_that_follows_the_backlog(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = new TestCapture(database, Quick);
        await capture.RestartAsync(Skip);
        await capture.TakeAsync(1);
        await database.QueryAsync("truncate t; insert into t values (2, 0)");
        await capture.TakeAsync(1);
        await capture.RestartAsync();
        await capture.PollUntilAsync(() => capture.Warnings is not null);
        Assert.Matches($@"{database.Namespace}\.t \(it was truncated.*set {Rebuild(database)} on", capture.Warnings);
        await capture.DisposeAsync();
        await database.QueryAsync("update t set v = 1; update t set v = 2");

        await capture.RestartAsync(Rebuild(database));

        Assert.Equal(["u {'id':2,'v':1}", "u {'id':2,'v':2}", "t null", "r {'id':2,'v':2}"], await capture.TakeAsync(4));
        Assert.Null(capture.Warnings);
        Assert.DoesNotContain("stale_tables", capture.Offset!.Keys);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_signal_discards_only_the_present_report_of_the_named_table(string server)
    {
        const string Others =
            "create table u (id int primary key); create table signals (id varchar(42) primary key, type varchar(32) not null, data varchar(2048));";
        var database = await servers.CreateAsync(server, Table + Others);
        var (t, u) = ($"{database.Namespace}.t", $"{database.Namespace}.u");
        await using var capture = await TestCapture.StartAsync(database, Quick, Skip, $"table.include.list={t},{u}");
        await database.QueryAsync("truncate t; truncate u");
        await capture.PollUntilAsync(() => IsReported(t) && IsReported(u));
        await capture.RestartAsync($"signal.data.collection={database.Namespace}.signals");
        await database.QueryAsync("insert into u values (1)");
        await capture.PollUntilAsync(() => capture.Changes.Contains("c {'id':1}"));

        await database.QueryAsync($$"""insert into signals values ('1', 'discard-report', '{"data-collections": ["{{t}}"]}'); insert into u values (2)""");
        await capture.PollUntilAsync(() => capture.Changes.Contains("c {'id':2}"));
        await capture.RestartAsync();

        await capture.PollUntilAsync(() => IsReported(u));
        Assert.False(IsReported(t));
        await database.QueryAsync("truncate t");
        await capture.PollUntilAsync(() => IsReported(t));

        bool IsReported(string table) => capture.Warnings?.Contains($"{table} (it was truncated", StringComparison.Ordinal) == true;
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "Sinks may differ")]
    public void The_note_of_a_widening_survives_a_restart_and_expires_unless_the_table_is_stale(bool isWidening, string? remaining)
    {
        var (time, offset) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), new Dictionary<string, object?>());
        string? warnings = null;
        string? difference = null;
        var config = new Config.CdcConfig(PostgreSql.PostgreSqlDatabase.Kind, Guide.Example("postgresql", []).ToDictionary());
        var status = new CaptureStatus(time, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance)
        {
            Warns = text => warnings = text,
            ReportsDifference = text => difference = text,
        };
        var stale = new StaleTables(config, new(time, status.Logger), null);
        stale.Add(new(new("public", "orders"), Staleness.Values, "v changed") { IsWidening = isWidening });
        stale.Add(new(new("public", "orders"), Staleness.Values, "w changed") { IsWidening = true });
        stale.Save(offset);

        stale = new StaleTables(config, status, new(offset));
        stale.OnNotCopied(new("public", "orders"), "it has no key");
        Assert.StartsWith(remaining ?? "No action is needed", difference ?? warnings, StringComparison.Ordinal);
        time.Advance(TimeSpan.FromDays(7));
        stale.Save([]);

        Assert.Equal(remaining, (difference ?? warnings)?[..remaining!.Length]);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task An_interrupted_copy_continues_without_a_second_truncate_event(string server)
    {
        var database = await servers.CreateAsync(server, "create table t (id int primary key);");
        await using var capture = await TestCapture.StartAsync(database, Quick, "max.batch.size=1", "include.schema.changes=false");
        await capture.RestartAsync(Skip);
        await database.QueryAsync("truncate t; insert into t values (1), (2), (3), (4)");
        await capture.TakeAsync(4);

        for (int count; (count = capture.Events.Count) < 5; )
        {
            await capture.RestartAsync(Rebuild(database));
            await capture.PollUntilAsync(() => capture.Events.Count > count);
        }

        Assert.Equal(["t null", "r {'id':1}", "r {'id':2}", "r {'id':3}", "r {'id':4}"], capture.Changes);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task By_default_a_truncation_has_an_event_and_outdated_values_are_copied_without_one(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);

        await database.QueryAsync("truncate t; insert into t values (2, 0)");
        Assert.Equal(["r {'id':1,'v':0}", "t null", "c {'id':2,'v':0}"], await capture.TakeAsync(3));
        await database.QueryAsync("alter table t add n int default 7");

        Assert.Equal(["r {'id':2,'v':0,'n':7}"], await capture.TakeAsync(1));
        Assert.Null(capture.Warnings);
    }

    [Fact]
    public async Task A_request_takes_effect_once_and_not_in_a_new_connector()
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick, Rebuild(database));
        await PostgreSqlMigrationTests.SettleAsync(capture, database);
        Assert.Single(await capture.TakeAsync(1));

        foreach (var setting in (string[])["rebuild.tables=public.t@2", "rebuild.tables=public.t@2"])
        {
            await capture.RestartAsync(setting);
            await PostgreSqlMigrationTests.SettleAsync(capture, database);
        }

        Assert.Equal(["r {'id':1,'v':0}"], capture.Changes);
    }

    [Theory]
    [InlineData("filtered", "drop table t")]
    [InlineData("all_tables", "drop table t")]
    [InlineData("all_tables", "alter table t rename to old")]
    public async Task The_copy_of_a_swapped_table_follows_the_backlog_of_the_old_table(string mode, string removal)
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, $"publication.autocreate.mode={mode}", "table.include.list=public.t");
        await capture.TakeAsync(1);
        await capture.DisposeAsync();
        await database.QueryAsync(
            $"update t set v = 1; create table n (like t including all); insert into n values (1, 2); {removal}; alter table n rename to t;"
        );

        await capture.RestartAsync();

        Assert.Equal(["u {'id':1,'v':1}", "r {'id':1,'v':2}"], await capture.TakeAsync(2));
        Assert.Contains("was replaced", capture.Warnings, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task The_snapshot_of_mode_always_follows_the_backlog(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(database, "snapshot.mode=always");
        await capture.TakeAsync(1);
        await capture.DisposeAsync();
        await database.QueryAsync("update t set v = 1; update t set v = 2");

        await capture.RestartAsync();

        Assert.Equal(["u {'id':1,'v':1}", "u {'id':1,'v':2}", "r {'id':1,'v':2}"], await capture.TakeAsync(3));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_default_that_a_new_column_gets_before_its_first_event_is_reported(string server)
    {
        string[] tables = ["together", "later", "deleted", "written", "old"];
        var database = await servers.CreateAsync(
            server,
            string.Concat(tables.Select(table => $"create table {table} (id int primary key, v int); insert into {table} values (1, null), (2, 0);"))
        );
        await using var capture = await TestCapture.StartAsync(database, Quick, "snapshot.mode=no_data");
        await database.QueryAsync(
            "alter table later add c int; alter table deleted add c int; alter table written add c int;"
                + "delete from deleted where id = 2; update written set c = 1 where id = 2"
        );
        await capture.TakeAsync(2);
        await PostgreSqlMigrationTests.SettleAsync(capture, database);
        await capture.DisposeAsync();
        await database.QueryAsync(
            "alter table together add c int; alter table old alter v set default 7;"
                + string.Concat(tables[..^1].Select(table => $"alter table {table} alter c set default 7; insert into {table} (id) values (3);"))
        );

        await capture.RestartAsync();
        await capture.TakeAsync(4);
        await PostgreSqlMigrationTests.SettleAsync(capture, database);

        Assert.Equal(tables[..3], tables.Where(table => capture.Warnings!.Contains($".{table} (the new column c got a default", StringComparison.Ordinal)));
        Assert.DoesNotContain(".old (", capture.Warnings, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task The_warning_about_a_dropped_table_ends_when_it_is_restored_and_rebuilt(string server)
    {
        var database = await servers.CreateAsync(server, Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await database.QueryAsync("drop table t");
        await capture.PollUntilAsync(() => capture.Warnings?.Contains("no delete events", StringComparison.Ordinal) == true);

        await database.QueryAsync(Table);
        await capture.PollUntilAsync(() => capture.Warnings?.Contains(Rebuild(database), StringComparison.Ordinal) == true);
        Assert.DoesNotContain("t null", capture.Changes);
        await capture.RestartAsync(Rebuild(database));
        await capture.PollUntilAsync(() => capture.Changes.Contains("t null") && !capture.Offset!.ContainsKey("stale_tables"));

        Assert.Null(capture.Warnings);
    }

    [Theory]
    [InlineData("mysql")]
    [InlineData("mariadb")]
    public async Task A_row_that_is_inserted_while_a_copy_starts_is_not_both_copied_and_streamed(string server)
    {
        var database = await servers.CreateAsync(server, Keyless + "alter table t add primary key (v);");
        await using var capture = await TestCapture.StartAsync(database, Quick, "include.schema.changes=false");
        await capture.TakeAsync(3);

        // The task reaches the end of the log, and then waits for the lock when it checks that the table is readable.
        var waiting = $"select id from information_schema.processlist where state like '%metadata lock' and info like '%`{database.Namespace}`.`t`%'";
        await using var session = new MySqlConnector.MySqlConnection(
            $"Server=127.0.0.1;Port={database.Server.Port};Database={database.Name};User ID={database.Name};Password={DatabaseServer.Password};Pooling=false;AllowPublicKeyRetrieval=true"
        );
        await session.OpenAsync(TestContext.Current.CancellationToken);
        await RunAsync("lock tables t write; alter table t add n int default 7");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await RunAsync(waiting) is null)
        {
            timeout.Token.ThrowIfCancellationRequested();
            await capture.PollAsync();
        }
        await RunAsync("insert into t (v) values (4); unlock tables");
        await capture.PollUntilAsync(() => capture.Changes.Contains("c {'v':4,'n':7}") && capture.Changes.Contains("r {'v':3,'n':7}"));

        Assert.Equal(["r {'v':1,'n':7}", "r {'v':2,'n':7}", "r {'v':3,'n':7}", "c {'v':4,'n':7}"], capture.Changes);

        async Task<object?> RunAsync(string statement)
        {
            await using var command = new MySqlConnector.MySqlCommand(statement, session);
            return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task A_table_without_a_key_is_copied_only_on_request()
    {
        var database = await servers.CreateAsync("mysql", Keyless);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.TakeAsync(3);

        await database.QueryAsync("alter table t add n int default 7");
        await capture.PollUntilAsync(() => capture.Warnings?.Contains(Rebuild(database), StringComparison.Ordinal) == true);
        await database.QueryAsync("insert into t (v) values (4)");
        Assert.Equal(["c {'v':4,'n':7}"], await capture.TakeAsync(1));
        await capture.RestartAsync(Rebuild(database));

        Assert.Equal(Enumerable.Range(1, 4).Select(v => $"r {{'v':{v},'n':7}}"), await capture.TakeAsync(4));
        await capture.PollUntilAsync(() => capture.Warnings is null);
    }

    [Theory]
    [InlineData("column.exclude.list=public.t.v", "column.exclude.list=", "r {'id':1,'v':'a'}")]
    [InlineData("column.include.list=public.t.id,public.u.*", "column.include.list=public.*", "r {'id':1,'v':'a'}")]
    [InlineData("column.exclude.list=", "column.mask.with.2.chars=public.t.v", "r {'id':1,'v':'**'}")]
    public async Task A_table_is_copied_again_after_a_change_of_its_column_filter_or_masks(string before, string after, string row)
    {
        var database = await servers.CreateAsync(
            "postgres",
            "create table t (id int primary key, v text); create table u (like t including all); insert into t values (1, 'a')"
        );
        await using var capture = await TestCapture.StartAsync(database, Quick, before);
        await capture.TakeAsync(1);

        await capture.RestartAsync(after);

        Assert.Equal([row], await capture.TakeAsync(1));
    }

    [Fact]
    public async Task The_helper_tables_of_an_online_schema_change_are_not_reported()
    {
        string[] helpers = ["_t_gho", "_t_ghc", "_t_del", "_t_20260504120000_del", "_t_new", "__t_old", "_other_old"];
        var database = await servers.CreateAsync("mysql", Table);
        await using var capture = await TestCapture.StartAsync(database);

        await database.QueryAsync(
            string.Concat(helpers.Select(table => $"create table {table} like t; insert into {table} values (1, 0); drop table {table};"))
        );
        await capture.PollUntilAsync(() => capture.Warnings?.Contains("_other_old", StringComparison.Ordinal) == true);

        Assert.DoesNotContain("_t_", capture.Warnings, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(MySqlTests.SlowBoth), MemberType = typeof(MySqlTests))]
    public async Task A_cascading_foreign_key_is_reported_until_it_is_dropped(string server)
    {
        var database = await servers.CreateAsync(server, Table + Child("deleted", "on delete cascade") + Child("plain", "on delete restrict"));
        await database.QueryAsync($"revoke all on {database.Name}.* from {database.Name}; grant select on {database.Name}.* to {database.Name}");
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.PollUntilAsync(() => capture.Warnings?.Contains($": {database.Name}.deleted. ", StringComparison.Ordinal) == true);

        await database.QueryAsync(Child("updated", "on update set null") + "alter table deleted drop foreign key deleted_key");
        await capture.PollUntilAsync(() => capture.Warnings?.Contains($": {database.Name}.updated. ", StringComparison.Ordinal) == true);
        await database.QueryAsync("alter table updated drop foreign key updated_key");
        await capture.PollUntilAsync(() => capture.Warnings is null);

        static string Child(string name, string rule) =>
            $"create table {name} (id int primary key, p int, constraint {name}_key foreign key (p) references t (id) {rule});";
    }

    [Fact]
    public async Task A_copy_under_writes_has_the_value_of_its_position_in_the_stream()
    {
        const int Updates = 1000;
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.TakeAsync(1);
        await database.QueryAsync("alter table t add n int default 7");

        var writing = database.QueryAsync(string.Concat(Enumerable.Repeat("update t set v = v + 1; select pg_sleep(0.002);", Updates)));
        await capture.PollUntilAsync(() => capture.Events.Count >= Updates + 1);
        await writing;

        var values = capture.Events.Select(change => change.Get("after")).OfType<Struct>().Select(row => (int)row.Get("v")!).ToList();
        Assert.Equal(values.Order(), values);
        Assert.Single(capture.Events, change => change.Get("op") is "r");
    }

    [Fact]
    public async Task A_table_that_cannot_be_read_gets_no_truncate_event_and_remains_reported()
    {
        var database = await servers.CreateAsync("postgres", Table);
        await using var capture = await TestCapture.StartAsync(database, Quick);
        await capture.TakeAsync(1);
        await capture.RestartAsync(Skip);
        await database.QueryAsync("truncate t");
        await capture.PollUntilAsync(() => capture.Offset!.ContainsKey("stale_tables"));

        await database.QueryAsync($"alter role {database.Name} nosuperuser replication");
        await capture.RestartAsync(Rebuild(database));
        await capture.PollUntilAsync(() => capture.Warnings?.Contains("Failed to copy public.t again", StringComparison.Ordinal) == true);
        await database.QueryAsync("insert into t values (2, 0)");

        Assert.Equal(["c {'id':2,'v':0}"], await capture.TakeAsync(1));
        Assert.Contains("it was truncated", capture.Warnings, StringComparison.Ordinal);
    }

    [Fact]
    public void Reports_beyond_the_limit_become_one_about_all_tables_that_later_warnings_do_not_hide()
    {
        var keys = new Dictionary<string, string>
        {
            ["database.hostname"] = "h",
            ["database.user"] = "u",
            ["database.dbname"] = "d",
            ["topic.prefix"] = "p",
        };
        string? warnings = null;
        var status = new CaptureStatus(TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance)
        {
            ReportsDifference = text => warnings = text,
        };
        var config = new Config.CdcConfig(PostgreSql.PostgreSqlDatabase.Kind, keys);
        var stale = new StaleTables(config, status, null);

        for (var table = 0; table < 1000; table++)
            stale.Add(new(new("public", $"t{table}"), Staleness.Values, "it was rewritten"));
        for (var other = 0; other < 20; other++)
            status.Warn($"Problem {other}");

        Assert.Contains("all captured tables", warnings, StringComparison.Ordinal);
        Assert.InRange(stale.Reports.Count, 2, 300);
        Assert.Contains(stale.Reports, report => report.Table == StaleTables.AllTables && report.Kind == Staleness.Rows);
    }

    private static string Rebuild(TestDatabase database) => $"rebuild.tables={database.Namespace}.t@1";
}
