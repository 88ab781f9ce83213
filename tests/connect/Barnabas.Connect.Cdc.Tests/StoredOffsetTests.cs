using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>Resumes a capture from the offsets of every format (<c>tests/formats</c>). Each test has its own server, whose log matches them.</summary>
public sealed class StoredOffsetTests
{
    private const string Table = "create table items (id int primary key, name varchar(20));";

    public static TheoryData<string> DataSets => [.. StoredDataSet.Names("cdc")];

    [Theory, MemberData(nameof(DataSets))]
    public async Task A_PostgreSQL_capture_resumes_at_the_stored_position_without_a_snapshot(string name)
    {
        using var data = new StoredDataSet(name);
        var offset = await ReadOffsetAsync(data, "postgres");
        await using var server = new PostgreSqlServer();
        var database = await CreateShopAsync(server, "create database shop; create user shop superuser password 's3cret';");

        // The offset records how each table is published, so the publication must be the one that the data set's connector created.
        var scope = name is "cdc-1" or "cdc-2" ? "all tables" : "table items";

        // The slot still has the rows that were delivered, and the next row is the first change after the stored position.
        var position = $"'0/0'::pg_lsn + {offset["lsn"]}";
        await database.QueryAsync(
            $"""
            {Table}
            create publication dbz_publication for {scope};
            select pg_create_logical_replication_slot('shop', 'pgoutput');
            insert into items values (1, 'copied'), (2, 'streamed');
            """
        );
        Assert.Equal(["t"], await database.QueryAsync($"select pg_current_wal_insert_lsn() < {position}"));
        while (await database.QueryAsync($"select pg_current_wal_insert_lsn() < {position}") is ["t"])
            await database.QueryAsync("checkpoint; select pg_switch_wal();");
        await database.QueryAsync("insert into items values (3, 'missed');");
        await AssertResumesAsync(database, offset);
    }

    [Theory, MemberData(nameof(DataSets))]
    public async Task A_MariaDB_capture_resumes_in_the_stored_binlog_without_a_snapshot(string name)
    {
        using var data = new StoredDataSet(name);
        await using var server = new MySqlServer(isMariaDb: true) { UsesDefaults = true };
        var database = await CreateShopAsync(
            server,
            "create database shop character set utf8mb4; create user shop identified by 's3cret'; grant all on *.* to shop;"
        );
        await database.QueryAsync($"{Table} insert into items values (1, 'copied'), (2, 'streamed'), (3, 'missed');");
        await server.WhileDownAsync(() =>
        {
            File.Copy(data.PathOf("binlog.000001"), server.PathOf("data/binlog.000001"), overwrite: true);
            File.Copy(data.PathOf("binlog.state"), server.PathOf("data/binlog.state"), overwrite: true);
            return File.WriteAllTextAsync(server.PathOf("data/binlog.index"), "./binlog.000001\n");
        });
        await AssertResumesAsync(database, await ReadOffsetAsync(data, "mariadb"));
    }

    private static async Task AssertResumesAsync(TestDatabase database, IReadOnlyDictionary<string, object?> offset)
    {
        await using var capture = new TestCapture(database) { Offset = offset };
        await capture.RestartAsync();
        Assert.Equal(["c {'id':3,'name':'missed'}"], await capture.TakeAsync(1));
        await database.QueryAsync("insert into items values (4, 'new');");
        Assert.Equal(["c {'id':4,'name':'new'}"], await capture.TakeAsync(1));
        Assert.Null(capture.Warnings);
    }

    // The offsets contain hashes of the database's name.
    private static async Task<TestDatabase> CreateShopAsync(DatabaseServer server, string statements)
    {
        await server.EnsureStartedAsync();
        (await server.RunAsync(null, statements)).EnsureSuccess();
        return new(server, "shop");
    }

    private static async Task<IReadOnlyDictionary<string, object?>> ReadOffsetAsync(StoredDataSet data, string connector)
    {
        var store = new FileOffsetStore(data.PathOf($"{connector}.offsets"));
        await store.StartAsync(TestContext.Current.CancellationToken);
        var reader = new OffsetReader(connector, store, _ => { }, TimeProvider.System, TestContext.Current.CancellationToken);
        var offset = (await reader.ReadAsync([new Dictionary<string, object?> { ["server"] = "shop" }], TestContext.Current.CancellationToken))[0];
        Assert.NotNull(offset);
        return offset;
    }
}
