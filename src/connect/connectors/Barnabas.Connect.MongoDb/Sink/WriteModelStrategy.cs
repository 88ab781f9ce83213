using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Builds the write for a record (<c>writemodel.strategy</c>) or a tombstone (<c>delete.writemodel.strategy</c>).</summary>
internal sealed class WriteModelStrategy
{
    public const string ModifiedAt = "_modifiedTS";

    private const string Package = "sink.writemodel.strategy";
    private const string Id = BsonDocuments.Id;
    private const string DeleteById = "DeleteOneDefaultStrategy";
    private const string DeleteByKeyFields = "DeleteOneTombstoneBusinessKeyStrategy";
    private const string DeleteByValueFields = "DeleteOneBusinessKeyStrategy";

    private readonly IdStrategy _ids;
    private readonly TimeProvider _time;
    private readonly Func<SinkDocument, WriteModel<BsonDocument>> _write;
    private readonly Func<SinkDocument, WriteModel<BsonDocument>>? _delete;

    public WriteModelStrategy(ConfigValues values, IdStrategy ids, bool isTimeSeries, TimeProvider time)
    {
        (_ids, _time) = (ids, time);
        var name = values.GetClassName(
            "writemodel.strategy",
            Package,
            "DefaultWriteModelStrategy",
            "InsertOneDefaultStrategy",
            "ReplaceOneDefaultStrategy",
            "ReplaceOneBusinessKeyStrategy",
            "UpdateOneDefaultStrategy",
            "UpdateOneTimestampsStrategy",
            "UpdateOneBusinessKeyTimestampStrategy",
            DeleteById,
            DeleteByValueFields,
            DeleteByKeyFields
        );
        var deleteName = values.GetClassName("delete.writemodel.strategy", Package, DeleteById, DeleteByKeyFields, DeleteByValueFields);
        var deletes = values.GetBoolean("delete.on.null.values");
        if ((name == DeleteByKeyFields || (deletes && deleteName == DeleteByKeyFields)) && ids.Name != "PartialKeyStrategy")
            throw new ConfigException("document.id.strategy", ids.Name, $"{DeleteByKeyFields} requires PartialKeyStrategy");
        if (deletes && !ids.UsesOnlyKey)
            throw new ConfigException(
                "delete.on.null.values",
                true,
                "This setting requires document.id.strategy to be FullKeyStrategy, PartialKeyStrategy or ProvidedInKeyStrategy"
            );

        if (deletes)
            _delete = deleteName == DeleteById ? document => WriteModels.Delete(WriteModels.IdEquality(ids.Generate(document))) : DeleteByKey;
        _write = name switch
        {
            "DefaultWriteModelStrategy" when isTimeSeries => Insert,
            "InsertOneDefaultStrategy" => Insert,
            "ReplaceOneBusinessKeyStrategy" => document => WriteModels.Replace(TakeBusinessKey(document), document.Value!),
            "UpdateOneDefaultStrategy" => document => WriteModels.Update(TakeId(document), new("$set", document.Value), isUpsert: true),
            "UpdateOneTimestampsStrategy" => document => UpdateWithTimestamps(TakeId(document), document.Value!),
            "UpdateOneBusinessKeyTimestampStrategy" => document => UpdateWithTimestamps(TakeBusinessKey(document), document.Value!),
            DeleteById => DeleteByWholeKey,
            DeleteByValueFields => document => WriteModels.Delete(TakeBusinessKey(document)),
            DeleteByKeyFields => DeleteByKey,
            _ => ReplaceById,
        };
        ReplacesById = _write == ReplaceById;
    }

    public bool ReplacesById { get; }

    /// <exception cref="DataException">The record does not fit the strategy.</exception>
    public WriteModel<BsonDocument> CreateModel(SinkDocument document) =>
        document.Value is not null ? _write(document)
        : _delete is not null ? _delete(document)
        : throw new DataException("The record is a tombstone. Set delete.on.null.values=true, or drop tombstones with the Filter transform");

    private static WriteModel<BsonDocument> Insert(SinkDocument document) => new InsertOneModel<BsonDocument>(document.Value!);

    private static WriteModel<BsonDocument> DeleteByWholeKey(SinkDocument document)
    {
        var key = document.Key ?? throw new DataException($"The record has no key, which {DeleteById} requires");
        return WriteModels.Delete(key.Contains(Id) ? WriteModels.Equality(key) : WriteModels.IdEquality(key));
    }

    private static BsonValue IdOf(SinkDocument document) =>
        document.Value!.Field(Id) ?? throw new DataException("The document has no _id. If a projector removes it, add _id to its list");

    private static BsonDocument TakeId(SinkDocument document)
    {
        var filter = WriteModels.IdEquality(IdOf(document));
        document.Value!.Remove(Id);
        return filter;
    }

    private static BsonDocument Flatten(BsonDocument fields, string prefix, BsonDocument paths)
    {
        foreach (var field in fields)
        {
            if (field.Value is BsonDocument { ElementCount: > 0 } nested)
                Flatten(nested, $"{prefix}{field.Name}.", paths);
            else
                paths[prefix + field.Name] = field.Value;
        }

        return paths;
    }

    // A null also matches a missing field, so a filter of nulls would match unrelated documents.
    private static BsonDocument RequireValue(BsonDocument key) =>
        key.ElementCount > 0 && key.Values.All(value => value.IsBsonNull) ? throw new DataException("Every field of the business key is null") : key;

    // An ID that belongs to one record rarely exists. An insert is much cheaper than an upsert, and cannot overwrite another record.
    private WriteModel<BsonDocument> ReplaceById(SinkDocument document) =>
        _ids.KindOf(document) == IdKind.Given
            ? WriteModels.Replace(WriteModels.IdEquality(IdOf(document)), document.Value!)
            : new InsertOneModel<BsonDocument>(WriteModels.Replacement(document.Value!));

    private WriteModel<BsonDocument> DeleteByKey(SinkDocument document) => WriteModels.Delete(BusinessKeyFilter(_ids.Generate(document)));

    private BsonDocument TakeBusinessKey(SinkDocument document)
    {
        var filter = BusinessKeyFilter(IdOf(document));
        document.Value!.Remove(Id);
        return filter;
    }

    private BsonDocument BusinessKeyFilter(BsonValue id) =>
        id is BsonDocument fields
            ? WriteModels.Equality(RequireValue(_ids.IsPartial ? Flatten(fields, "", []) : fields))
            : throw new DataException(
                "The _id is not a document of business key fields. "
                    + "Use a partial ID strategy, with document.id.strategy.overwrite.existing=true if values have an _id"
            );

    private UpdateOneModel<BsonDocument> UpdateWithTimestamps(BsonDocument filter, BsonDocument value)
    {
        var now = new BsonDateTime(_time.GetUtcNow().ToUnixTimeMilliseconds());
        value[ModifiedAt] = now;
        return WriteModels.Update(filter, new() { { "$set", value }, { "$setOnInsert", new BsonDocument("_insertedTS", now) } }, isUpsert: true);
    }
}
