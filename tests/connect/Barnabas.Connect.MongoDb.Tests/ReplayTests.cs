using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Redelivered records, and other records at the same offsets. Each delivery has a new writer, as after a crash.</summary>
public sealed class ReplayTests(MongoServer server)
{
    private const string ByPosition = Ids + "KafkaMetaDataStrategy|";

    [Theory]
    [InlineData("")]
    [InlineData("bulk.write.ordered=false")]
    [InlineData("timeseries.timefield=at|max.batch.size=2")]
    [InlineData(Writes + "InsertOneDefaultStrategy")]
    [InlineData(Writes + "UpdateOneDefaultStrategy")]
    [InlineData(ByPosition)]
    [InlineData(ByPosition + "timeseries.timefield=at")]
    [InlineData(ByPosition + Writes + "InsertOneDefaultStrategy")]
    [InlineData(ByPosition + Writes + "UpdateOneTimestampsStrategy")]
    public async Task Every_record_has_one_document_after_replays_and_restores(string settings)
    {
        var database = await server.NewDatabaseAsync();
        foreach (
            var log in (int[][])
                [
                    [0, 1, 2],
                    [0, 1, 2, 3],
                    [0, 4, 5],
                    [0, 4, 5, 6, 7],
                    [0, 4, 8],
                ]
        )
            await DeliverAsync(database, settings, log);
        Assert.Equal(Enumerable.Range(0, 9), await ReadNumbersAsync(database));
    }

    [Fact]
    public async Task A_replay_needs_few_requests_and_the_default_IDs_follow_the_offsets()
    {
        var database = await server.NewDatabaseAsync();
        int[] log = [.. Enumerable.Range(0, 200)];
        await DeliverAsync(database, "", log[..150]);
        var inserts = 0;
        using var relay = new RequestRelay(server.Port, request =>
        {
            inserts += request.AsSpan().IndexOf("insert\0"u8) >= 0 ? 1 : 0;
            return Task.FromResult(true);
        });
        await DeliverAsync(database, $"connection.uri={relay.Start()}", log);
        Assert.Equal(2, inserts);
        Assert.Equal(log, (await database.ReadAsync()).Select(document => document["n"].AsInt32));
    }

    [Fact]
    public async Task A_replay_with_other_settings_replaces_its_document()
    {
        var database = await server.NewDatabaseAsync();
        await DeliverAsync(database, "", 1, 2);
        await DeliverAsync(database, $"post.processor.chain={Processor}BlockListValueProjector|value.projection.list=at", 1, 2);
        Assert.Equal(
            ["n _id", "n _id"],
            (await database.ReadAsync()).Select(document => string.Join(' ', document.Names.OrderDescending(StringComparer.Ordinal)))
        );
    }

    [Fact]
    public async Task Another_record_with_the_value_of_a_unique_index_is_still_invalid()
    {
        var database = await server.NewDatabaseAsync();
        await database.Collection().Indexes.CreateOneAsync(new CreateIndexModel<BsonDocument>("{n: 1}", new() { Unique = true }));
        await DeliverAsync(database, "", 1);
        Assert.Contains("offset 2", (await Assert.ThrowsAsync<DataException>(() => DeliverAsync(database, "", 1, 2, 1))).Message);
        Assert.Equal([1, 2], await ReadNumbersAsync(database));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Writes + "InsertOneDefaultStrategy")]
    public async Task The_default_ID_needs_no_find_privilege(string settings)
    {
        var database = await server.NewDatabaseAsync();
        await DeliverAsync(database, settings, 1, 2);
        using var relay = DenyFind();
        await DeliverAsync(database, $"{settings}|connection.uri={relay.Start()}", 1, 2, 3);
        Assert.Equal([1, 2, 3], await ReadNumbersAsync(database));
    }

    [Fact]
    public async Task A_position_that_is_taken_waits_for_the_find_privilege()
    {
        var database = await server.NewDatabaseAsync();
        await DeliverAsync(database, ByPosition, 1);
        using var relay = DenyFind();
        var error = await Assert.ThrowsAsync<RetriableException>(() => DeliverAsync(database, $"{ByPosition}connection.uri={relay.Start()}", 2));
        Assert.Contains("not authorized", error.Message);
        Assert.Equal([1], await ReadNumbersAsync(database));
    }

    private static async Task<IEnumerable<int>> ReadNumbersAsync(IMongoDatabase database) =>
        (await database.ReadAsync()).Select(document => document["n"].AsInt32).Order();

    // A fail point would also fail the server's own reads during an insert.
    private RequestRelay DenyFind() =>
        new(server.Port, _ => Task.FromResult(true))
        {
            Intercept = request => request.AsSpan().IndexOf("find\0"u8) >= 0 ? BsonDocument.Parse("{ok: 0, code: 13, errmsg: 'not authorized'}") : null,
        };

    private async Task DeliverAsync(IMongoDatabase database, string settings, params int[] log)
    {
        using var sink = new DirectSink(server.SinkConfig(database, settings));
        await sink.WriteAsync([.. log.Select(number => $"{{n: {number}, at: {{$date: 1713763500000}}}}")]);
    }
}
