using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>
/// Searches the oplog's history, mainly for a resume position that is not part of it, as after the database was restored from files. The server detects this
/// only if the oplog has rolled over; it does not reject a position from before the replica set was initiated. Not thread-safe.
/// </summary>
internal sealed class OplogHistory(MongoConnection connection, SourceConfig config, ILogger logger)
{
    private const int AtlasError = 8000;
    private const int UnknownField = 40415;

    private bool _hasLogged;

    /// <summary>Whether the replica set was initiated after a time. Returns false if the oplog cannot be read.</summary>
    public async Task<bool> StartsAfterAsync(BsonTimestamp time, CancellationToken cancellationToken)
    {
        var find = new BsonDocument
        {
            { "find", "oplog.rs" },
            { "limit", 1 },
            { "singleBatch", true },
            {
                "projection",
                new BsonDocument
                {
                    { "ts", 1 },
                    { "op", 1 },
                    { "o.msg", 1 },
                }
            },
        };
        try
        {
            var client = connection.Client;
            var response = await client.GetDatabase("local").RunCommandAsync<BsonDocument>(find, client.Settings.ReadPreference, cancellationToken);

            // Any other first entry says nothing about the member that serves the stream, which checks its own oplog.
            return response["cursor"]["firstBatch"].AsBsonArray is [BsonDocument first]
                && first["op"] == "n"
                && (first.Field("o") as BsonDocument)?.Field("msg") is BsonString { Value: "initiating set" }
                && first["ts"].AsBsonTimestamp > time;
        }
        catch (MongoCommandException error) when (error.Code is MongoErrors.Unauthorized or AtlasError || !MongoErrors.IsOutage(error))
        {
            if (!_hasLogged)
                MongoLogMessages.OplogUnreadable(logger, MongoErrors.Describe(error));
            _hasLogged = true;
            return false;
        }
    }

    /// <summary>
    /// Whether the oplog contains the event at a position. An earlier configuration may have read that event with another pipeline, scope or set of event
    /// types. Returns true if the database user is not authorized to search for the event.
    /// </summary>
    public async Task<bool> ContainsAsync(OplogPosition position, CancellationToken cancellationToken)
    {
        position = position.WithoutInvalidate();
        if (await SearchAsync(position, isDeploymentWide: false, cancellationToken))
            return true;

        // The default name of the offset includes the scope, so the scope cannot have changed.
        if (config.Database.Length == 0 || config.Values.GetString("offset.partition.name").Length == 0)
            return false;
        try
        {
            return await SearchAsync(position, isDeploymentWide: true, cancellationToken);
        }
        catch (MongoCommandException error) when (error.Code is MongoErrors.Unauthorized or AtlasError)
        {
            MongoLogMessages.EventSearchDenied(logger, MongoErrors.Describe(error));
            return true;
        }
    }

    /// <summary>Whether an event is missing from a part of the oplog that the server still has.</summary>
    public async Task<bool> HasLostAsync(OplogPosition position, CancellationToken cancellationToken)
    {
        try
        {
            return !await ContainsAsync(position, cancellationToken);
        }
        catch (MongoCommandException error) when (error.Code == MongoErrors.HistoryLost)
        {
            // The oplog starts after the event, so a backup that has this oplog also has the event's change.
            return false;
        }
    }

    /// <summary>Returns the new names of the collections that were renamed between two times.</summary>
    public async Task<HashSet<MongoNamespace>> FindRenamedAsync(BsonTimestamp from, BsonTimestamp until, CancellationToken cancellationToken)
    {
        HashSet<MongoNamespace> names = [];
        var options = new ChangeStreamOptions { StartAtOperationTime = from, MaxAwaitTime = config.AwaitTime };
        List<BsonDocument> stages = [new("$match", new BsonDocument("operationType", "rename"))];
        IChangeStreamCursor<BsonDocument>? cursor = null;
        try
        {
            cursor = await config.WatchAsync(connection, stages, options, isDeploymentWide: false, cancellationToken);
            while (await cursor.MoveNextAsync(cancellationToken))
            {
                names.UnionWith(cursor.Current.Select(change => new MongoNamespace(change["to"]["db"].AsString, change["to"]["coll"].AsString)));
                if (OplogPosition.Of(cursor.GetResumeToken()) is not { } end || end.Time >= until)
                    break;
            }

            return names;
        }
        catch (MongoCommandException error) when (error.Code == MongoErrors.HistoryLost)
        {
            // The change stream starts at the same time, and reports the loss.
            return names;
        }
        finally
        {
            await connection.CloseAsync(cursor);
        }
    }

    private async Task<IChangeStreamCursor<BsonDocument>> OpenAsync(BsonTimestamp time, bool isDeploymentWide, CancellationToken cancellationToken)
    {
        try
        {
            return await WatchAsync(showsExpandedEvents: true);
        }
        catch (MongoCommandException error) when (error.Code is UnknownField or MongoErrors.StrictApiError)
        {
            // Neither servers before 6.0 nor the strict Stable API have expanded events.
            return await WatchAsync(showsExpandedEvents: null);
        }

        Task<IChangeStreamCursor<BsonDocument>> WatchAsync(bool? showsExpandedEvents) =>
            config.WatchAsync(
                connection,
                [new("$project", new BsonDocument(BsonDocuments.Id, 1))],
                new ChangeStreamOptions
                {
                    StartAtOperationTime = time,

                    // A larger first batch would scan the rest of the oplog for a quiet collection.
                    BatchSize = 1,
                    MaxAwaitTime = config.AwaitTime,
                    ShowExpandedEvents = showsExpandedEvents,
                },
                isDeploymentWide,
                cancellationToken
            );
    }

    private async Task<bool> SearchAsync(OplogPosition position, bool isDeploymentWide, CancellationToken cancellationToken)
    {
        var cursor = await OpenAsync(position.Time, isDeploymentWide, cancellationToken);
        try
        {
            while (await cursor.MoveNextAsync(cancellationToken))
            {
                var events = cursor.Current.Select(change => OplogPosition.Of(change[BsonDocuments.Id].AsBsonDocument));
                if (events.Any(found => found is not null && found.Compare(position) is 0 or null))
                    return true;
                if (OplogPosition.Of(cursor.GetResumeToken()) is not { } end || end.Compare(position) > 0)
                    break;
            }

            return false;
        }
        finally
        {
            await connection.CloseAsync(cursor);
        }
    }
}
