using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Rows that appear behind the offset, because an application chose their time or ID before their transaction began.</summary>
public sealed class LateRowTests(PostgreSql postgreSql, MySqlServer mySql) : IDisposable
{
    private const string Table = """
        create table t (id int primary key, at timestamp not null, n int);
        insert into t (id, at) values (10, '2024-01-01 00:00:10'), (20, '2024-01-01 00:00:20'), (30, '2024-01-01 00:00:20')
        """;

    private const string Late = "insert into t (id, at) values (15, '2024-01-01 00:00:20')";
    private const string New = "insert into t (id, at) values (40, '2024-01-01 00:00:40')";

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-late-").FullName;

    public static MatrixTheoryData<string, string> Modes => new(["postgresql", "mysql", "sqlite"], ["incrementing", "timestamp", "timestamp+incrementing"]);

    [Theory]
    [MemberData(nameof(Modes))]
    public async Task A_late_row_arrives_once_although_another_row_of_its_time_is_deleted(string server, string mode)
    {
        var database = await CreateAsync(server);
        await using var source = await TestSource.ResumeAsync(database.Config(mode), null);
        await source.ReadAsync(3);

        await database.RunAsync($"delete from t where id = 20; {Late}");
        Assert.Equal("10,20,30,15", await source.ReadColumnAsync("id", 4));

        await database.RunAsync(New);
        await using var resumed = await TestSource.ResumeAsync(database.Config(mode), source.Records[^1].SourceOffset!.ToDictionary());
        Assert.Equal("40", await resumed.ReadColumnAsync("id", 1));
        Assert.Equal("10,20,30,15,40", await source.ReadColumnAsync("id", 5));
    }

    [Theory]
    [MemberData(nameof(Modes))]
    public async Task A_row_that_appears_behind_the_offset_while_the_task_is_stopped_arrives(string server, string mode)
    {
        await using var source = await ResumeAfterAsync(server, mode, Late);
        Assert.Equal("10,15,20,30", await source.ReadColumnAsync("id", 4));
    }

    [Theory]
    [InlineData("postgresql")]
    [InlineData("mysql")]
    public async Task Updates_and_deletes_while_the_task_is_stopped_repeat_no_other_row(string server)
    {
        await using var source = await ResumeAfterAsync(server, "timestamp", "update t set at = '2024-01-02' where id = 20; delete from t where id = 10");
        Assert.Equal("20", await source.ReadColumnAsync("id", 1));
    }

    [Theory]
    [InlineData("postgresql")]
    [InlineData("mysql")]
    public async Task A_late_row_of_a_query_repeats_only_the_rows_that_share_its_offset(string server)
    {
        var database = await CreateAsync(server);
        await using var source = await TestSource.ResumeAsync(database.Config("timestamp", "tables=", "query=select * from t", "query.suffix=limit 2"), null);
        await source.ReadAsync(3);
        await database.RunAsync(Late);
        await source.ReadAsync(6);
        await database.RunAsync(New);
        Assert.Equal([10, 15, 20, 20, 30, 30, 40], (await source.ReadAsync(7)).Select(row => (int)row.Get("id")!).Order());
    }

    [Fact]
    public async Task An_altered_offset_skips_the_rows_before_it()
    {
        var database = await CreateAsync("sqlite");
        await using var first = await TestSource.ResumeAsync(database.Config("incrementing"), null);
        await first.ReadAsync(3);
        var offset = new Dictionary<string, object?>(first.Records[0].SourceOffset!) { ["incrementing"] = 20L };
        await using var source = await TestSource.ResumeAsync(database.Config("incrementing"), offset);
        Assert.Equal("30", await source.ReadColumnAsync("id", 1));
    }

    [Fact]
    public async Task A_late_row_arrives_after_more_rows_than_the_source_remembers()
    {
        const int Rows = 120_000;
        var database = await CreateAsync("sqlite");
        await database.RunAsync(
            $"with recursive s(i) as (select 4 union all select i + 1 from s where i < {Rows}) insert into t (id, at) select 10 * i, '2024-01-01' from s"
        );
        await using var source = await TestSource.ResumeAsync(database.Config("incrementing", $"batch.max.rows={Rows}"), null);
        await source.ReadAsync(Rows);

        await database.RunAsync("insert into t (id, at) values (400001, '2024-01-01')");
        await using var resumed = await TestSource.ResumeAsync(database.Config("incrementing"), source.Records[^1].SourceOffset!.ToDictionary());

        Assert.InRange((long)(await resumed.ReadAsync(1))[0].Get("id")!, 100_000, 400_000);
        Assert.Equal(400_001L, (await source.ReadAsync(Rows + 1))[Rows].Get("id"));
    }

    [Fact]
    public async Task Times_that_do_not_sort_fail_the_task()
    {
        var database = await CreateAsync("sqlite");
        await database.RunAsync("update t set at = '12/31/2023 10:00'");
        await using var source = await TestSource.ResumeAsync(database.Config("timestamp"), null);
        Assert.Contains("does not sort by time", (await Assert.ThrowsAsync<ConnectException>(() => source.ReadAsync(4))).Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private async Task<TestSource> ResumeAfterAsync(string server, string mode, string statements)
    {
        var database = await CreateAsync(server);
        await using var source = await TestSource.ResumeAsync(database.Config(mode), null);
        await source.ReadAsync(3);
        await database.RunAsync(statements);
        return await TestSource.ResumeAsync(database.Config(mode), source.Records[^1].SourceOffset!.ToDictionary());
    }

    private async Task<PolledDatabase> CreateAsync(string server)
    {
        if (server != "sqlite")
            return server == "mysql" ? await PolledDatabase.CreateAsync(mySql, Table) : await PolledDatabase.CreateAsync(postgreSql, Table);
        await File.WriteAllBytesAsync($"{_directory}/db", [], TestContext.Current.CancellationToken);
        var database = new PolledDatabase(new() { ["connection.url"] = $"jdbc:sqlite:{_directory}/db" }, "");
        await database.RunAsync($"pragma journal_mode = wal; {Table.Replace("id int primary key", "id int not null primary key")}");
        return database;
    }
}
