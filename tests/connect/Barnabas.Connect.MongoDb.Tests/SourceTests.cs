using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class SourceTests(MongoServer server)
{
    [Fact]
    public async Task Tombstones_have_the_key_of_the_deleted_document_and_the_change_stream_survives_a_collection_drop()
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(
            database,
            "publish.full.document.only=true|publish.full.document.only.tombstone.on.delete=true"
        );
        await database.InsertAsync("{_id: 1}");
        await database.Collection().DeleteOneAsync(new BsonDocument("_id", 1));
        await database.DropCollectionAsync("t");
        await database.InsertAsync("{_id: 2}");
        var records = (await connect.ReadAsync($"{database.Name}.t", 4)).Select(record => $"{Text(record.Key)} {Text(record.Value)}".Replace('"', '\''));
        Assert.Equal(["{'_id': 1} {'_id': 1}", "{'_id': 1} null", "null null", "{'_id': 2} {'_id': 2}"], records);
        await connect.WaitUntilAsync("an offset is committed", async () => await connect.OffsetAsync() is not null);
        Assert.Equal($"mongodb://127.0.0.1:{server.Port}/{database.Name}.t", (await connect.GetOffsetsAsync()).Single().Key["ns"]);
    }

    [Fact]
    public async Task An_unfinished_copy_resumes_in_copy_existing_mode_and_is_otherwise_logged_as_abandoned()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1}", "{_id: 2}");
        await using var connect = await server.StartSourceAsync(database);
        await connect.StopAsync();
        var start = (await connect.GetOffsetsAsync()).Single();
        var copying = new Dictionary<string, object?>(start.Value!)
        {
            ["copy"] = "true",
            ["copy.ns"] = $"{database.Name}.t",
            ["copy.id"] = "1",
        };
        await connect.AlterOffsetAsync(start.Key, copying);
        await connect.ResumeAsync();
        Assert.Contains("Abandoned an unfinished copy", connect.Log);

        await connect.StopAsync();
        await connect.AlterOffsetAsync(start.Key, copying);
        await connect.ConfigureAsync(server.SourceConfig(database, "startup.mode=copy_existing|publish.full.document.only=true"));
        await connect.ResumeAsync();
        Assert.Equal(["{\"_id\": 2}"], await connect.ReadValuesAsync($"{database.Name}.t", 1));
    }

    [Theory]
    [InlineData("offset.partition.name=stable", false)]
    [InlineData("", true)]
    public async Task Changing_the_hosts_keeps_the_offset(string settings, bool warns)
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(database, settings);
        await connect.StopAsync();
        await database.InsertAsync("{_id: 1}");
        var otherHost = $"connection.uri=mongodb://localhost:{server.Port}/?directConnection=true";
        await connect.ConfigureAsync(server.SourceConfig(database, settings, otherHost, "publish.full.document.only=true"));
        await connect.ResumeAsync();
        await database.InsertAsync("{_id: 2}");
        Assert.Equal("{\"_id\": 1}", (await connect.ReadValuesAsync($"{database.Name}.t", 1))[0]);
        Assert.Equal(warns, connect.Log.Contains($"mongodb://localhost:{server.Port}/{database.Name}.t", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_offset_of_a_quiet_collection_advances_without_heartbeats_and_contains_no_password()
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(database, $"connection.uri=mongodb://app:{MongoServer.Password}@127.0.0.1:{server.Port}");
        object? first = null;
        await connect.WaitUntilAsync("the start is committed", async () => (first = (await connect.OffsetAsync())?["_id"]) is not null);
        await connect.WaitUntilAsync("the offset advances", async () => !Equals((await connect.OffsetAsync())!["_id"], first));
        Assert.Equal($"mongodb://127.0.0.1:{server.Port}/{database.Name}.t", (await connect.GetOffsetsAsync()).Single().Key["ns"]);

        await connect.StopAsync();
        await database.InsertAsync("{_id: 1}");
        await connect.ConfigureAsync(server.SourceConfig(database, "heartbeat.interval.ms=100"));
        await connect.ResumeAsync();
        Assert.Contains("\"operationType\": \"insert\"", Assert.Single(await connect.ReadValuesAsync($"{database.Name}.t", 1)));
        Assert.StartsWith("{\"_data\": \"", Text((await connect.ReadAsync("__mongodb_heartbeats", 1))[0].Key));
    }
}
