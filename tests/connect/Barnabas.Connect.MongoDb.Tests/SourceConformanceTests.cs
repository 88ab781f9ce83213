using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class SourceConformanceTests(MongoServer server)
{
    [Fact]
    public async Task The_source_passes_the_conformance_checks_in_exactly_once_mode()
    {
        var database = await server.NewDatabaseAsync();
        var now = (await database.RunCommandAsync<BsonDocument>(new BsonDocument("ping", 1)))["operationTime"].AsBsonTimestamp.Timestamp;
        var newField = "";
        await ConnectorConformance.CheckSourceAsync(
            () => new MongoSourceConnector(),
            new()
            {
                Config = server.SourceConfig(database, $"startup.mode=timestamp|{SourceKeys.StartTime}={now}"),
                UnresponsiveConfig = address => server.SourceConfig(database, $"connection.uri=mongodb://{address}/?serverSelectionTimeoutMS=500"),
                ChecksOutage = true,
                Harness = new() { ExactlyOnce = true },
                Seeds = TestSeeds.Range(1),
                Reshape = () => Task.FromResult(newField = ", firmware: 1.2"),
                Topic = $"{database.Name}.t",
                Write = ids => database.InsertAsync(ids.Select(id => $"{{name: '{id}'{newField}}}")),
            }
        );
    }
}
