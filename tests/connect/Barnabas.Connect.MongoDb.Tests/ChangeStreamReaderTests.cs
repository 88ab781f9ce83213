using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.MongoDb.Source;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class ChangeStreamReaderTests(MongoServer server)
{
    [Theory]
    [InlineData("none")]
    [InlineData("all")]
    public async Task The_change_stream_resumes_mid_transaction_if_the_pipeline_now_filters_out_the_resume_event(string tolerance)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1}", "{_id: 2}", "{_id: 3}");
        var config = new SourceConfig(server.SourceConfig(database, $"errors.tolerance={tolerance}|pipeline=[{{$match: {{'fullDocument.s': 'open'}}}}]"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, config);
        using (var session = await server.Client.StartSessionAsync())
        {
            session.StartTransaction();
            foreach (var id in (int[])[1, 2, 3])
                await database.Collection().UpdateOneAsync(session, new BsonDocument("_id", id), "{$set: {s: 'open'}}");
            await session.CommitTransactionAsync();
        }

        var token = (await ReadAsync(first, 3))[1]["_id"].AsBsonDocument;
        await database.Collection().UpdateOneAsync("{_id: 2}", "{$set: {s: 'closed'}}");
        await database.InsertAsync("{_id: 4, s: 'open'}");
        var events = await ReadAsync(new ChangeStreamReader(connection, config, token, NullLogger.Instance), 2);
        Assert.Equal([3, 4], events.Select(change => change["documentKey"]["_id"].AsInt32));
    }

    [Fact]
    public async Task The_change_stream_continues_without_the_split_stage_if_a_service_rejects_it_with_its_own_code()
    {
        var database = await server.NewDatabaseAsync();
        var error = new BsonDocument
        {
            { "ok", 0 },
            { "code", 8000 },
            { "errmsg", $"{ChangeStreamReader.SplitStage} is not allowed" },
        };
        using var relay = new RequestRelay(server.Port, _ => Task.FromResult(true))
        {
            Intercept = request => request.AsSpan().IndexOf("$changeStreamSplit"u8) >= 0 ? error : null,
        };
        var config = new SourceConfig(server.SourceConfig(database, $"connection.uri={relay.Start()}"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var stream = await StartAsync(connection, config);
        await database.InsertAsync("{_id: 1}");
        Assert.Equal(1, Assert.Single(await ReadAsync(stream, 1))["documentKey"]["_id"].AsInt32);
    }

    [Fact]
    public async Task The_change_stream_resumes_after_a_split_event_that_a_new_pipeline_no_longer_splits()
    {
        var database = await server.NewDatabaseAsync();
        var config = new SourceConfig(server.SourceConfig(database, "pipeline=[{$addFields: {copy: '$fullDocument.a'}}]"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, config);
        await database.Collection().InsertOneAsync(new BsonDocument { { "_id", 1 }, { "a", new string('x', 9 << 20) } });
        var token = (await ReadAsync(first, 1))[0]["_id"].AsBsonDocument;
        await database.InsertAsync("{_id: 2}");
        var second = new ChangeStreamReader(connection, new SourceConfig(server.SourceConfig(database)), token, NullLogger.Instance);
        Assert.Equal(2, Assert.Single(await ReadAsync(second, 1))["documentKey"]["_id"].AsInt32);
    }

    [Fact]
    public async Task The_change_stream_does_not_repeat_the_resume_event_if_a_new_pipeline_splits_it()
    {
        var database = await server.NewDatabaseAsync();
        var config = new SourceConfig(server.SourceConfig(database, "pipeline=[{$addFields: {copy: '$fullDocument.a'}}]"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, new SourceConfig(server.SourceConfig(database)));
        await database.Collection().InsertOneAsync(new BsonDocument { { "_id", 1 }, { "a", new string('x', 9 << 20) } });
        var token = (await ReadAsync(first, 1))[0]["_id"].AsBsonDocument;
        await database.InsertAsync("{_id: 2}");
        var events = await ReadAsync(new ChangeStreamReader(connection, config, token, NullLogger.Instance), 1);
        Assert.Equal(2, Assert.Single(events)["documentKey"]["_id"].AsInt32);
    }

    [Theory]
    [InlineData("change.stream.show.expanded.events=true", "{createIndexes: 't', indexes: [{key: {a: 1}, name: 'a'}]}", "")]
    [InlineData("collection=", "{insert: 'other', documents: [{}]}", "offset.partition.name=p")]
    [InlineData("collection=other", "{drop: 'other'}", "offset.partition.name=p")]
    public async Task The_change_stream_resumes_if_the_new_configuration_excludes_the_resume_event(string before, string command, string after)
    {
        var database = await server.NewDatabaseAsync();
        foreach (var name in (string[])["t", "other"])
            await database.Collection(name).InsertOneAsync([]);
        var config = new SourceConfig(server.SourceConfig(database, before));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, config);
        await database.RunCommandAsync<BsonDocument>(command);

        // An invalidate event follows a drop.
        var token = (await ReadAsync(first, command.Contains("drop", StringComparison.Ordinal) ? 2 : 1))[^1]["_id"].AsBsonDocument;
        await database.InsertAsync("{_id: 1}");
        var second = new ChangeStreamReader(connection, new SourceConfig(server.SourceConfig(database, after)), token, NullLogger.Instance);
        Assert.Equal(1, Assert.Single(await ReadAsync(second, 1))["documentKey"]["_id"].AsInt32);
    }

    // The first two tokens are from 2020, before the replica set was initiated. The third has the time of an event of another collection.
    [Theory]
    [InlineData(false, true, "initiated after it")]
    [InlineData(true, true, "initiated after it")]
    [InlineData(true, false, "does not contain the offset's event")]
    public async Task A_resume_token_from_another_oplog_fails_the_reader_unless_errors_are_tolerated(bool isEvent, bool isOlder, string reason)
    {
        var database = await server.NewDatabaseAsync();
        var config = new SourceConfig(server.SourceConfig(database));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, config);
        var data = first.Token!["_data"].AsString;
        using var session = await server.Client.StartSessionAsync();
        await database.Collection("other").InsertOneAsync(session, []);
        await database.InsertAsync("{_id: 1}");
        if (isEvent)
            data = (await ReadAsync(first, 1))[0]["_id"]["_data"].AsString;
        var token = new BsonDocument("_data", $"82{(isOlder ? 0x5F000000_00000001 : session.OperationTime.Value):X16}{data[18..]}");

        var error = await Assert.ThrowsAsync<ConnectException>(() => ReadAsync(new ChangeStreamReader(connection, config, token, NullLogger.Instance), 1));
        Assert.Contains(reason, error.Message);
        var tolerant = new ChangeStreamReader(
            connection,
            new SourceConfig(server.SourceConfig(database, "mongo.errors.tolerance=all")),
            token,
            NullLogger.Instance
        );
        Assert.Equal(1, Assert.Single(await ReadAsync(tolerant, 1))["documentKey"]["_id"].AsInt32);
    }

    // The server accepts an idle stream's token after a restore. Here the last event has the time of another database's write, so the oplog lacks it.
    [Theory]
    [InlineData("update", "")]
    [InlineData("rename", "")]
    [InlineData("rename", "collection=")]
    [InlineData("drop", "")]
    [InlineData("drop", "collection=")]
    public async Task An_idle_position_is_resumed_only_if_the_oplog_has_the_last_event(string change, string settings)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1}");
        var config = new SourceConfig(server.SourceConfig(database, settings));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var first = await StartAsync(connection, config);
        using var session = await server.Client.StartSessionAsync();
        await (
            change switch
            {
                "update" => database.Collection().UpdateOneAsync("{_id: 1}", "{$set: {a: 1}}"),
                "rename" => database.RenameCollectionAsync("t", "u"),
                _ => server.Client.DropDatabaseAsync(database.Name),
            }
        );
        await (await server.NewDatabaseAsync()).Collection().InsertOneAsync(session, []);
        while (OplogPosition.Of(first.Token) is { } position && (position.IsEvent || position.Time < session.OperationTime))
            await first.ReadAsync(TestContext.Current.CancellationToken);
        await first.CloseAsync();
        var offset = new SourcePosition(first.Token!, null, first.LastEvent).ToOffset();
        await database.InsertAsync("{_id: 2}");

        Assert.Equal(2, Assert.Single(await ResumeAsync())["documentKey"]["_id"].AsInt32);
        offset["last.event"] = $"82{session.OperationTime.Value:X16}{first.LastEvent!.Data[18..]}";
        Assert.Contains("as after a restore", (await Assert.ThrowsAsync<ConnectException>(ResumeAsync)).Message);

        Task<List<BsonDocument>> ResumeAsync()
        {
            var stored = SourcePosition.Parse(offset)!;
            return ReadAsync(new ChangeStreamReader(connection, config, stored.Token, NullLogger.Instance) { LastEvent = stored.LastEvent }, 1);
        }
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("a", true)]
    [InlineData("z", false)]
    public async Task A_collection_that_is_renamed_during_the_copy_is_copied_under_its_new_name(string name, bool restarts)
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1}", "{_id: 2}", "{_id: 3}");
        var config = new SourceConfig(server.SourceConfig(database, "collection="));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var token = (await StartAsync(connection, config)).Token!;
        var copier = new CollectionCopier(connection, config, start: null, NullLogger.Instance);
        var position = await copier.FindStartAsync(default);

        await database.RenameCollectionAsync("t", name);

        copier = restarts ? new CollectionCopier(connection, config, position, NullLogger.Instance) : copier;
        var (events, next) = await copier.ReadAsync(token, default);
        Assert.Equal([$"{name} 1", $"{name} 2", $"{name} 3"], events.Select(change => $"{change["ns"]["coll"]} {change["documentKey"]["_id"]}"));
        Assert.Null(next);
    }

    [Fact]
    public async Task A_collection_copy_omits_uncommitted_writes_and_waits_for_writes_that_precede_its_resume_token()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{_id: 1}");
        var config = new SourceConfig(server.SourceConfig(database));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        Task<List<int>>? later = null;

        // Other tests write too, and the wait for their commit must not overlap the failpoint.
        var token = (await StartAsync(connection, config)).Token!;
        await CopyAsync(token);
        await server.WhileNotReplicatingAsync(async () =>
        {
            await database.Collection().WithWriteConcern(WriteConcern.W1).InsertOneAsync(new BsonDocument("_id", 2));
            later = CopyAsync((await StartAsync(connection, config)).Token!);
            Assert.Equal([1], await CopyAsync(token));
        });
        await database.Collection("other").InsertOneAsync([]);
        Assert.Equal([1, 2], await later!);

        async Task<List<int>> CopyAsync(BsonDocument start)
        {
            var (events, _) = await new CollectionCopier(connection, config, start: null, NullLogger.Instance).ReadAsync(start, default);
            return events.ConvertAll(change => change["fullDocument"]["_id"].AsInt32);
        }
    }

    [Fact]
    public async Task ChangeStreamReader_and_CollectionCopier_read_all_BSON_types_and_nonstandard_documents()
    {
        var database = await server.NewDatabaseAsync();
        var config = new SourceConfig(server.SourceConfig(database));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        var stream = await StartAsync(connection, config);
        var allTypes = BsonDocument.Parse(
            "{_id: 1, s: '센서', d: {$date: -5}, t: Timestamp(1, 2), l: NumberLong(3), m: NumberDecimal('-1.10'), "
                + "a: [1.5, [true], {n: null}], b: BinData(5, 'AQ=='), u: UUID('123e4567-e89b-12d3-a456-426655440000'), r: /a/i, lo: MinKey, hi: MaxKey, "
                + "c: {$code: 'f'}, cs: {$code: 'g', $scope: {x: 1}}, y: {$symbol: 'y'}, un: undefined, o: ObjectId('636d399b732dbb998fa8d67e')}"
        );
        await database.Collection().InsertOneAsync(allTypes);
        byte[] fields = [.. "\x02_id\0\x05\0\0\0caf"u8, 0xE9, 0, .. "\x08x\0\x01\x08x\0\0\x05u\0\x01\0\0\0\x03\x01\x0Cp\0\x02\0\0\0n\0"u8, .. new byte[12], 0];
        using var unusual = new RawBsonDocument([.. BitConverter.GetBytes(fields.Length + sizeof(int)), .. fields]);
        await database.GetCollection<RawBsonDocument>("t").InsertOneAsync(unusual);

        var (copied, _) = await new CollectionCopier(connection, config, start: null, NullLogger.Instance).ReadAsync(stream.Token!, default);
        foreach (var events in (List<BsonDocument>[])[copied, await ReadAsync(stream, 2)])
        {
            Assert.Equal(allTypes.ToBson(), events[0]["fullDocument"].AsBsonDocument.ToBytes());
            Assert.Equal(
                "{'_id': 'caf\uFFFD', 'x': true, 'x': false, 'u': {'$binary': {'base64': 'AQ==', 'subType': '00'}}, "
                    + "'p': {'$dbPointer': {'$ref': 'n', '$id': {'$oid': '000000000000000000000000'}}}}",
                JsonOf(events[1]["fullDocument"])
            );
            Assert.NotEmpty(events[1].ToBytes());
            var place = new Dictionary<string, object?>();
            Assert.NotNull(config.Formatter.Format(events[0], place, place));
            Assert.Contains("UTF-8", Assert.Throws<Data.DataException>(() => config.Formatter.Format(events[1], place, place)).Message);
        }
    }

    private static async Task<ChangeStreamReader> StartAsync(MongoConnection connection, SourceConfig config)
    {
        var stream = new ChangeStreamReader(connection, config, token: null, NullLogger.Instance);
        await stream.MarkAsync(TestContext.Current.CancellationToken);
        return stream;
    }

    private static async Task<List<BsonDocument>> ReadAsync(ChangeStreamReader stream, int count)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var events = new List<BsonDocument>();
        while (events.Count < count)
            events.AddRange(await stream.ReadAsync(deadline.Token));
        await stream.CloseAsync();
        return events;
    }
}
