using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Barnabas.Tests.Support;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Runs the connectors in the distributed program, which is the Native AOT binary in CI.</summary>
[Collection(Alone.Name)]
public sealed class MySqlProcessTests(MySqlServer server)
{
    private const int FirstFlowingId = 100;

    [Fact]
    public async Task The_documented_connectors_copy_a_table_through_a_rebalance_a_server_kill_and_a_worker_kill()
    {
        const string Columns = "id, name, price, wide, f, b, day, cast(span as time), flag, floor(unix_timestamp(updated))";
        var database = await server.CreateDatabaseAsync(
            """
            create table orders (id bigint unsigned auto_increment primary key, name varchar(20) character set utf8mb4, price decimal(10,2) default 1.5,
                wide decimal(65,2) default 1e40, f float default 0.25, b varbinary(9) default 'ab', day date default '2024-02-29', span time default '01:02:03',
                flag tinyint(1) default 5, updated timestamp not null default current_timestamp on update current_timestamp);
            insert into orders (name) values ('온도 😀'), ('b');
            create table direct (id int primary key)
            """
        );
        using var folder = new DataFolder("num.partitions=1", "group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
        var keyStore = Path.Combine(folder.Path, "client.p12");
        await File.WriteAllBytesAsync(keyStore, server.Authority.Issue("client").Certificate.Export(X509ContentType.Pkcs12, "pw"));
        await using var broker = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        await using var scenario = new FaultScenario(broker);
        await scenario.AddWorkerAsync();
        var first = scenario.Worker;
        var produced = scenario.StartProducing("direct", partitions: 1, RecordOf, count => HasIdAsync("direct", count - 1));
        await first.PutAsync("direct", [.. Example("sink", database).Where(setting => setting.Key != "topics"), ("topics", "direct")]);
        await first.PutAsync("source", [.. Example("source", database), ("connection.useCompression", "true")]);
        await first.PutAsync("sink", [.. Example("sink", database), ("db.timezone", "+09:00")]);
        await first.PutAsync(
            "verified",
            [
                .. Example("sink", database).Where(setting => setting.Key != "connection.url"),
                ("db.timezone", "+09:00"),
                ("table.name.format", "verified"),
                ("connection.url", $"jdbc:mariadb://localhost:{server.Port}/{database.Name}?sslMode=verify-full&serverSslCert={server.PathOf("ca.pem")}"),
                ("connection.keyStore", keyStore),
                ("connection.keyStorePassword", "pw"),
            ]
        );
        await first.AwaitAsync("the rows are copied", IsCopiedAsync);

        var inserted = scenario.StartFlow(
            n => TryInsertAsync(database, FirstFlowingId + n),
            async count => await HasIdAsync("shop_orders", FirstFlowingId + count - 1) && await HasIdAsync("verified", FirstFlowingId + count - 1)
        );
        await scenario.RunAsync(server.WhileDownAsync, ["source", "direct"], "database", () =>
            database.QueryAsync("update orders set name = 'changed' where id = 2")
        );

        Assert.True(await IsCopiedAsync());
        Assert.Equal([$"{2 + inserted.Count}", "changed"], await database.QueryAsync("select count(*) from verified; select name from verified where id = 2"));
        Assert.Equal(Enumerable.Range(0, produced.Count).Select(id => $"{id}"), await database.QueryAsync("select id from direct order by id"));

        async Task<bool> HasIdAsync(string table, int id) => (await database.QueryAsync($"select id from {table} where id = {id}")).Length > 0;

        async Task<bool> IsCopiedAsync()
        {
            if ((await database.QueryAsync("show tables")).Length < 4)
                return false;
            var rows = await database.QueryAsync($"select {Columns} from orders order by id");
            var copies = await database.QueryAsync($"select {Columns} from shop_orders order by id; select {Columns} from verified order by id");
            return copies.SequenceEqual([.. rows, .. rows]);
        }
    }

    private static string RecordOf(int id) => $$"""{"schema":{"type":"struct","fields":[{"field":"id","type":"int32"}]},"payload":{"id":{{id}}} }""";

    private async Task<bool> TryInsertAsync(TestDatabase database, int id)
    {
        try
        {
            await using var connection = new MySqlConnection(
                $"Server=127.0.0.1;Port={server.Port};Database={database.Name};User={database.Name};Password={TestDatabase.Password}"
            );
            await connection.OpenAsync();
            await using var insert = new MySqlCommand("insert ignore into orders (id, name) values (@id, 'flowing'); commit", connection);
            insert.Parameters.AddWithValue("id", id);
            await insert.ExecuteNonQueryAsync();
            return true;
        }
        catch (Exception error) when (Connections.IsDatabaseFailure(error))
        {
            return false;
        }
    }

    private (string Key, string Value)[] Example(string name, TestDatabase database)
    {
        var lines = File.ReadLines(Path.Combine(Distribution.Checkout, "docs", "connect-mysql.md"))
            .SkipWhile(line => line != $"<!-- config: {name} -->")
            .Skip(2)
            .TakeWhile(line => line != "```");
        var config = JsonNode.Parse(string.Concat(lines))!.AsObject();
        config["connection.url"] = ((string)config["connection.url"]!).Replace("3306/shop", $"{server.Port}/{database.Name}", StringComparison.Ordinal);
        (config["connection.user"], config["connection.password"]) = (database.Name, TestDatabase.Password);

        // Reconnects promptly, and lets the source connector start on another worker however long the outage takes on this machine.
        (config["connection.backoff.ms"], config["connection.attempts"], config["retry.backoff.ms"]) = ("250", "1000", "250");
        return [.. config.Select(setting => (setting.Key, (string)setting.Value!))];
    }
}
