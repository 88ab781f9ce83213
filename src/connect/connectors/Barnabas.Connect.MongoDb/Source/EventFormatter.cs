using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.Records;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Turns change events into records. Immutable; performs no I/O.</summary>
internal sealed class EventFormatter
{
    private readonly TopicMapper _topics;
    private readonly Func<BsonDocument, (Schema, object?)> _formatKey;
    private readonly Func<BsonDocument, (Schema, object?)> _formatValue;
    private readonly bool _isKeyFromEvent;
    private readonly bool _isKeyFromDocument;
    private readonly bool _publishesTombstones;

    public EventFormatter(ConfigValues values)
    {
        _topics = new TopicMapper(values);
        var json = values.GetClassName("output.json.formatter", "source.json.formatter", "DefaultJson", "ExtendedJson", "SimplifiedJson") switch
        {
            "DefaultJson" => JsonFormat.Default,
            "ExtendedJson" => JsonFormat.Extended,
            _ => JsonFormat.Simplified,
        };
        _formatKey = CreateFormat(values, "key", AvroSchemas.DefaultKey, json, infers: false);
        _formatValue = CreateFormat(values, "value", AvroSchemas.DefaultValue, json, values.GetBoolean("output.schema.infer.value"));
        _isKeyFromEvent = values.GetChoice("output.format.key") == "schema";
        _isKeyFromDocument = values.GetBoolean("change.stream.document.key.as.key");
        PublishesDocumentsOnly = values.GetBoolean("publish.full.document.only");
        _publishesTombstones = values.GetBoolean("publish.full.document.only.tombstone.on.delete");
    }

    public bool PublishesDocumentsOnly { get; }

    public string TopicOf(string database, string collection) => _topics.Map(database, collection);

    /// <summary>Returns the record of an event, or null if the event is not published.</summary>
    /// <exception cref="DataException">The event has invalid text, does not fit the output schema, or the pipeline removed its namespace.</exception>
    public SourceRecord? Format(BsonDocument change, IReadOnlyDictionary<string, object?> partition, IReadOnlyDictionary<string, object?> offset)
    {
        if (change.Field("operationType") is BsonString { Value: "invalidate" })
            return null;
        var value = ValueOf(change);
        var isTombstone = value is null && _publishesTombstones && change.Contains("documentKey") && !change.Contains("fullDocument");
        if (value is null && !isTombstone)
            return null;

        if (change.Field("ns") is not BsonDocument source || TopicOf(source) is not { } topic)
        {
            // An invalidate event has no namespace, and a pipeline can remove its type.
            return change.ElementCount == 1 ? null : throw new DataException("The event has no ns.db to name its topic. The pipeline must keep the field ns");
        }

        if (change.Contains(ServerDocumentSerializer.InvalidTextField))
            throw new DataException("The event has text that is not valid UTF-8");
        var (keySchema, key) = _formatKey(KeyOf(change));
        var (valueSchema, content) = value is null ? default : _formatValue(value);
        return new SourceRecord
        {
            Topic = topic,
            SourcePartition = partition,
            SourceOffset = offset,
            KeySchema = keySchema,
            Key = key,
            ValueSchema = valueSchema,
            Value = content,
        };
    }

    /// <summary>
    /// Returns the records that tell replicas of a dropped or renamed collection, unless the event's own record does: a rename also replaces its target, and
    /// a stream of documents and tombstones has no record of the event.
    /// </summary>
    public IEnumerable<SourceRecord> FormatRemovals(
        BsonDocument change,
        IReadOnlyDictionary<string, object?> partition,
        IReadOnlyDictionary<string, object?> offset
    )
    {
        if (ChangeRemovals.Describe(change) is not { } removal)
            yield break;
        if (!PublishesDocumentsOnly)
        {
            if (
                change.Field("to") is BsonDocument target
                && Format(change, partition, offset) is { } record
                && TopicOf(target) is { } topic
                && topic != record.Topic
            )
                yield return record with
                {
                    Topic = topic,
                };
            yield break;
        }
        var collections = new[] { change.Field("ns"), change.Field("to") }.OfType<BsonDocument>().Where(name => _publishesTombstones && name.Contains("coll"));
        foreach (var topic in collections.Select(TopicOf).OfType<string>().Distinct())
        {
            yield return new SourceRecord
            {
                Topic = topic,
                SourcePartition = partition,
                SourceOffset = offset,
                Headers = Truncations.WithObstacle(ConnectHeaders.Empty, removal),
            };
        }
    }

    /// <summary>Returns a bad record with the key and value of an event as JSON, whatever the output format is. It has no offset.</summary>
    public SourceRecord FormatInvalid(BsonDocument change, string reason) =>
        new()
        {
            Topic = change.Field("ns") is BsonDocument source ? TopicOf(source) ?? "" : "",
            Defect = reason,
            KeySchema = Schema.String,
            Key = JsonFormatter.Format(KeyOf(change), JsonFormat.Relaxed),
            ValueSchema = Schema.String,
            Value = JsonFormatter.Format(ValueOf(change) ?? [], JsonFormat.Relaxed),
        };

    private static Func<BsonDocument, (Schema, object?)> CreateFormat(ConfigValues values, string part, Schema defaultSchema, JsonFormat json, bool infers)
    {
        var schemaKey = $"output.schema.{part}";
        var configured = values.GetString(schemaKey) is { Length: > 0 } text ? AvroSchemas.Parse(schemaKey, text) : defaultSchema;
        return values.GetChoice($"output.format.{part}") switch
        {
            "json" => document => (Schema.String, JsonFormatter.Format(document, json)),
            "bson" => document => (Schema.Bytes, document.ToBytes()),
            _ => ToStruct,
        };

        (Schema, object?) ToStruct(BsonDocument document)
        {
            var schema = infers ? SchemaInference.Infer(document) : configured;
            return (schema, StructConverter.Convert(schema, document, json));
        }
    }

    private string? TopicOf(BsonDocument source) =>
        source.Field("db") is BsonString database ? _topics.Map(database.Value, (source.Field("coll") as BsonString)?.Value ?? "") : null;

    private BsonDocument? ValueOf(BsonDocument change) => PublishesDocumentsOnly ? change.Field("fullDocument") as BsonDocument : change;

    private BsonDocument KeyOf(BsonDocument change) =>
        _isKeyFromEvent ? change
        : _isKeyFromDocument && change.Field("documentKey") is BsonDocument key ? key
        : new BsonDocument(BsonDocuments.Id, change.GetValue(BsonDocuments.Id, BsonNull.Value));
}
