using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Sink;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Retries of inserts that the server applied but did not acknowledge.</summary>
public sealed class UncertainInsertTests(MongoServer server)
{
    [Fact]
    public async Task An_unreplicated_time_series_insert_stays_pending_and_is_not_duplicated_by_retries()
    {
        var database = await server.NewDatabaseAsync();
        await database.CreateCollectionAsync("t", new CreateCollectionOptions { TimeSeriesOptions = new TimeSeriesOptions("at") });
        var (sink, writer, writes) = Prepare(database, $"timeseries.timefield=at|connection.uri={server.Uri}&w=majority&wtimeoutMS=50");
        using var owner = sink;
        await server.WhileNotReplicatingAsync(async () =>
        {
            await Assert.ThrowsAsync<RetriableException>(() => writer.WriteAsync(writes, default));
            Assert.Contains("not yet replicated", (await Assert.ThrowsAsync<RetriableException>(() => writer.WriteAsync(writes, default))).Message);
        });
        Assert.False(writes[0].IsDone);

        // The acknowledgement of a later write means that the earlier one is replicated too.
        await database.Collection("other").WithWriteConcern(WriteConcern.WMajority).InsertOneAsync([]);
        await writer.WriteAsync(writes, default);
        Assert.True(writes[0].IsDone);
        Assert.Single(await database.ReadAsync());
    }

    [Fact]
    public async Task An_insert_with_a_generated_id_is_retried_as_an_upsert_if_the_user_may_not_find_documents()
    {
        var database = await server.NewDatabaseAsync();
        var (sink, writer, writes) = Prepare(database, "");
        using var owner = sink;
        await server.WhileFailingAsync(database, NotReplicated, () => Assert.ThrowsAsync<RetriableException>(() => writer.WriteAsync(writes, default)));
        await server.WhileFailingAsync(database, "failCommands: ['find'], errorCode: 13", () => writer.WriteAsync(writes, default));
        Assert.Equal((true, null), (writes[0].IsDone, writes[0].Error));
        Assert.Single(await database.ReadAsync());
    }

    [Theory]
    [InlineData("w=3", "")]
    [InlineData("w=noSuchTag", "")]
    [InlineData("w=3", "timeseries.timefield=at")]
    public async Task A_stored_insert_is_not_completed_while_its_write_concern_is_unsatisfied(string concern, string settings)
    {
        var database = await server.NewDatabaseAsync();
        var (sink, writer, writes) = Prepare(database, $"connection.uri={server.Uri}&{concern}|{settings}");
        using var owner = sink;
        await Assert.ThrowsAsync<RetriableException>(() => writer.WriteAsync(writes, default));
        await database.Collection("other").WithWriteConcern(WriteConcern.WMajority).InsertOneAsync([]);
        Assert.Contains("was not satisfied", (await Assert.ThrowsAsync<RetriableException>(() => writer.WriteAsync(writes, default))).Message);
        Assert.False(writes[0].IsDone);

        var (journaled, satisfiable, _) = Prepare(database, $"connection.uri={server.Uri}&w=1&journal=true|{settings}");
        using var secondOwner = journaled;
        await satisfiable.WriteAsync(writes, default);
        Assert.True(writes[0].IsDone);
        Assert.Single(await database.ReadAsync());
    }

    private (DirectSink Sink, BulkWriter Writer, List<PendingWrite> Writes) Prepare(IMongoDatabase database, string settings)
    {
        var sink = new DirectSink(server.SinkConfig(database, settings));
        return (sink, sink.Writer, sink.Prepare("{at: {$date: 1713763500000}}"));
    }
}
