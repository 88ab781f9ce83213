using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Reads the existing documents as insert events. After an exception, the next read continues where the last one ended. Not thread-safe.</summary>
internal sealed class CollectionCopier(MongoConnection connection, SourceConfig config, CopyPosition? start, ILogger logger)
{
    private const string Id = BsonDocuments.Id;

    private readonly bool _isResumable = Array.TrueForAll(config.CopyPipeline, KeepsIdsAndOrder);
    private readonly HashSet<MongoNamespace> _renamed = [];
    private Queue<MongoNamespace>? _remaining;
    private BsonTimestamp? _readAt;
    private CopyPosition? _fetched = start;
    private IAsyncCursor<BsonDocument>? _cursor;
    private IClientSessionHandle? _session;
    private Batch? _next;

    /// <summary>Returns the position before the first document, or null if there is no collection to copy.</summary>
    public async Task<CopyPosition?> FindStartAsync(CancellationToken cancellationToken) =>
        (_remaining ??= await ListRemainingAsync(cancellationToken)).TryPeek(out var name) ? new CopyPosition(name, null) : null;

    /// <summary>Returns the next events and the position after them. The position is null if the copy is complete.</summary>
    /// <param name="token">The resume token at which the change stream will start. The documents include all changes before it.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<(List<BsonDocument> Events, CopyPosition? Position)> ReadAsync(BsonDocument token, CancellationToken cancellationToken)
    {
        // Reading one batch ahead lets the last records carry the offset of a finished copy, so that a restart does not repeat it.
        if ((_next ??= await FetchAsync(token, cancellationToken)) is not { } batch)
            return ([], null);
        _next = await FetchAsync(token, cancellationToken);
        return (batch.Events, _next is null ? null : batch.Position);
    }

    public async Task CloseAsync()
    {
        (var cursor, var session, _cursor, _session) = (_cursor, _session, null, null);
        using (session)
            await connection.CloseAsync(cursor);
    }

    private static bool KeepsIdsAndOrder(BsonDocument stage) =>
        stage.GetElement(0).Name switch
        {
            "$match" => !Mentions(stage, "$text"),
            "$project" or "$addFields" or "$set" or "$unset" or "$lookup" => !Mentions(stage, Id),
            _ => false,
        };

    private static bool Mentions(BsonDocument stage, string name) =>
        JsonFormatter.Format(stage, JsonFormat.Default).Contains('"' + name, StringComparison.Ordinal);

    private static BsonValue? IdOf(BsonDocument change) => (change.Field(Id) as BsonDocument)?.Field(Id);

    // An ID in which invalid UTF-8 was replaced can sort after documents that are not copied yet.
    private static bool IsExact(BsonValue? id) => id is not null && !JsonFormatter.Format(id, JsonFormat.Extended).Contains('\uFFFD', StringComparison.Ordinal);

    private static BsonDocument Literal(BsonValue value) => new("$literal", value);

    private async Task<Batch?> FetchAsync(BsonDocument token, CancellationToken cancellationToken)
    {
        _remaining ??= await ListRemainingAsync(cancellationToken);
        while (_remaining.Count > 0 || await TryAddRenamedAsync(_remaining, token, cancellationToken))
        {
            var name = _remaining.Peek();
            _cursor ??= await OpenAsync(name, token, cancellationToken);
            if (!await _cursor.MoveNextAsync(cancellationToken))
            {
                (_readAt, _fetched) = (_session!.OperationTime, null);
                await CloseAsync();
                _remaining.Dequeue();
            }
            else if (_cursor.Current.ToList() is { Count: > 0 } events)
            {
                var lastId = events.FindLast(change => IsExact(IdOf(change))) is { } last ? IdOf(last) : null;
                _fetched = new CopyPosition(name, _isResumable ? lastId ?? (_fetched?.Namespace == name ? _fetched.LastId : null) : null);
                return new Batch(events, _fetched);
            }
        }

        return null;
    }

    // A rename has no events for its documents, and can move them past the copy. Each name is added once, so that periodic renames cannot prolong the copy.
    private async Task<bool> TryAddRenamedAsync(Queue<MongoNamespace> remaining, BsonDocument token, CancellationToken cancellationToken)
    {
        if (OplogPosition.Of(token) is not { } position || _readAt is null || _readAt < position.Time)
            return false;
        var names = await new OplogHistory(connection, config, logger).FindRenamedAsync(position.Time, _readAt, cancellationToken);
        foreach (var name in names.Count == 0 ? [] : await ListAsync(cancellationToken))
        {
            if (names.Contains(name) && _renamed.Add(name))
                remaining.Enqueue(name);
        }

        return remaining.Count > 0;
    }

