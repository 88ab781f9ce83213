using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;
using static Barnabas.Connect.Tests.Support.JdbcSink;

namespace Barnabas.Connect.Tests;

/// <summary>Truncations of a table that a foreign key refers to.</summary>
public sealed class JdbcTruncationTests(PostgreSql server)
{
    private const string Rows = "insert into p values (1), (2); insert into c values (1, 1), (2, 2)";
    private const string Contents =
        "select concat((select string_agg(id::text, ',' order by id) from p), '|', (select string_agg(id || '>' || p, ',' order by id) from c))";

    private static readonly (string, string)[] Settings = [("delete.enabled", "true"), ("pk.mode", "record_key"), ("pk.fields", "id"), ("max.retries", "100")];

    public static MatrixTheoryData<string, bool> Cases =>
        new(["on delete cascade", "on delete set null", "on delete restrict", "", "deferrable initially deferred"], [true, false]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task The_copy_of_a_parent_table_changes_no_child_row(string action, bool isSuperuser)
    {
        var (url, database, user) = await CreateAsync(action, isSuperuser);
        await using var sink = await StartAsync(url, isTolerant: true, [.. Settings, ("connection.user", user)]);
        List<SinkRecord> records = [Truncation(sink, "p"), Insert(sink, "p", 1), Insert(sink, "p", 2)];
        if (!isSuperuser)
        {
            var error = await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync(records));
            Assert.Contains("Table public.p cannot be truncated, because rows of public.c", error.Message);
            await PostgreSql.ExecuteAsync(database, action == "" ? error.Message.Split("foreign key: ")[1] : GrantOf(error));
        }
        await sink.PutAsync(records);
        Assert.Equal("1,2|1>1,2>2", await PostgreSql.QueryAsync(database, Contents));
        Assert.Empty(sink.Rejected);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task The_truncation_of_parent_and_child_ends_equal_in_any_order(string action, bool isSuperuser)
    {
        var (url, database, user) = await CreateAsync(action, isSuperuser);
        var revoke = $"revoke set on parameter session_replication_role from {user}";
        await using var sink = await StartAsync(url, isTolerant: false, [.. Settings, ("connection.user", user)]);
        foreach (var id in (int[])[3, 1])
        {
            foreach (var order in Interleavings.Of<(string Table, bool Truncates)>([("p", true), ("p", false)], [("c", true), ("c", false)]))
            {
                await PostgreSql.ExecuteAsync(database, $"truncate p, c; {Rows}; {revoke}");
                List<SinkRecord> records = [.. order.Select(step => step.Truncates ? Truncation(sink, step.Table) : Insert(sink, step.Table, id))];
                try
                {
                    await sink.PutAsync(records);
                }
                catch (RetriableException error) when (!isSuperuser && order[1] == ("c", false))
                {
                    // A new child row has arrived before the parent's truncation.
                    await PostgreSql.ExecuteAsync(database, GrantOf(error));
                    await sink.PutAsync(records);
                }
                Assert.Equal($"{id}|{id}>{id}", await PostgreSql.QueryAsync(database, Contents));
            }
        }
    }

    [Fact]
    public async Task Foreign_keys_apply_again_to_the_rows_after_a_truncation()
    {
        var (url, database, _) = await CreateAsync("", isSuperuser: true);
        await using var sink = await StartAsync(url, isTolerant: true, [.. Settings, ("max.retries", "0")]);
        await sink.PutAsync([Truncation(sink, "p"), Insert(sink, "c", 9)]);
        Assert.Equal(1, Assert.Single(sink.Rejected).Offset);
        Assert.Equal("|1>1,2>2", await PostgreSql.QueryAsync(database, Contents));
    }

    [Theory]
    [InlineData("create table p (id int primary key) partition by list (id); create table q partition of p default", "q", "p", false)]
    [InlineData("create table p (id int primary key) partition by list (id); create table q partition of p default", "p", "q", false)]
    [InlineData("create table p (id int primary key); create view q as table p", "p", "q", true)]
    public async Task A_truncation_does_not_cascade_through_a_partition_or_view(string tables, string parent, string target, bool waits)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, $"{tables}; create table c (id int, p int references {parent} on delete cascade); {Rows}");
        await using var sink = await StartAsync(url, isTolerant: false, Settings);
        if (waits)
        {
            var error = await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync([Truncation(sink, target)]));
            await PostgreSql.ExecuteAsync(database, error.Message.Split("foreign key: ")[1]);
        }
        await sink.PutAsync([Truncation(sink, target)]);
        Assert.Equal("|1>1,2>2", await PostgreSql.QueryAsync(database, Contents));
    }

    [Fact]
    public async Task SQLite_waits_until_its_foreign_keys_are_off()
    {
        var file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        try
        {
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = $"create table p (id int primary key); create table c (id int, p int references P on delete cascade); {Rows}";
            await command.ExecuteNonQueryAsync();
            await using var first = await StartAsync("jdbc:sqlite:" + file, isTolerant: false, Settings);
            Assert.Contains("foreign_keys=off", (await Assert.ThrowsAnyAsync<RetriableException>(() => first.PutAsync([Truncation(first, "p")]))).Message);
            await using var second = await StartAsync($"jdbc:sqlite:{file}?foreign_keys=off", isTolerant: false, Settings);
            await second.PutAsync([Truncation(second, "p")]);
            command.CommandText = "select (select count(*) from p) || '|' || (select count(*) from c)";
            Assert.Equal("0|2", await command.ExecuteScalarAsync());
        }
        finally
        {
            System.IO.File.Delete(file);
        }
    }

    private static string GrantOf(Exception error) => error.Message.Split("foreign keys: ")[1].Split(';')[0];

    private static SinkRecord Truncation(JdbcSink sink, string table) =>
        sink.Record(table, null) with
        {
            Headers = ConnectHeaders.Empty.Add("__truncate", new(Schema.String, "true")),
        };

    private static SinkRecord Insert(JdbcSink sink, string table, int id) =>
        sink.Record(table, table == "p" ? Row(("id", Schema.Int32, id)) : Row(("id", Schema.Int32, id), ("p", Schema.Int32, id)), Schema.Int32, id);

    private async Task<(string Url, string Database, string User)> CreateAsync(string action, bool isSuperuser)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        var user = "writer_" + url.Split('/')[^1];
        await PostgreSql.ExecuteAsync(
            database,
            $"create table p (id int primary key); create table c (id int primary key, p int references p {action}); {Rows};"
                + $"create role {user} login {(isSuperuser ? "superuser" : "")}; grant select, insert, delete on p, c to {user}"
        );
        return (url, database, user);
    }
}
