using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>The source's configuration. Immutable.</summary>
internal sealed class SourceConfig
{
    // The worker can pause the task only between polls.
    private const int MaxAwaitMilliseconds = 1000;

    /// <exception cref="ConfigException">A value is invalid or not supported.</exception>
    public SourceConfig(IReadOnlyDictionary<string, string> configs)
    {
        Values = SourceKeys.All.Parse(configs);
        Connection = new ConnectionConfig(Values, SourceKeys.DefaultUri);
        if (Connection.Url.ReadConcernLevel is not (null or ReadConcernLevel.Majority))
            throw new ConfigException(ConnectionKeys.Uri, ConfigValue.Hidden, "A change stream supports only readConcernLevel=majority. Remove the option");
        (Database, Collection) = (Values.GetString("database"), Values.GetString("collection"));
        if (Database.Length > 0 && !MongoNamespace.IsValidDatabase(Database))
            throw new ConfigException("database", Database, "Not a valid database name");
        if (Collection.Length > 0 && (Database.Length == 0 || !MongoNamespace.IsValidCollection(Collection)))
            throw new ConfigException("collection", Collection, "Must be a valid collection name, and requires database");
        PartitionName = Values.GetString("offset.partition.name") is { Length: > 0 } name
            ? name
            : $"{Connection.Address}/{Database}{(Collection.Length > 0 ? "." : "")}{Collection}";

        Pipeline = ReadPipeline("pipeline");
        Collation = ReadCollation(Values.GetString("collation"));
        StartupMode =
            Values.GetChoice("startup.mode") is { Length: > 0 } mode ? mode
            : Values.GetBoolean("copy.existing") ? "copy_existing"
            : "latest";
        if (StartupMode == "timestamp" && Values.GetString(SourceKeys.StartTime) is { Length: > 0 } start)
            StartTime = ParseStartTime(start);
        CopyPipeline = ReadPipeline(CopyKey("pipeline"));
        CopyNamespaces = JavaRegex.OfSetting(CopyKey("namespace.regex"), Values.GetString(CopyKey("namespace.regex"))).Anywhere;
        CopyMayUseDisk = Values.GetBoolean(CopyKey("allow.disk.use"));

        var maxPoll = Values.GetInt("poll.max.batch.size");
        BatchSize = Values.GetInt("batch.size") is > 0 and var size ? Math.Min(size, maxPoll) : maxPoll;
        AwaitTime = TimeSpan.FromMilliseconds(Math.Min(Values.GetInt("poll.await.time.ms"), MaxAwaitMilliseconds));
        Formatter = new EventFormatter(Values);
    }

    public ConfigValues Values { get; }

    public ConnectionConfig Connection { get; }

    public EventFormatter Formatter { get; }

    public string Database { get; }

    public string Collection { get; }

    public string PartitionName { get; }

    public BsonDocument[] Pipeline { get; }

    public Collation? Collation { get; }

    public string StartupMode { get; }

    public BsonTimestamp? StartTime { get; }

    public BsonDocument[] CopyPipeline { get; }

    public Regex CopyNamespaces { get; }

    public bool CopyMayUseDisk { get; }

    public int BatchSize { get; }

    public TimeSpan AwaitTime { get; }

    /// <summary>
    /// Opens a change stream on the configured deployment, database or collection. If <c>isDeploymentWide</c> is true, watches the whole deployment regardless
    /// of the configuration.
    /// </summary>
    public Task<IChangeStreamCursor<BsonDocument>> WatchAsync(
        MongoConnection connection,
        List<BsonDocument> stages,
        ChangeStreamOptions options,
        bool isDeploymentWide,
        CancellationToken cancellationToken
    )
    {
        var pipeline = PipelineDefinition<ChangeStreamDocument<BsonDocument>, BsonDocument>.Create(stages, ServerDocumentSerializer.Instance);
        return isDeploymentWide || Database.Length == 0 ? connection.Client.WatchAsync(pipeline, options, cancellationToken)
            : Collection.Length == 0 ? connection.Client.GetDatabase(Database).WatchAsync(pipeline, options, cancellationToken)
            : connection.GetCollection(new MongoNamespace(Database, Collection)).WatchAsync(pipeline, options, cancellationToken);
    }