    // The collection of an interrupted copy is read even if it no longer exists, because that read tells until when to look for renames.
    private async Task<Queue<MongoNamespace>> ListRemainingAsync(CancellationToken cancellationToken)
    {
        var names = await ListAsync(cancellationToken);
        if (_fetched is not { Namespace: var current })
            return new(names);
        var later = names.Where(name => string.CompareOrdinal(name.ToString(), current.ToString()) > 0);
        return new(IsCopied(current) ? later.Prepend(current) : later);
    }

    private bool IsCopied(MongoNamespace name) =>
        config.Watches(name.Database, name.Collection)
        && !name.Collection.StartsWith("system.", StringComparison.Ordinal)
        && config.CopyNamespaces.IsMatch(name.ToString());

    private async Task<List<MongoNamespace>> ListAsync(CancellationToken cancellationToken)
    {
        var names = new List<MongoNamespace>();
        if (config.Collection.Length > 0)
            names.Add(new MongoNamespace(config.Database, config.Collection));
        else
        {
            var databases =
                config.Database.Length > 0
                    ? [config.Database]
                    : (await (await connection.Client.ListDatabaseNamesAsync(cancellationToken)).ToListAsync(cancellationToken)).FindAll(database =>
                        !MongoNamespace.IsSystemDatabase(database)
                    );

            // Views and time series have no change events.
            var options = new ListCollectionNamesOptions { Filter = new BsonDocument("type", "collection"), AuthorizedCollections = true };
            foreach (var database in databases)
            {
                using var collections = await connection.Client.GetDatabase(database).ListCollectionNamesAsync(options, cancellationToken);
                await collections.ForEachAsync(collection => names.Add(new MongoNamespace(database, collection)), cancellationToken);
            }
        }

        return [.. names.Where(IsCopied).OrderBy(name => name.ToString(), StringComparer.Ordinal)];
    }

    private async Task<IAsyncCursor<BsonDocument>> OpenAsync(MongoNamespace name, BsonDocument token, CancellationToken cancellationToken)
    {
        var stages = new List<BsonDocument>();

        // Unlike the query operator $gt, the expression also matches IDs of other BSON types.
        if (_isResumable && _fetched is { LastId: { } lastId } && _fetched.Namespace == name)
            stages.Add(new("$match", new BsonDocument("$expr", new BsonDocument("$gt", new BsonArray { "$_id", Literal(lastId) }))));
        if (_isResumable)
            stages.Add(new("$sort", new BsonDocument(Id, 1)));
        var insertEvent = new BsonDocument
        {
            {
                Id,
                new BsonDocument { { Id, "$_id" }, { "copyingData", true } }
            },
            { "operationType", "insert" },
            { "documentKey", new BsonDocument(Id, "$_id") },
            { "fullDocument", "$$ROOT" },
            { "ns", Literal(new BsonDocument { { "db", name.Database }, { "coll", name.Collection } }) },
        };
        stages.AddRange([.. config.CopyPipeline, new("$replaceRoot", new BsonDocument("newRoot", insertEvent))]);
        stages.AddRange(config.Pipeline.Where(stage => !stage.Contains(ChangeStreamReader.SplitStage)));

        // The change stream reports neither a rollback nor the changes before its token. A causally consistent session waits until those are committed.
        // A new stream's high-water mark is one tick ahead of the cluster time, and the server rejects a time in the future.
        _session ??= await connection.Client.StartSessionAsync(new ClientSessionOptions { CausalConsistency = true }, cancellationToken);
        if (OplogPosition.Of(token) is { } position)
            _session.AdvanceOperationTime(position.IsEvent ? position.Time : new BsonTimestamp(position.Time.Value - 1));
        return await connection
            .GetCollection(name)
            .WithReadPreference(ReadPreference.Primary)
            .WithReadConcern(ReadConcern.Majority)
            .AggregateAsync(
                _session,
                PipelineDefinition<BsonDocument, BsonDocument>.Create(stages, ServerDocumentSerializer.Instance),
                new AggregateOptions { AllowDiskUse = config.CopyMayUseDisk, BatchSize = config.BatchSize },
                cancellationToken
            );
    }

    private sealed record Batch(List<BsonDocument> Events, CopyPosition Position);
}
