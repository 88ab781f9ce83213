using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Shorthand for configurations, harnesses and collections.</summary>
internal static class Scenario
{
    public const string Ids = "document.id.strategy=com.mongodb.kafka.connect.sink.processor.id.strategy.";
    public const string Writes = "writemodel.strategy=com.mongodb.kafka.connect.sink.writemodel.strategy.";
    public const string Processor = "com.mongodb.kafka.connect.sink.processor.";
    public const string Cdc = "change.data.capture.handler=com.mongodb.kafka.connect.sink.cdc.";
    public const string Formatter = "output.json.formatter=com.mongodb.kafka.connect.source.json.formatter.";
    public const string DeadLetters = "errors.tolerance=all|errors.deadletterqueue.topic.name=dlq|errors.deadletterqueue.topic.replication.factor=1";
    public const string NotReplicated = "failCommands: ['insert'], writeConcernError: {code: 64, errmsg: 'replication timed out'}";

    /// <summary>Parses settings of the form <c>key=value|key=value</c>. Later values take precedence.</summary>
    public static Dictionary<string, string> Settings(params string[] settings)
    {
        var config = new Dictionary<string, string>();
        foreach (var pair in settings.SelectMany(text => text.Split('|', StringSplitOptions.RemoveEmptyEntries)).Select(setting => setting.Split('=', 2)))
            config[pair[0]] = pair[1];
        return config;
    }

    public static string JsonOf(BsonValue value) => JsonFormatter.Format(value, JsonFormat.Relaxed).Replace('"', '\'');

    public static string Text(byte[]? bytes) => bytes is null ? "null" : Encoding.UTF8.GetString(bytes);

    public static ProducerRecord<byte[]?, byte[]?> Keyed(string key, string? value) =>
        new("t", Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));

    extension(IMongoDatabase database)
    {
        public string Name => database.DatabaseNamespace.DatabaseName;

        public IMongoCollection<BsonDocument> Collection(string name = "t") => database.GetCollection<BsonDocument>(name);

        public Task InsertAsync(params IEnumerable<string> documents) => database.Collection().InsertManyAsync(documents.Select(BsonDocument.Parse));

        public Task<List<BsonDocument>> ReadAsync() => database.Collection().Find(new BsonDocument()).Sort(new BsonDocument("_id", 1)).ToListAsync();
    }

    extension(MongoServer server)
    {
        public Dictionary<string, string> SinkConfig(IMongoDatabase database, params string[] settings) =>
            Settings([$"connection.uri={server.Uri}&appName={database.Name}|database={database.Name}|topics=t", .. settings]);

        public Dictionary<string, string> SourceConfig(IMongoDatabase database, params string[] settings) =>
            Settings([$"connection.uri={server.Uri}&appName={database.Name}|database={database.Name}|collection=t|poll.await.time.ms=200", .. settings]);

        public Task<ConnectorHarness> StartSinkAsync(IMongoDatabase database, params string[] settings) =>
            StartAsync(() => new MongoSinkConnector(), server.SinkConfig(database, settings));

        public Task<ConnectorHarness> StartSourceAsync(IMongoDatabase database, params string[] settings) =>
            StartAsync(() => new MongoSourceConnector(), server.SourceConfig(database, settings));
    }

    extension(ConnectorHarness connect)
    {
        public Task WaitForCountAsync(IMongoDatabase database, int count) =>
            connect.WaitUntilAsync($"{count} documents are stored", async () => await database.Collection().CountDocumentsAsync(new BsonDocument()) >= count);

        public Task WaitForOutageAsync(string reason) =>
            connect.WaitUntilAsync($"the status shows '{reason}'", () =>
                connect.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason.Contains(reason, StringComparison.Ordinal) == true
            );

        public async Task<string> FailureAsync() => (await connect.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace!;

        public async Task<IReadOnlyDictionary<string, object?>?> OffsetAsync() => (await connect.GetOffsetsAsync()).SingleOrDefault().Value;

        public Task WaitForCommitAsync(long offset) =>
            connect.WaitUntilAsync($"offset {offset} is committed", async () => Equals((await connect.OffsetAsync())?["kafka_offset"], offset));
    }

    public static Task<ConnectorHarness> StartWithoutPeriodicCommitsAsync(Func<Sdk.Connector> create) =>
        ConnectorHarness.StartAsync(create, new() { WorkerProperties = Settings("offset.flush.interval.ms=600000") });

    private static async Task<ConnectorHarness> StartAsync(Func<Sdk.Connector> create, Dictionary<string, string> config)
    {
        var connect = await ConnectorHarness.StartAsync(create);
        await connect.CreateTopicAsync("t", 1);
        await connect.ConfigureAsync(config);
        await connect.WaitForStateAsync(RunState.Running);
        return connect;
    }
}
