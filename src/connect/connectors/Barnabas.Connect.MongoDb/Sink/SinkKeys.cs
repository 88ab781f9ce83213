using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The sink's keys.</summary>
internal static class SinkKeys
{
    public const string DefaultUri = "mongodb://localhost:27017";
    private const string Package = MongoDbPlugins.Package + "sink.";

    private static readonly string[] ProjectionTypes = ["none", "allowlist", "blocklist", "whitelist", "blacklist", ""];

    /// <summary>The keys that <c>topic.override.TOPIC.KEY</c> can set.</summary>
    public static ConfigDef PerTopic { get; } =
        new ConfigDef()
            .Text("database", "", "The database to write. Required.")
            .Text("collection", "", "The collection to write. Defaults to the topic's name.")
            .Text("namespace.mapper", Package + "namespace.mapping.DefaultNamespaceMapper", "The class that selects a record's database and collection.")
            .Text("namespace.mapper.key.database.field", "", "The key field that names the database.")
            .Text("namespace.mapper.key.collection.field", "", "The key field that names the collection.")
            .Text("namespace.mapper.value.database.field", "", "The value field that names the database.")
            .Text("namespace.mapper.value.collection.field", "", "The value field that names the collection.")
            .Flag("namespace.mapper.error.if.invalid", false, "Whether a record without the mapped field is an error.")
            .Number("max.batch.size", "0", "0", "The maximum number of records per bulk write; 0 for no limit.")
            .Flag("bulk.write.ordered", true, "Whether the server applies the writes of a batch in order.")
            .Number("rate.limiting.every.n", "0", "0", "The number of bulk writes between delays; 0 for no delays.")
            .Number("rate.limiting.timeout", "0", "0", "The length of each delay, in milliseconds.")
            .Flag("delete.on.null.values", false, "Whether a tombstone deletes the document of its key.")
            .Flag("numeric.times.as.dates", false, "Whether Avro's and Debezium's numeric dates and timestamps are stored as dates, which hold milliseconds.")
            .Text("writemodel.strategy", Package + "writemodel.strategy.DefaultWriteModelStrategy", "The class that builds the write for a record.")
            .Text("delete.writemodel.strategy", Package + "writemodel.strategy.DeleteOneDefaultStrategy", "The class that builds the write for a tombstone.")
            .Text("document.id.strategy", "", "The class that generates _id. Defaults to an ObjectId that is the same for every delivery of a record.")
            .Flag("document.id.strategy.overwrite.existing", false, "Whether the generated _id replaces an _id in the value.")
            .Choice("document.id.strategy.uuid.format", ["string", "binary"], "The BSON type of the IDs of UuidStrategy.")
            .Choice("document.id.strategy.partial.key.projection.type", ["", .. ProjectionTypes[..^1]], "How PartialKeyStrategy applies its list.")
            .Text("document.id.strategy.partial.key.projection.list", "", "The fields for PartialKeyStrategy.")
            .Choice("document.id.strategy.partial.value.projection.type", ["", .. ProjectionTypes[..^1]], "How PartialValueStrategy applies its list.")
            .Text("document.id.strategy.partial.value.projection.list", "", "The fields for PartialValueStrategy.")
            .Define(
                new("post.processor.chain", ConfigType.List)
                {
                    Default = Package + "processor.DocumentIdAdder",
                    Documentation = "The classes that modify each document, in order.",
                }
            )
            .Choice("key.projection.type", ProjectionTypes, "The projection type of PartialKeyStrategy, if its own key is unset.")
            .Text("key.projection.list", "", "The fields for the key projectors.")
            .Choice("value.projection.type", ProjectionTypes, "The projection type of PartialValueStrategy, if its own key is unset.")
            .Text("value.projection.list", "", "The fields for the value projectors.")
            .Text("field.renamer.mapping", "[]", "A JSON array of {oldName, newName} for RenameByMapping.")
            .Text("field.renamer.regexp", "[]", "A JSON array of {regexp, pattern, replace} for RenameByRegExp.")
            .Text("field.value.transformer", "", "Not supported: must be empty.")
            .Text("change.data.capture.handler", "", "The class that applies change events instead of storing them.")
            .Flag("change.data.capture.handler.remove.null.values", false, "Whether the handler omits null fields.")
            .Text(Data.UnchangedValue.Key, Data.UnchangedValue.Default, "The value with which change events mark a field that keeps its stored value.")
            .Text("timeseries.timefield", "", "The time field. If it is set, the collection is created as a time series.")
            .Text("timeseries.metafield", "", "The field that identifies a series.")
            .Choice("timeseries.granularity", ["", "seconds", "minutes", "hours"], "The expected interval between the measurements of a series.")
            .Define(
                new("timeseries.expire.after.seconds", ConfigType.Long)
                {
                    Default = "0",
                    Validator = ConfigValidators.AtLeast("0"),
                    Documentation = "The retention of measurements; 0 for no limit.",
                }
            )
            .Flag("timeseries.timefield.auto.convert", false, "Whether a time field of text or a Unix epoch time is converted to a date.")
            .Embed(EpochUnit.Define(new ConfigDef()))
            .Text("timeseries.timefield.auto.convert.date.format", "", "A Java date pattern for the time field. Defaults to ISO 8601.")
            .Text("timeseries.timefield.auto.convert.locale.language.tag", "", "The language of the date pattern. Only English is supported.")
            .Choice("mongo.errors.tolerance", ["none", "all", "data"], "Overrides errors.tolerance for records that cannot be written.")
            .Flag("mongo.errors.log.enable", false, "Whether each skipped record is logged.");

    public static ConfigDef All { get; } = ConnectionKeys.Define(DefaultUri).Flag("csfle.enabled", false, "Not supported: must be false.").Embed(PerTopic);
}
