using System.Text.Json.Nodes;
using Barnabas.Connect.Tests.Support;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Runs the broker, the registry, the worker and the console consumer from the distribution, which is the Native AOT binary in CI.</summary>
[Collection(Alone.Name)]
public sealed class AvroPipelineProcessTests(MongoServer mongo, PostgreSql postgres)
{
    private const string ReadParquet = """
        import pathlib, sys
        import pyarrow, pyarrow.parquet
        tables = [pyarrow.parquet.ParquetFile(path).read() for path in pathlib.Path(sys.argv[1]).rglob("*.parquet")]
        for row in pyarrow.concat_tables(tables, promote_options="default").sort_by("id").to_pylist():
            print(row["id"], row["item"], row["price"], row["at"], row["note"])
        """;

    [Fact]
    public async Task A_PostgreSQL_table_flows_through_Avro_to_Parquet_and_MongoDB_and_gains_a_column_while_the_registry_is_down()
    {
        var database = await mongo.NewDatabaseAsync();
        var (jdbcUrl, connection) = await postgres.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            connection,
            """
            create table orders (id serial primary key, item text, price numeric(8, 2) not null, at timestamp not null default '2024-04-22 05:25');
            insert into orders (item, price) values ('센서', 12.34), (null, -0.5)
            """
        );
        using var folder = new DataFolder("num.partitions=1", "group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
        await using var broker = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        var (url, lake, properties) = (
            $"http://127.0.0.1:{FreePorts.Next()}",
            Path.Combine(folder.Path, "lake"),
            Path.Combine(folder.Path, "registry.properties")
        );
        await System.IO.File.WriteAllLinesAsync(properties, [$"listeners={url}", $"kafkastore.bootstrap.servers={broker.Bootstrap}", "host.name=127.0.0.1"]);
        using var registry = StartRegistry();
        await using var worker = await ConnectWorker.StartAsync(Distribution.Barnabas, broker.Bootstrap, folder.Path, ConverterSettings(url));
        foreach (var (name, settings) in Connectors(jdbcUrl, lake, database.Name))
            await worker.PutAsync(name, [.. Settings(settings, "errors.tolerance=all").Select(pair => (pair.Key, pair.Value))]);
        await AwaitRowsAsync(2);

        await registry.EndAsync();
        await PostgreSql.ExecuteAsync(connection, "alter table orders add note text; insert into orders (item, price, note) values ('new', 1, 'gift')");
        await worker.AwaitAsync("the source waits for the registry", async () =>
            $"{await worker.TryGetAsync("/connectors/table/status")}".Contains("cannot be reached")
        );
        using var restarted = StartRegistry();
        await AwaitRowsAsync(3);

        var files = await Command.RunAsync(DataTools.Python, ["-X", "utf8", "-c", ReadParquet, Path.Combine(lake, "topics", "orders")]);
        const string At = "2024-04-22 05:25:00+00:00";
        Assert.Equal([$"1 센서 12.34 {At} None", $"2 None -0.50 {At} None", $"3 new 1.00 {At} gift"], files.EnsureSuccess().Lines);
        string[] documents =
        [
            "{_id: 1, item: '센서', price: NumberDecimal('12.34'), at: ISODate('2024-04-22T05:25:00Z')}",
            "{_id: 2, item: null, price: NumberDecimal('-0.50'), at: ISODate('2024-04-22T05:25:00Z')}",
            "{_id: 3, item: 'new', price: NumberDecimal('1.00'), at: ISODate('2024-04-22T05:25:00Z'), note: 'gift'}",
        ];
        Assert.Equal(documents.Select(BsonDocument.Parse), await database.ReadAsync());
        var options = $"--bootstrap-server {broker.Bootstrap} --topic orders --partition 0 --offset 2 --max-messages 1 --property schema.registry.url={url}";
        var printed = await Distribution.Barnabas.RunAsync("kafka-avro-console-consumer", options.Split(' '));
        Assert.Equal("gift", (string?)JsonNode.Parse(printed.EnsureSuccess().Output)!["note"]!["string"]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Contains("\"scale\":2,\"precision\":8", await http.GetStringAsync(new Uri($"{url}/subjects/orders-value/versions/latest/schema")));

        PrintingProcess StartRegistry() => new("env", $"LOG_DIR={folder.Path}", Distribution.Barnabas.Tool("schema-registry-start"), properties);

        Task AwaitRowsAsync(int count) =>
            worker.AwaitAsync($"both sinks have {count} rows", async () =>
                (await database.ReadAsync()).Count == count
                && (int?)(await worker.TryGetAsync("/connectors/files/offsets"))?["offsets"]!.AsArray().SingleOrDefault()?["offset"]?["kafka_offset"] == count
            );
    }

    // The example of the manual.
    private static string[] ConverterSettings(string url) =>
        System
            .IO.File.ReadAllText(Path.Combine(Distribution.Checkout, "docs", "connect-schemas.md"))
            .Split("```properties")[1]
            .Split("```")[0]
            .Replace("http://localhost:8081", url, StringComparison.Ordinal)
            .Split('\n');

    private (string Name, string Settings)[] Connectors(string jdbcUrl, string lake, string database) =>
        [
            (
                "table",
                $"connector.class=JdbcSourceConnector|connection.url={jdbcUrl}|connection.user=postgres|table.whitelist=orders|mode=incrementing"
                    + "|incrementing.column.name=id|poll.interval.ms=200|topic.prefix="
            ),
            (
                "files",
                $"connector.class=HdfsSinkConnector|topics=orders|store.url=file://{lake}|format.class=ParquetFormat|flush.size=1|schema.compatibility=BACKWARD"
            ),
            (
                "documents",
                $"connector.class=MongoSinkConnector|topics=orders|connection.uri={mongo.Uri}|database={database}|collection=t|{Ids}ProvidedInValueStrategy"
                    + "|transforms=id|transforms.id.type=org.apache.kafka.connect.transforms.ReplaceField$Value|transforms.id.renames=id:_id"
            ),
        ];
}
