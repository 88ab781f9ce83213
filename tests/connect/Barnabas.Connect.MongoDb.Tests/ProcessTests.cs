using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Tests.Support;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Runs the connectors in the distributed program, which is the Native AOT binary in CI.</summary>
[Collection(Alone.Name)]
public sealed class ProcessTests(MongoServer server)
{
    private const string Sink = "connector.class=com.mongodb.kafka.connect.MongoSinkConnector";
    private const string Source = "connector.class=com.mongodb.kafka.connect.MongoSourceConnector";
    private const string Bytes = "value.converter=org.apache.kafka.connect.converters.ByteArrayConverter";
    private const string Structs = "value.converter=org.apache.kafka.connect.json.JsonConverter";

    private static readonly string[] Sources = ["events", "bson-source", "struct-source"];

    [Fact]
    public async Task A_collection_is_replicated_in_every_format_through_a_rebalance_a_server_kill_and_a_worker_kill()
    {
        const int FirstFlowingId = 22;
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync(Enumerable.Range(0, 20).Select(Reading));
        await database.RunCommandAsync<BsonDocument>(BsonDocument.Parse("{create: 'checked', validator: {_id: {$ne: 5}}}"));
        using var folder = new DataFolder("num.partitions=1", "group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
        await using var broker = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        await using var scenario = new FaultScenario(broker);
        await scenario.AddWorkerAsync();
        var worker = scenario.Worker;
        var produced = scenario.StartProducing("direct", partitions: 1, Reading, count => HasIdAsync("direct", count - 1));
        foreach (var (name, config) in Connectors(database.Name))
            await worker.PutAsync(name, [.. config.Select(pair => (pair.Key, pair.Value))]);
        await worker.AwaitAsync("the existing documents are copied", () => HaveIdsAsync(19));
        await worker.AwaitAsync("the record that the validator rejects is dead-lettered", () => HasIdAsync("rejected", 5));

        // The server applies the insert but reports an error, so the sink must find the document before it continues.
        await server.WhileFailingAsync(database, NotReplicated, async () =>
        {
            await database.InsertAsync(Reading(20));
            await worker.AwaitAsync("the insert is applied", () => HasIdAsync("series", 20));
        });
        await database.InsertAsync(Reading(21));
        await worker.AwaitAsync("the sink continues after the error", () => HasIdAsync("series", 21));
        Assert.Equal(1, await database.Collection("series").CountDocumentsAsync(new BsonDocument("_id", 20)));
        Assert.True(await HasIdAsync("checked", 4));
        foreach (var source in Sources)
        {
            await worker.AwaitAsync($"{source} has committed the end of its copy", async () =>
                $"{await worker.TryGetAsync($"/connectors/{source}/offsets")}" is var offsets && offsets.Contains("_data") && !offsets.Contains("copy")
            );
        }

        // The default write concern waits for the journal, so the killed server loses no acknowledged write.
        var inserted = scenario.StartFlow(n => TryUpsertAsync(database, FirstFlowingId + n), count => HaveIdsAsync(FirstFlowingId + count - 1));
        await scenario.RunAsync(server.WhileDownAsync, [.. Sources, "direct-sink"], "MongoDB at", whileNoWorkerRuns: async () =>
        {
            await database.Collection().UpdateOneAsync(new BsonDocument("_id", 1), BsonDocument.Parse("{$set: {temperature: 99.5}}"));
            await database.Collection().DeleteOneAsync(new BsonDocument("_id", 2));
        });

        var script = Path.Combine(Distribution.Checkout, "tests", "connect", "Barnabas.Connect.MongoDb.Tests", "read_collections.py");
        string[] arguments = [script, server.Uri, database.Name, "t", "replica", "bson", "series", "direct", "rejected"];
        var stored = (await Command.RunAsync(DataTools.Python, arguments)).EnsureSuccess().Lines;
        var ids = Enumerable.Range(0, FirstFlowingId + inserted.Count).ToList();
        Assert.Equal(ids.Where(id => id != 2), IdsOf(stored[0]));
        Assert.Equal(stored[0], stored[1]);
        Assert.Equal(stored[0], stored[2]);
        Assert.Equal(ids, IdsOf(stored[3]).Distinct());
        Assert.Equal(Enumerable.Range(0, produced.Count), IdsOf(stored[4]));
        Assert.Equal([5], IdsOf(stored[5]));
        Assert.Equal("timeseries", (await database.ListCollections().ToListAsync()).Single(collection => collection["name"] == "series")["type"]);

        async Task<bool> HaveIdsAsync(int id) => await HasIdAsync("replica", id) && await HasIdAsync("bson", id) && await HasIdAsync("series", id);

        async Task<bool> HasIdAsync(string collection, int id) => await database.Collection(collection).CountDocumentsAsync(new BsonDocument("_id", id)) > 0;
    }

    private static async Task<bool> TryUpsertAsync(IMongoDatabase database, int id)
    {
        try
        {
            await database.Collection().ReplaceOneAsync(new BsonDocument("_id", id), BsonDocument.Parse(Reading(id)), new ReplaceOptions { IsUpsert = true });
            return true;
        }
        catch (Exception error) when (Connections.MongoErrors.IsOutage(error))
        {
            return false;
        }
    }

    private static IEnumerable<int> IdsOf(string documents) => JsonNode.Parse(documents)!.AsArray().Select(document => (int)document!["_id"]!);

    private static string Reading(int id) =>
        $"{{_id: {id}, sensor: '센서', temperature: 24.1, count: NumberLong({id}), at: {{$date: 1713763500000}}, "
        + "cost: NumberDecimal('1.10'), ref: ObjectId('636d399b732dbb998fa8d67e'), raw: BinData(0, 'AQI='), tags: [{a: 1}, null]}";

    private IEnumerable<(string Name, Dictionary<string, string> Config)> Connectors(string database)
    {
        var address = $"localhost:{server.Port}/?directConnection=true";
        var scram = $"database={database}|connection.uri=mongodb://app:{MongoServer.Password}@{address}";
        var tls = $"&tls=true|connection.ssl.truststore={server.PathOf("ca.pem")}";
        var x509 =
            $"database={database}|connection.uri=mongodb://{address}&authMechanism=MONGODB-X509{tls}"
            + $"|connection.ssl.keystore={server.PathOf("client.p12")}|connection.ssl.keystorePassword={MongoServer.Password}";

        // The first two are the examples of the manual.
        var manual = File.ReadAllText(Path.Combine(Distribution.Checkout, "docs", "connect-mongodb.md"))
            .Split("```json")[1..]
            .Select(block => JsonDocument.Parse(block.Split("```")[0]).RootElement.EnumerateObject().Select(pair => $"{pair.Name}={pair.Value}").ToArray())
            .ToList();
        yield return ("events", Settings([.. manual[0], $"{scram}&authMechanism=SCRAM-SHA-256{tls}|collection=t"]));
        yield return ("replica", Settings([.. manual[1], $"{x509}|topics=mongo.{database}.t|collection=replica"]));

        const string Documents = Source + "|startup.mode=copy_existing|publish.full.document.only=true";
        yield return (
            "bson-source",
            Settings(
                Documents,
                Bytes,
                $"{scram}&authMechanism=SCRAM-SHA-1&compressors=zstd|database=|topic.prefix=bson|output.format.value=bson",
                $"publish.full.document.only.tombstone.on.delete=true|startup.mode.copy.existing.namespace.regex=^{database}\\.t$",
                $"pipeline=[{{$match: {{'ns.db': '{database}', 'ns.coll': 't'}} }}]"
            )
        );
        yield return (
            "bson-sink",
            Settings(
                Sink,
                Bytes,
                $"{scram}&compressors=snappy|topics=bson.{database}.t|collection=bson|delete.on.null.values=true",
                Ids + "ProvidedInKeyStrategy"
            )
        );
        yield return (
            "checked-sink",
            Settings(Sink, Bytes, DeadLetters, $"{scram}|topics=bson.{database}.t|collection=checked", Writes + "UpdateOneDefaultStrategy")
        );
        yield return ("direct-sink", Settings(Sink, $"{scram}|topics=direct"));
        yield return ("rejected-sink", Settings(Sink, Bytes, $"{scram}|topics=dlq|collection=rejected|errors.tolerance=all"));
        yield return (
            "struct-source",
            Settings(
                Documents,
                Structs,
                Formatter + "SimplifiedJson",
                $"{scram}&compressors=zlib|collection=t|topic.prefix=struct|output.format.value=schema",
                "output.schema.infer.value=true|heartbeat.interval.ms=1000|collation={locale: 'en'}"
            )
        );
        yield return (
            "series-sink",
            Settings(
                Sink,
                Structs,
                $"{scram}&appName={database}|topics=struct.{database}.t|collection=series|timeseries.timefield=at|timeseries.metafield=sensor"
            )
        );
    }
}
