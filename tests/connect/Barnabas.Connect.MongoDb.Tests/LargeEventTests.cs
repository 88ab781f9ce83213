using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Source;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class LargeEventTests(MongoServer server)
{
    [Fact]
    [LongScenario]
    public async Task An_event_over_16_MB_is_reassembled_and_one_that_cannot_be_split_is_skipped_if_errors_are_tolerated()
    {
        var database = await server.NewDatabaseAsync();

        // The pipeline inflates events: two fields of 9 MB can be split, and one field of 18 MB cannot.
        const string Pipeline = "pipeline=[{$addFields: {copy: '$fullDocument.a', twice: ['$fullDocument.b', '$fullDocument.b']}}]";
        const string Output =
            "publish.full.document.only=true|output.format.value=schema|mongo.errors.tolerance=all|"
            + "output.schema.value={type: 'record', name: 'v', fields: [{name: '_id', type: 'int'}]}";
        await using var connect = await server.StartSourceAsync(database, Pipeline, Output, "mongo.errors.deadletterqueue.topic.name=dlq");
        var large = new string('x', 9 << 20);
        await database.InsertAsync($"{{_id: 1, a: '{large}'}}", $"{{_id: 2, b: '{large}'}}", $"{{_id: 3, a: '{large}'}}", "{_id: 'text'}", "{_id: 4}");
        Assert.Equal(["Struct{_id=1}", "Struct{_id=3}", "Struct{_id=4}"], await connect.ReadValuesAsync($"{database.Name}.t", 3));
        Assert.Equal(["{\"_id\": \"text\"}"], await connect.ReadValuesAsync("dlq", 1));
        Assert.Contains("Skipped a change event that exceeds 16 MB", connect.Log);
    }

    [Fact]
    public async Task A_document_of_the_maximum_size_is_copied()
    {
        var database = await server.NewDatabaseAsync();
        var document = new BsonDocument { { "_id", 1 }, { "a", "" } };
        document["a"] = new string('x', (16 << 20) - document.ToBson().Length);
        await database.Collection().InsertOneAsync(document);
        var config = new SourceConfig(server.SourceConfig(database, "startup.mode=copy_existing"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var token = await new ChangeStreamReader(connection, config, token: null, NullLogger.Instance).MarkAsync(default);
        var (events, _) = await new CollectionCopier(connection, config, start: null, NullLogger.Instance).ReadAsync(token, default);
        Assert.True(document.Equals(Assert.Single(events)["fullDocument"]));
    }
}
