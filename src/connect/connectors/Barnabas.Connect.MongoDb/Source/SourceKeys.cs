using Barnabas.Connect.Config;
using Barnabas.Connect.MongoDb.Connections;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>The source's keys.</summary>
internal static class SourceKeys
{
    public const string DefaultUri = "mongodb://localhost:27017,localhost:27018,localhost:27019";
    public const string CopyPrefix = "startup.mode.copy.existing.";
    public const string OldCopyPrefix = "copy.existing.";
    public const string StartTime = "startup.mode.timestamp.start.at.operation.time";
    private const string Package = MongoDbPlugins.Package + "source.";

    public static ConfigDef All { get; } =
        ConnectionKeys
            .Define(DefaultUri)
            .Text("database", "", "The database to watch; empty for all.")
            .Text("collection", "", "The collection to watch; empty for all.")
            .Text("pipeline", "[]", "A JSON array of aggregation stages that filter or modify the events.")
            .Text("collation", "", "The collation of the pipeline, as a JSON object.")
            .Choice("startup.mode", ["", "latest", "timestamp", "copy_existing"], "Where to start if no offset is stored. Defaults to latest.")
            .Text(StartTime, "", "The start for startup.mode=timestamp: Unix epoch seconds, ISO 8601, or a BSON timestamp in Extended JSON.")
            .Text(CopyPrefix + "pipeline", "", "A JSON array of aggregation stages for the existing documents.")
            .Text(CopyPrefix + "namespace.regex", "", "Copies only the collections whose database.collection contains a match.")
            .Flag(CopyPrefix + "allow.disk.use", true, "Whether the server may use temporary files for the copy.")
            .Flag("copy.existing", false, "The former name of startup.mode=copy_existing.")
            .Text(OldCopyPrefix + "pipeline", "", $"The former name of {CopyPrefix}pipeline.")
            .Text(OldCopyPrefix + "namespace.regex", "", $"The former name of {CopyPrefix}namespace.regex.")
            .Flag(OldCopyPrefix + "allow.disk.use", true, $"The former name of {CopyPrefix}allow.disk.use.")
            .Flag("publish.full.document.only", false, "Whether the value is the changed document instead of the event.")
            .Flag("publish.full.document.only.tombstone.on.delete", false, "Whether a delete becomes a tombstone if only documents are published.")
            .Choice("change.stream.full.document", ["updateLookup", "", "default", "whenAvailable", "required"], "Whether update events contain the document.")
            .Choice(
                "change.stream.full.document.before.change",
                ["", "default", "off", "whenAvailable", "required"],
                "Whether events contain the old document."
            )
            .Flag("change.stream.show.expanded.events", false, "Whether DDL events such as createIndexes are published.")
            .Flag("change.stream.document.key.as.key", true, "Whether the key is the document's key instead of the resume token.")
            .Choice("output.format.key", ["json", "bson", "schema"], "The format of keys.")
            .Choice("output.format.value", ["json", "bson", "schema"], "The format of values.")
            .Text("output.json.formatter", Package + "json.formatter.DefaultJson", "The JSON dialect: DefaultJson, ExtendedJson or SimplifiedJson.")
            .Text("output.schema.key", "", "The Avro schema of keys in the format schema. Defaults to the resume token as _id.")
            .Text("output.schema.value", "", "The Avro schema of values in the format schema. Defaults to the fields of a change event.")
            .Flag("output.schema.infer.value", false, "Whether the schema of each value is inferred from its content.")
            .Text("topic.mapper", Package + "topic.mapping.DefaultTopicMapper", "The class that names topics. Only the default is supported.")
            .Text("topic.prefix", "", "The first part of each topic's name.")
            .Text("topic.suffix", "", "The last part of each topic's name.")
            .Text("topic.separator", ".", "The text between the parts of a topic's name.")
            .Text("topic.namespace.map", "", "A JSON object that maps namespaces, /patterns or * to topic names.")
            .Number("poll.max.batch.size", "1000", "1", "The maximum number of events per poll.")
            .Number("poll.await.time.ms", "5000", "1", "The maximum wait for events in one request. Values above 1000 have the effect of 1000.")
            .Number("batch.size", "0", "0", "The maximum number of events per response of the server; 0 for poll.max.batch.size.")
            .Number("heartbeat.interval.ms", "0", "0", "The interval between heartbeat records while the stream is idle; 0 for none.")
            .Text("heartbeat.topic.name", "__mongodb_heartbeats", "The topic of heartbeat records.")
            .Text("offset.partition.name", "", "The name under which the offset is stored. Defaults to the hosts and the namespace.")
            .Choice(
                "mongo.errors.tolerance",
                ["none", "all"],
                "Overrides errors.tolerance for invalid events. all also accepts the loss of changes that have left the oplog."
            )
            .Flag("mongo.errors.log.enable", false, "Whether each skipped event is logged.")
            .Text("mongo.errors.deadletterqueue.topic.name", "", "The topic for events that do not fit the output schema.");
}
