using Barnabas.Connect.MongoDb.Sink;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Deletes between other writes, and rejected writes, share requests if that cannot change the result.</summary>
public sealed class WriteOrderTests(MongoServer server)
{
    [Fact]
    public async Task Deletes_share_requests_and_each_document_keeps_its_order()
    {
        var database = await server.NewDatabaseAsync();
        var changes = Enumerable.Range(0, 100).SelectMany(n => new[] { Put(n, n), Delete(n - 1) });

        var requests = await WriteAsync(database, [.. changes, Put(7.0, 1), Delete(new BsonDecimal128(7)), Put(7L, 2)]);

        // Two for the first 200 changes, and one for each of the others.
        Assert.Equal(5, requests);
        Assert.Equal([2, 99], await ValuesAsync(database));
    }

    [Fact]
    public async Task A_delete_releases_a_unique_value_in_time()
    {
        var database = await server.NewDatabaseAsync();
        await database.Collection().Indexes.CreateOneAsync(new CreateIndexModel<BsonDocument>("{n: 1}", new() { Unique = true }));

        await WriteAsync(database, [.. Enumerable.Range(0, 5).SelectMany(id => new[] { Delete(id - 1), Put(id, 1) })]);

        Assert.Equal([1], await ValuesAsync(database));
    }

    [Fact]
    public async Task IDs_that_a_collation_makes_equal_keep_their_order()
    {
        var database = await server.NewDatabaseAsync();
        await database.CreateCollectionAsync("t", new() { Collation = new("en", strength: CollationStrength.Secondary) });

        await WriteAsync(database, [.. Enumerable.Range(0, 3).SelectMany(n => new[] { Delete($"K{n}"), Put($"k{n}", n) })]);

        Assert.Equal([0, 1, 2], await ValuesAsync(database));
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(50, false)]
    public async Task Rejected_writes_share_a_request_if_each_has_its_own_document(int documents, bool isShared)
    {
        var database = await server.NewDatabaseAsync();
        await database.CreateCollectionAsync("t", new CreateCollectionOptions<BsonDocument> { Validator = "{n: {$mod: [2, 0]}}" });

        var requests = await WriteAsync(database, [.. Enumerable.Range(0, 100).Select(n => Put(n % documents, n))], "errors.tolerance=all");

        Assert.Equal(isShared, requests == 2);
        Assert.Equal(Enumerable.Range(100 - documents, documents).Where(int.IsEvenInteger), await ValuesAsync(database));
    }

    private static WriteModel<BsonDocument> Put(BsonValue id, int n) => WriteModels.Replace(WriteModels.IdEquality(id), new BsonDocument("n", n));

    private static WriteModel<BsonDocument> Delete(BsonValue id) => WriteModels.Delete(WriteModels.IdEquality(id));

    private static async Task<List<int>> ValuesAsync(IMongoDatabase database) =>
        [.. (await database.ReadAsync()).Select(document => document["n"].ToInt32()).Order()];

    // Returns the number of write requests.
    private async Task<int> WriteAsync(IMongoDatabase database, WriteModel<BsonDocument>[] models, string settings = "")
    {
        var requests = 0;
        using var relay = new RequestRelay(server.Port, request =>
        {
            if (request.AsSpan().IndexOf("ordered"u8) >= 0)
                Interlocked.Increment(ref requests);
            return Task.FromResult(true);
        });
        using var sink = new DirectSink(server.SinkConfig(database, $"connection.uri={relay.Start()}", settings));
        var writes = sink.Prepare([.. models.Select(_ => "{}")]);
        foreach (var (write, model) in writes.Zip(models))
            (write.Model, write.IdKind) = (model, default);
        await sink.Writer.WriteAsync(writes, TestContext.Current.CancellationToken);
        return requests;
    }
}
