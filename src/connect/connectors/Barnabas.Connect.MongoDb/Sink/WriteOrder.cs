using System.Globalization;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Decides which writes may change their order to save requests. An ordered bulk write needs a request for each run of deletes or of other writes, and after
/// each error. Deletes are therefore postponed and sent together, up to the next write that may concern one of their documents.
/// </summary>
internal static class WriteOrder
{
    // The lookup of the indexes costs a request too.
    private const int MinSavedRuns = 3;

    /// <summary>Returns the writes in the order in which to send them.</summary>
    public static async Task<List<PendingWrite>> ArrangeAsync(
        IMongoCollection<BsonDocument> collection,
        List<PendingWrite> batch,
        CancellationToken cancellationToken
    )
    {
        if (!batch[0].Config.MayReorder || RunsOf(batch) <= MinSavedRuns)
            return batch;
        var grouped = PostponeDeletes(batch);
        return RunsOf(batch) - RunsOf(grouped) >= MinSavedRuns && await AreDocumentsIndependentAsync(collection, cancellationToken) ? grouped : batch;
    }

    /// <summary>Whether the order of the writes cannot change their result, because each has its own document.</summary>
    public static async Task<bool> CommuteAsync(IMongoCollection<BsonDocument> collection, List<PendingWrite> batch, CancellationToken cancellationToken)
    {
        var ids = new HashSet<int>();
        return batch[0].Config.MayReorder
            && batch.TrueForAll(write => IdOf(write) is { } id && ids.Add(HashOf(id)))
            && await AreDocumentsIndependentAsync(collection, cancellationToken);
    }

    private static List<PendingWrite> PostponeDeletes(List<PendingWrite> batch)
    {
        var (result, postponed, ids) = (new List<PendingWrite>(batch.Count), new List<PendingWrite>(), new HashSet<int>());
        foreach (var write in batch)
        {
            int? id = IdOf(write) is { } value ? HashOf(value) : null;
            if (id is not null && Deletes(write))
            {
                postponed.Add(write);
                ids.Add(id.Value);
                continue;
            }

            if (id is null || ids.Contains(id.Value))
            {
                result.AddRange(postponed);
                postponed.Clear();
                ids.Clear();
            }
            result.Add(write);
        }

        return [.. result, .. postponed];
    }

    // A delete can release a value of another unique index, and a collation makes different IDs equal.
    private static async Task<bool> AreDocumentsIndependentAsync(IMongoCollection<BsonDocument> collection, CancellationToken cancellationToken)
    {
        try
        {
            using var cursor = await collection.Indexes.ListAsync(cancellationToken);
            return (await cursor.ToListAsync(cancellationToken)).TrueForAll(index =>
                index["name"] == "_id_" ? !index.Contains("collation") : !index.GetValue("unique", false).ToBoolean() && !index.Contains("prepareUnique")
            );
        }
        catch (MongoCommandException error) when (error.Code == MongoErrors.Unauthorized)
        {
            return false;
        }
    }

    private static bool Deletes(PendingWrite write) => write.Model is DeleteOneModel<BsonDocument>;

    private static int RunsOf(List<PendingWrite> writes) =>
        1 + Enumerable.Range(1, writes.Count - 1).Count(at => Deletes(writes[at]) != Deletes(writes[at - 1]));

    private static BsonValue? IdOf(PendingWrite write)
    {
        var filter = write.Model switch
        {
            ReplaceOneModel<BsonDocument> replace => replace.Filter,
            UpdateOneModel<BsonDocument> update => update.Filter,
            DeleteOneModel<BsonDocument> delete => delete.Filter,
            _ => null,
        };
        var fields = (filter as BsonDocumentFilterDefinition<BsonDocument>)?.Document ?? (write.Model as InsertOneModel<BsonDocument>)?.Document;
        return fields?.Field(BsonDocuments.Id);
    }

    // Equal for all IDs that the server considers equal, such as numbers of different types. It ignores names, so also a filter's $eq.
    private static int HashOf(BsonValue id) =>
        id switch
        {
            BsonDocument { ElementCount: 1 } single => HashOf(single[0]),
            BsonDocument document => document.Values.Aggregate(0, (hash, value) => HashCode.Combine(hash, HashOf(value))),
            BsonDecimal128 number => double.Parse(number.ToString(), CultureInfo.InvariantCulture).GetHashCode(),
            BsonInt32 or BsonInt64 or BsonDouble => id.ToDouble().GetHashCode(),
            BsonString or BsonSymbol => id.ToString()!.GetHashCode(StringComparison.Ordinal),
            BsonObjectId or BsonBinaryData or BsonDateTime => id.GetHashCode(),
            _ => 0,
        };
}
