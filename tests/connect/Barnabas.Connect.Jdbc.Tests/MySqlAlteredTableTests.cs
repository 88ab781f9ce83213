using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Tests;

public sealed class MySqlAlteredTableTests(MySqlServer server)
{
    [Fact]
    public async Task Sink_keeps_the_time_after_a_date_column_becomes_a_datetime()
    {
        var database = await server.CreateDatabaseAsync();
        await database.QueryAsync("create table t(v date)");
        await using var sink = await TestSink.StartAsync(database, "max.retries=0");
        var row = TestSink.Row(("v", LogicalTypes.TimestampSchema, new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc)));
        await sink.PutAsync(row);
        await database.QueryAsync("set lock_wait_timeout = 60; alter table t modify v datetime");
        await sink.PutAsync(row);
        Assert.Equal(["2026-01-02 00:00:00", "2026-01-02 03:04:05"], await database.QueryAsync("select v from t order by v"));
    }

    // MariaDB resends the column definitions of a prepared statement in these cases, and omits them again from the next result.
    [Theory]
    [InlineData("", "alter table t add index (a)")]
    [InlineData("", "optimize table t")]
    [InlineData("select t.id, t.at, t.a, p.name from t join p on p.id = t.a", "do 0")]
    public async Task Source_keeps_its_column_names_after_the_server_resends_them(string query, string maintenance)
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (id int primary key, at timestamp not null, a int); insert into t values (1, '2024-01-01', 1);
            create table p (id int primary key, name varchar(9)); insert into p values (1, 'a')
            """
        );
        var (prefix, table) = query.Length > 0 ? ("t.", "") : ("", "t");
        await using var source = await TestSource.StartAsync(
            database,
            "mode=timestamp+incrementing",
            $"incrementing.column.name={prefix}id",
            $"timestamp.column.name={prefix}at",
            $"query={query}",
            $"tables={table}"
        );
        for (var id = 2; id <= 4; id++)
        {
            for (var poll = 0; poll < 3; poll++)
                await source.PollAsync();
            await database.QueryAsync($"{maintenance}; insert into t values ({id}, '2024-01-01', 1)");
        }

        Assert.Equal("1,2,3,4", await source.ReadColumnAsync("id", 4));
        Assert.Equal("1,1,1,1", await source.ReadColumnAsync("a", 4));
    }

    [Fact]
    public async Task Source_resumes_after_the_primary_key_gains_a_column()
    {
        var database = await server.CreateDatabaseAsync(
            "create table t (id int primary key, part int not null, at datetime not null); insert into t values (1, 1, '2024-01-01'), (2, 1, '2024-01-01')"
        );
        await using var source = await TestSource.StartAsync(database, "mode=timestamp", "timestamp.column.name=at");
        await source.ReadAsync(2);
        await database.QueryAsync("alter table t drop primary key, add primary key (id, part)");
        await using var resumed = await TestSource.ResumeAsync(database, source.Records[0].SourceOffset, "mode=timestamp", "timestamp.column.name=at");
        await resumed.PollAsync();
        await resumed.PollAsync();
        Assert.Equal("1,2", await resumed.ReadColumnAsync("id", 0));
    }

    [Fact]
    public async Task Paused_source_does_not_block_ALTER_TABLE_and_resumes_at_the_next_row()
    {
        var database = await server.CreateDatabaseAsync();
        await database.QueryAsync("create table t(id int primary key); insert into t values (1), (2), (3), (4), (5)");
        await using var source = await TestSource.StartAsync(
            database,
            "mode=incrementing",
            "incrementing.column.name=id",
            "batch.max.rows=2",
            "transaction.isolation.mode=REPEATABLE_READ"
        );
        await source.PollAsync();
        await source.PauseAsync();
        await database.QueryAsync("set lock_wait_timeout = 60; alter table t add extra int");
        Assert.Equal("1,2,3,4,5", await source.ReadColumnAsync("id", 5));
    }
}
