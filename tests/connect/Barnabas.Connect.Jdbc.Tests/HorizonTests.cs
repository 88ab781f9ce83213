using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Jdbc.Source.Horizons;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Which transactions hold a source back, and which do not.</summary>
public sealed class HorizonTests(PostgreSql postgreSql, MySqlServer mySql)
{
    private const string Tables = "create table t (id serial primary key, at timestamptz not null default now()); create table other (id serial)";
    private const string Insert = "insert into t default values";
    private const string NoDelay = "timestamp.delay.interval.ms=0";

    [Fact]
    public async Task The_status_names_the_transaction_until_it_ends()
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, Tables);
        await using var slow = await database.OpenAsync($"begin; {Insert}");
        await database.RunAsync(Insert);
        var process = $"of process {await slow.RunAsync("select pg_backend_pid()")} (user postgres";
        await using var harness = await ConnectorHarness.StartAsync(() => new JdbcSourceConnector());
        var config = database.Config("incrementing", "table.whitelist=t");
        config.Remove("tables");
        await harness.ConfigureAsync(config);
        await harness.WaitUntilAsync("the status names the transaction", () => Reason()?.Contains(process, StringComparison.Ordinal) == true);
        await slow.RunAsync("commit");
        Assert.Equal(2, (await harness.ReadValuesAsync("pt", 2)).Count);
        await harness.WaitUntilAsync("the status is cleared", () => Reason() is null);

        string? Reason() => harness.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason;
    }

    [Theory]
    [InlineData("incrementing", "begin; select nextval('t_id_seq')", "insert into t values (1); commit")]
    [InlineData("incrementing", $"begin; {Insert}; prepare transaction 'ids'", "commit prepared 'ids'")]
    [InlineData("timestamp", $"begin; {Insert}; prepare transaction 'times'", "commit prepared 'times'")]
    [InlineData("timestamp", "begin; select 1", "insert into t (id) values (0); commit")]
    public async Task A_transaction_holds_back_later_rows_before_its_first_row_and_after_PREPARE(string mode, string start, string end)
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, Tables);
        await using var slow = await database.OpenAsync(start);
        await database.RunAsync(Insert);
        await using var source = await TestSource.ResumeAsync(database.Config(mode, NoDelay), null);
        await source.PollAsync();
        await source.PollAsync();
        Assert.Empty(source.Records);
        await slow.RunAsync(end);
        Assert.Equal(2, (await source.ReadAsync(2)).Count);
    }

    [Fact]
    public async Task A_reader_or_a_writer_of_another_table_does_not_hold_back_IDs()
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, Tables);
        await using var unrelated = await database.OpenAsync("begin; insert into other default values; select * from t");
        await database.RunAsync(Insert);
        await using var source = await TestSource.ResumeAsync(database.Config("incrementing", "tables=", "query=select * from t"), null);
        Assert.Equal("1", await source.ReadColumnAsync("id", 1));
    }

    [Fact]
    public async Task A_user_that_cannot_write_or_another_database_does_not_hold_back_timestamps()
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, Tables);
        var config = database.Config("timestamp", NoDelay);
        await using var report = await (database with { Owner = config }).OpenAsync("begin; select * from t");
        await using var elsewhere = await (await PolledDatabase.CreateAsync(postgreSql, Tables)).OpenAsync($"begin; {Insert}");
        await database.RunAsync(Insert);
        await using var source = await TestSource.ResumeAsync(config, null);
        Assert.Equal("1", await source.ReadColumnAsync("id", 1));
    }

    [Fact]
    public async Task The_first_poll_reads_the_rows_that_are_older_than_an_open_transaction()
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, $"{Tables}; insert into t (at) values ('2024-01-01')");
        await using var slow = await database.OpenAsync($"begin; {Insert}");
        await database.RunAsync(Insert);
        await using var source = await TestSource.ResumeAsync(database.Config("timestamp", NoDelay), null);
        Assert.Equal("1", await source.ReadColumnAsync("id", 1));
    }

    [Fact]
    public void A_standby_waits_for_the_transactions_that_the_primary_had_begun()
    {
        var sample = new PostgreSqlTransactions([], (100, 103));
        Assert.Equal("the transaction 102 of the primary server", new PostgreSqlTransactions([], (102, 110)).FindBlocker(sample));
        Assert.Null(new PostgreSqlTransactions([], (103, 110)).FindBlocker(sample));
    }

    [Theory]
    [InlineData("incrementing")]
    [InlineData("timestamp")]
    public async Task A_large_MySQL_backlog_is_read_up_to_the_first_uncommitted_row(string mode)
    {
        var database = await PolledDatabase.CreateAsync(
            mySql,
            """
            create table t (id int primary key, at timestamp not null);
            insert into t with recursive s(i) as (select 0 union all select i + 1 from s where i < 229)
            select 1 + a.i * 230 + b.i, from_unixtime(1700000000 + a.i) from s a, s b
            """
        );
        await using var slow = await database.OpenAsync("begin; insert into t values (60001, '2024-01-01')");
        await database.RunAsync("insert into t values (60002, '2024-01-02')");
        await using var source = await TestSource.ResumeAsync(database.Config(mode, "batch.max.rows=100000"), null);
        Assert.Equal(52_900, (await source.ReadAsync(52_900)).Count);
        await slow.RunAsync("commit");
        Assert.Equal([60001, 60002], (await source.ReadAsync(52_902))[^2..].Select(row => (int)row.Get("id")!));
    }

    [Fact]
    public async Task A_SQLite_writer_holds_back_the_rows_with_the_latest_timestamp()
    {
        var folder = Directory.CreateTempSubdirectory("barnabas-sqlite-");
        try
        {
            var database = new PolledDatabase(new() { ["connection.url"] = $"jdbc:sqlite:{folder.FullName}/db" }, "");
            await File.WriteAllBytesAsync($"{folder.FullName}/db", [], TestContext.Current.CancellationToken);
            await using var slow = await database.OpenAsync("pragma journal_mode = wal");
            await slow.RunAsync(
                """
                create table t (id int primary key, at timestamp not null); insert into t values (1, '2024-01-01 00:00:00'), (9, '2024-01-01 00:00:01');
                begin; insert into t values (2, '2024-01-01 00:00:01')
                """
            );
            await using var source = await TestSource.ResumeAsync(database.Config("timestamp"), null);
            Assert.Equal("1", await source.ReadColumnAsync("id", 1));
            await slow.RunAsync("commit");
            Assert.Equal("1,2,9", await source.ReadColumnAsync("id", 3));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("Asia/Seoul", "now()")]
    [InlineData("Asia/Seoul", "now() at time zone 'UTC'")]
    [InlineData("America/Lima", "now()")]
    [InlineData("America/Lima", "now() at time zone 'UTC'")]
    public async Task A_column_without_a_time_zone_can_have_local_times_or_UTC(string zone, string now)
    {
        var database = await PolledDatabase.CreateAsync(postgreSql, $"create table t (id serial primary key, at timestamp not null default ({now}))");
        await database.RunAsync($"alter database {database.Owner["connection.url"].Split('/')[^1]} set timezone = '{zone}'");
        await database.RunAsync(Insert);
        await using var source = await TestSource.ResumeAsync(database.Config("timestamp", NoDelay, "timestamp.initial=-1"), null);
        await database.RunAsync(Insert);
        Assert.Equal("2", await source.ReadColumnAsync("id", 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_day_in_a_DATE_column_is_read_after_its_end(bool isPostgreSql)
    {
        // The delay keeps the day open if the test runs at midnight.
        const string Days = "create table t (id int primary key, at date not null); insert into t values (1, '2024-01-01'), (2, current_date)";
        var database = isPostgreSql ? await PolledDatabase.CreateAsync(postgreSql, Days) : await PolledDatabase.CreateAsync(mySql, Days);
        await using var source = await TestSource.ResumeAsync(database.Config("timestamp", "timestamp.delay.interval.ms=300000"), null);
        Assert.Equal("1", await source.ReadColumnAsync("id", 1));
        Assert.Contains("only after its end", source.Warning, StringComparison.Ordinal);
    }
}
