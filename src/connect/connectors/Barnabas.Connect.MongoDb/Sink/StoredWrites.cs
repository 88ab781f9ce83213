using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Looks up the documents of writes that an interrupted request or an earlier delivery may have stored. Repeating such an insert would store a duplicate in
/// a time series, and fail with a duplicate key elsewhere. Belongs to one task.
/// </summary>
internal sealed class StoredWrites(ILogger logger)
{
    private const int MaxIdsPerLookup = 500;

    private bool _hasReportedReuse;

    /// <summary>Marks the stored inserts as done, and revises the writes whose IDs belong to documents with other contents.</summary>
    /// <exception cref="IOException">A stored insert does not satisfy the write concern yet.</exception>
    public async Task ResolveAsync(
        IMongoCollection<BsonDocument> collection,
        List<PendingWrite> writes,
        WriteConcern concern,
        CancellationToken cancellationToken
    )
    {
        var wanted = writes.FindAll(write => write.NeedsLookup && IdOf(write) is not (null or BsonUndefined));
        if (wanted.Count == 0)
            return;
        try
        {
            var found = await FindAsync(collection, wanted, ReadConcern.Local, cancellationToken);
            await CompleteAsync(collection, wanted.FindAll(write => IsStored(write, found)), concern, cancellationToken);
            var others = wanted.FindAll(write => !write.IsDone && found.TryGetValue(write, out var isEqual) && !isEqual);
            var displaced = others.FindAll(write => write.IdKind == IdKind.Position);

            // A replay after a change of the transforms. It is not an upsert, which a sharded collection can reject without the shard key.
            foreach (var write in others.Where(write => write.IdKind == IdKind.Record))
                ReplaceById(write, isUpsert: false);
            displaced.ForEach(Rename);
            await ResolveAsync(collection, displaced, concern, cancellationToken);
        }
        catch (MongoCommandException error) when ((error.Code == MongoErrors.Unauthorized || !MongoErrors.IsOutage(error)) && !wanted.Exists(CanCollide))
        {
            MongoLogMessages.InsertCheckFailed(logger, wanted[0].Target.ToString(), MongoErrors.Describe(error));
            foreach (var write in wanted.Where(write => write is { Config.InsertsAreUpserts: true, Model: InsertOneModel<BsonDocument> }))
                ReplaceById(write, isUpsert: true);
        }
    }

    // Only the stored document shows whether such a write is a replay, so the task waits until it can read it.
    private static bool CanCollide(PendingWrite write) => write is { IdKind: IdKind.Position, Config.TimeSeries: null };

    private static bool IsStored(PendingWrite write, Dictionary<PendingWrite, bool> found) =>
        write.Model is InsertOneModel<BsonDocument>
        && found.TryGetValue(write, out var isEqual)
        && (isEqual || write is { IdKind: IdKind.Record, Config.InsertsAreUpserts: false });

    private static async Task CompleteAsync(
        IMongoCollection<BsonDocument> collection,
        List<PendingWrite> stored,
        WriteConcern concern,
        CancellationToken cancellationToken
    )
    {
        var replicated = concern.W is WriteConcern.WCount { Value: 1 } ? null : await FindAsync(collection, stored, ReadConcern.Majority, cancellationToken);
        var durable = stored.FindAll(write => replicated is null || IsStored(write, replicated));
        if (durable.Count > 0)
            await WriteConcernBarrier.WaitAsync(collection, concern, cancellationToken);
        foreach (var write in durable)
            write.IsDone = true;

        // Such a document can be neither committed, because it may be rolled back, nor sent again.
        if (durable.Count < stored.Count)
            throw new IOException("an interrupted insert is not yet replicated to a majority of the members");
    }

    // Returns the writes whose IDs exist, and whether the document has the write's contents.
    private static async Task<Dictionary<PendingWrite, bool>> FindAsync(
        IMongoCollection<BsonDocument> collection,
        List<PendingWrite> writes,
        ReadConcern concern,
        CancellationToken cancellationToken
    )
    {
        var found = new Dictionary<PendingWrite, bool>();
        var primary = collection.WithReadPreference(ReadPreference.Primary).WithReadConcern(concern);
        foreach (var chunk in writes.Chunk(MaxIdsPerLookup))
        {
            var byId = chunk.ToLookup(write => IdOf(write)!);
            var filter = new BsonDocument("$or", new BsonArray(byId.Select(group => WriteModels.IdEquality(group.Key))));
            chunk[0].Config.TimeSeries?.LimitToTimesOf(chunk.Select(FieldsOf), filter);
            using var cursor = await primary.FindAsync(filter, new FindOptions<BsonDocument>(), cancellationToken);
            await cursor.ForEachAsync(stored => Match(byId[stored[BsonDocuments.Id]], stored), cancellationToken);
        }

        return found;

        // A document accounts for only one of several equal writes.
        void Match(IEnumerable<PendingWrite> candidates, BsonDocument stored)
        {
            foreach (var write in candidates)
                found.TryAdd(write, false);
            if (candidates.FirstOrDefault(write => !found[write] && HasContentsOf(write, stored)) is { } match)
                found[match] = true;
        }
    }

    private static bool HasContentsOf(PendingWrite write, BsonDocument stored) =>
        write.Model is InsertOneModel<BsonDocument> insert
            ? BulkResults.HaveSameFields(insert.Document, stored)
            : FieldsOf(write).All(field => field.Name == WriteModelStrategy.ModifiedAt || BulkResults.HaveSameFields(field.Value, stored.FieldAt(field.Name)));

    private static BsonValue? IdOf(PendingWrite write) =>
        write.Model is UpdateOneModel<BsonDocument> { Filter: BsonDocumentFilterDefinition<BsonDocument> filter }
            ? filter.Document[BsonDocuments.Id]
            : FieldsOf(write).Field(BsonDocuments.Id);

    private static BsonDocument FieldsOf(PendingWrite write) =>
        write.Model is UpdateOneModel<BsonDocument> { Update: BsonDocumentUpdateDefinition<BsonDocument> update }
            ? update.Document["$set"].AsBsonDocument
            : ((InsertOneModel<BsonDocument>)write.Model!).Document;

    private static void ReplaceById(PendingWrite write, bool isUpsert) =>
        (write.Model, write.IsRevised) = (WriteModels.Replace(WriteModels.IdEquality(IdOf(write)!), FieldsOf(write), isUpsert), true);

    private void Rename(PendingWrite write)
    {
        var id = new BsonString($"{IdOf(write)!.AsString}#{write.Record.Fingerprint:x16}");
        if (write.Model is UpdateOneModel<BsonDocument> update)
            write.Model = new UpdateOneModel<BsonDocument>(WriteModels.IdEquality(id), update.Update) { IsUpsert = true };
        else
            FieldsOf(write)[BsonDocuments.Id] = id;
        (write.IdKind, write.IsRevised) = (IdKind.Record, true);
        if (!_hasReportedReuse)
            MongoLogMessages.OffsetReused(logger, write.Place, write.Target.ToString(), id.Value);
        _hasReportedReuse = true;
    }
}