    /// <summary>Whether a collection is in the scope of the change stream.</summary>
    public bool Watches(string database, string collection) =>
        (Database.Length == 0 ? !MongoNamespace.IsSystemDatabase(database) : Database == database) && (Collection.Length == 0 || Collection == collection);

    /// <summary>Whether every change of a collection is known to be published. A pipeline can filter events or change their namespace.</summary>
    public bool Captures(string database, string collection)
    {
        return Watches(database, collection) && Array.TrueForAll(Pipeline, KeepsEvents);

        static bool KeepsEvents(BsonDocument stage) =>
            stage.GetElement(0) switch
            {
                { Name: "$project" or "$addFields" or "$set", Value: BsonDocument fields } => !fields.Any(ChangesNamespace),
                var other => other.Name is "$unset" or "$changeStreamSplitLargeEvent",
            };

        static bool ChangesNamespace(BsonElement field) => field.Name.Split('.')[0] == "ns" && !field.Value.IsNumeric && !field.Value.IsBoolean;
    }

    /// <summary>Describes settings that are valid but probably do not have the intended effect.</summary>
    public IEnumerable<string> Warnings()
    {
        if (
            Values.GetChoice("output.format.value") == "json"
            && Values.Originals.GetValueOrDefault("value.converter", "").EndsWith("JsonConverter", StringComparison.Ordinal)
        )
        {
            yield return "output.format.value=json produces text, which JsonConverter quotes again. Use StringConverter, or output.format.value=schema.";
        }

        if (Values.ToleratesLostChanges())
            yield return "With mongo.errors.tolerance=all, changes are lost if the stored offset leaves the oplog. errors.tolerance=all skips only invalid events.";

        var hasTokenKeys =
            Values.GetChoice("output.format.key") == "schema"
                ? Values.GetString("output.schema.key").Length == 0
                : !Values.GetBoolean("change.stream.document.key.as.key");
        if (hasTokenKeys && Values.GetBoolean("publish.full.document.only.tombstone.on.delete"))
            yield return "The keys are resume tokens, so tombstones will not delete earlier records. Use the document's key as the key.";
        if (StartupMode != "timestamp" && Values.GetString(SourceKeys.StartTime).Length > 0)
            yield return $"{SourceKeys.StartTime} has no effect without startup.mode=timestamp.";
        if (Values.GetChoice("output.format.value") != "schema" && (Values.GetBoolean("output.schema.infer.value") || Values.IsGiven("output.schema.value")))
            yield return "output.schema.value and output.schema.infer.value have no effect without output.format.value=schema.";
    }

    private static BsonTimestamp ParseStartTime(string text)
    {
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            return new BsonTimestamp(seconds, 0);
        if (
            DateTimeOffset.TryParseExact(text, "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            && time.ToUnixTimeSeconds() is >= 0 and <= int.MaxValue
        )
        {
            return new BsonTimestamp((int)time.ToUnixTimeSeconds(), 0);
        }

        return (text.StartsWith('{') ? BsonParser.ParseSetting(SourceKeys.StartTime, text) as BsonTimestamp : null)
            ?? throw new ConfigException(
                SourceKeys.StartTime,
                text,
                "Expected Unix epoch seconds, a time such as 2024-04-22T05:25:00Z, or {\"$timestamp\": {\"t\": 30, \"i\": 0}}"
            );
    }

    private static Collation? ReadCollation(string text)
    {
        try
        {
            return BsonParser.ParseDocumentSetting("collation", text) is { ElementCount: > 0 } options ? Collation.FromBsonDocument(options) : null;
        }
        catch (Exception error) when (error is ArgumentException or InvalidCastException)
        {
            throw new ConfigException("collation", text, error.Message);
        }
    }

    private string CopyKey(string name) => (Values.IsGiven(SourceKeys.CopyPrefix + name) ? SourceKeys.CopyPrefix : SourceKeys.OldCopyPrefix) + name;

    private BsonDocument[] ReadPipeline(string key)
    {
        var stages = BsonParser.ParseArraySetting(key, Values.GetString(key));
        return Array.TrueForAll(stages, stage => stage.ElementCount == 1 && stage.GetElement(0).Name is ['$', ..] and not ("$out" or "$merge"))
            ? stages
            : throw new ConfigException(key, Values.GetString(key), "Each stage must be one operator, such as $match, and must not write");
    }
}
