using Barnabas.Connect.Errors;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Requests that reach the server after the sink has abandoned them.</summary>
public sealed class LateWriteTests(MongoServer server)
{
    private const string First = "{_id: 1, v: 'first', at: {$date: 5}}";

    [Fact]
    public async Task A_delayed_upsert_request_from_a_failed_attempt_does_not_overwrite_a_newer_value()
    {
        var database = await server.NewDatabaseAsync();
        byte[]? late = null;
        using var relay = new RequestRelay(server.Port, request =>
        {
            if (!IsFirst(request))
                return Task.FromResult(true);
            late = request;
            return Task.FromResult(false);
        });
        using var sink = new DirectSink(server.SinkConfig(database, $"connection.uri={relay.Start()}"));
        await Assert.ThrowsAsync<RetriableException>(() => sink.WriteAsync(First));
        await sink.WriteAsync("{_id: 1, v: 'second'}");

        await relay.SendAsync(late!);
        Assert.Equal("second", Assert.Single(await database.ReadAsync())["v"].AsString);
    }

    [Fact]
    public async Task A_time_series_insert_that_arrives_between_the_lookup_and_the_retry_is_not_duplicated()
    {
        var database = await server.NewDatabaseAsync();
        byte[]? late = null;
        var isStalled = true;
        RequestRelay relay = null!;
        using var owner = relay = new RequestRelay(server.Port, async request =>
        {
            if (!IsFirst(request))
                return true;
            if (isStalled)
                late = request;
            else
                await relay.SendAsync(late!);
            return !isStalled;
        });
        using var sink = new DirectSink(server.SinkConfig(database, $"connection.uri={relay.Start()}|timeseries.timefield=at"));
        var writes = sink.Prepare(First);
        await Assert.ThrowsAsync<RetriableException>(() => sink.Writer.WriteAsync(writes, default));
        isStalled = false;
        await sink.Writer.WriteAsync(writes, default);
        Assert.Single(await database.ReadAsync());
    }

    private static bool IsFirst(byte[] request) => request.AsSpan().IndexOf("first"u8) >= 0;
}
