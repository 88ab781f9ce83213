using Barnabas.Connect.Data;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Change events that conflict with the state of the target.</summary>
public sealed class ReplicationTests(MongoServer server)
{
    private const string Handler = Cdc + "mongodb.ChangeStreamHandler";

    [Theory]
    [InlineData("insert")]
    [InlineData("replace")]
    public async Task A_change_event_is_applied_even_if_the_target_document_now_has_a_different_shard_key(string operation)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, k: 3}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        await sink.WriteAsync(
            $"{{operationType: '{operation}', documentKey: {{k: 1, _id: 1}}, fullDocument: {{_id: 1, k: 1, v: 0}}}}",
            Update("{k: 1, _id: 1}", "{k: 2}")
        );
        Assert.Equal(["{'_id': 1, 'k': 2, 'v': 0}"], (await database.ReadAsync()).Select(JsonOf));
    }

    [Fact]
    public async Task An_update_whose_looked_up_document_violates_a_unique_index_is_applied_as_a_delta()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, e: 'x'}", "{_id: 2, e: 'y'}");
        await database.Collection().Indexes.CreateOneAsync(new CreateIndexModel<BsonDocument>("{e: 1}", new() { Unique = true }));
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        const string Latest = "fullDocument: {_id: 1, e: 'y', n: 1},";
        await sink.WriteAsync(Update("{_id: 1}", "{n: 1}", Latest), "{operationType: 'delete', documentKey: {_id: 2}}", Update("{_id: 1}", "{e: 'y'}", Latest));
        Assert.Equal(["{'_id': 1, 'e': 'y', 'n': 1}"], (await database.ReadAsync()).Select(JsonOf));

        await database.InsertAsync("{_id: 3, e: 'z'}");
        var error = await Assert.ThrowsAsync<DataException>(() => sink.WriteAsync(Update("{_id: 3}", "{e: 'y'}", "fullDocument: {_id: 3, e: 'y'},")));
        Assert.Contains("should not be unique", error.Message);
    }

    [Theory]
    [InlineData("'a.b': 1", "a.b")]
    [InlineData("'a.b': {c: 1}", "a.b.c")]
    [InlineData("hosts: {'example.com': 1}", "hosts.example.com")]
    [InlineData("x: {y: {'a.b': {c: 1}}}", "x.y.a.b.c")]
    [InlineData("x: {$defs: {y: {'a.b': {c: 1}}}}", "x.$defs.y.a.b.c")]
    public async Task An_update_delta_is_rejected_if_its_path_could_refer_to_a_dotted_field_name(string fields, string path)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync($"{{_id: 1, {fields}}}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        var error = await Assert.ThrowsAsync<DataException>(() => sink.WriteAsync(Update("{_id: 1}", $"{{'{path}': 2}}")));
        Assert.Contains("offset 0: The update names a field whose name contains a dot", error.Message);
        Assert.Equal([BsonDocument.Parse($"{{_id: 1, {fields}}}")], await database.ReadAsync());
    }

    [Fact]
    public async Task A_nested_delta_is_applied_to_a_document_that_has_other_fields_with_dots()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, 'a.c': 1, a: {b: 1, 'b.c': 1}, list: [1, {x: 1}]}", "{_id: 2, 'a.b': 1}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        await sink.WriteAsync(Update("{_id: 1}", "{'a.b': 2, 'list.1.x': 2, 'new.x.y': 2}"));
        Assert.Equal("{'_id': 1, 'a.c': 1, 'a': {'b': 2, 'b.c': 1}, 'list': [1, {'x': 2}], 'new': {'x': {'y': 2}}}", JsonOf((await database.ReadAsync())[0]));
    }

    [Fact]
    public async Task A_delta_can_change_nested_fields_whose_names_start_with_a_dollar_sign()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, r: {$ref: 'c', $id: 1}, s: {$defs: {a: 1}}}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        await sink.WriteAsync(Update("{_id: 1}", "{'r.$id': 2, 's.$defs.a': 3}"));
        var stored = (await database.ReadAsync())[0];
        Assert.Equal((2, 3), (stored["r"]["$id"].ToInt32(), stored["s"]["$defs"]["a"].ToInt32()));
        await Assert.ThrowsAsync<DataException>(() => sink.WriteAsync(Update("{_id: 1}", "{'r.$id.$[]': 2}")));
    }

    [Fact]
    public async Task A_nested_name_with_a_dollar_sign_does_not_act_as_a_query_operator()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, a: 'x'}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        await sink.WriteAsync("{operationType: 'delete', documentKey: {'a.$gt': ''}}");
        Assert.Single(await database.ReadAsync());
    }

    // With whenAvailable, or after a rename, the document still exists.
    [Theory]
    [InlineData("")]
    [InlineData(", disambiguatedPaths: {'a.b': ['a.b']}")]
    public async Task An_update_to_a_dotted_field_name_is_rejected_even_if_fullDocument_is_null(string paths)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1, 'a.b': 1}");
        using var sink = new DirectSink(server.SinkConfig(database, Handler));
        var delta = $"updateDescription: {{updatedFields: {{'a.b': 2}}, removedFields: []{paths}}}";
        var error = await Assert.ThrowsAsync<DataException>(() =>
            sink.WriteAsync($"{{operationType: 'update', documentKey: {{_id: 1}}, fullDocument: null, {delta}}}")
        );
        Assert.Contains("the record can be skipped", error.Message);
    }

    private static string Update(string key, string fields, string more = "") =>
        $"{{operationType: 'update', documentKey: {key}, {more} updateDescription: {{updatedFields: {fields}, removedFields: []}}}}";
}
