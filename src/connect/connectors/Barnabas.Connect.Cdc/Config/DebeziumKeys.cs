using Barnabas.Configuration;

namespace Barnabas.Connect.Cdc.Config;

/// <summary>Translates the keys of older Debezium versions, and rejects the keys of unsupported features.</summary>
internal static class DebeziumKeys
{
    private const string DriverPrefix = "database.";

    private static readonly (string Old, string Current)[] Renamed =
    [
        ("database.server.name", "topic.prefix"),
        ("heartbeat.topics.prefix", "topic.heartbeat.prefix"),
        ("toasted.value.placeholder", "unavailable.value.placeholder"),
        ("database.history.store.only.captured.tables.ddl", "schema.history.internal.store.only.captured.tables.ddl"),
        ("database.history.store.only.monitored.tables.ddl", "schema.history.internal.store.only.captured.tables.ddl"),
        .. ((string[])["database", "schema", "table", "column"]).SelectMany(kind =>
            (IEnumerable<(string, string)>)[($"{kind}.whitelist", $"{kind}.include.list"), ($"{kind}.blacklist", $"{kind}.exclude.list")]
        ),
    ];

    private static readonly string[] Translated = ["sanitize.field.names", "flush.lsn.source", "truncate.handling.mode", "transaction.topic"];

    // Each key with the endings of the values that select the behavior of this connector.
    private static readonly (string Key, string[] Supported, string Reason)[] Restricted =
    [
        ("converters", [], "custom converters are Java classes; use a transform such as Cast or TimestampConverter"),
        ("post.processors", [], "post processors are Java classes"),
        (
            TopicNames.StrategyKey,
            [".SchemaTopicNamingStrategy", ".DefaultTopicNamingStrategy", ".SchemaUnicodeTopicNamingStrategy", ".DefaultUnicodeTopicNamingStrategy"],
            "use Debezium's default or Unicode strategy, or the RegexRouter transform"
        ),
        ("source.struct.version", ["v2"], "only v2 is supported"),
        ("sourceinfo.struct.maker", ["PostgresSourceInfoStructMaker", "MySqlSourceInfoStructMaker", "MariaDbSourceInfoStructMaker"], "it is a Java class"),
        ("transaction.metadata.factory", [".DefaultTransactionMetadataFactory"], "only the default format is supported"),
        ("signal.enabled.channels", ["source"], "signals are read only from signal.data.collection"),
        ("notification.sink.topic.name", [], "notifications are not supported; the task's status and metrics show the progress"),
        ("snapshot.query.mode", ["select_all"], "use snapshot.select.statement.overrides"),
        ("include.schema.comments", ["false"], "comments are not captured"),
        ("slot.stream.params", [], "the parameters of pgoutput cannot be changed"),
        ("gtid.source.includes", [], "GTIDs cannot be filtered"),
        ("gtid.source.excludes", [], "GTIDs cannot be filtered"),
    ];

    // These are not driver parameters, or cannot affect the connector because it reads TIMESTAMP values as instants.
    private static readonly string[] OtherDatabaseKeys =
    [
        "hostname",
        "port",
        "user",
        "password",
        "dbname",
        "server.",
        "history",
        "include.list",
        "exclude.list",
        "whitelist",
        "blacklist",
        "initial.statements",
        "ssl.",
        "query.timeout.ms",
        "jdbc.driver",
        "protocol",
        "serverTimezone",
        "connectionTimeZone",
    ];

    /// <summary>Whether the connector reads a key that its definition lacks.</summary>
    public static bool IsUsed(string key) =>
        Array.Exists(Renamed, names => names.Old == key)
        || Translated.Contains(key)
        || Array.Exists(Restricted, rule => rule.Key == key)
        || ColumnRules.IsRule(key)
        || key.StartsWith("snapshot.select.statement.overrides.", StringComparison.Ordinal)
        || DriverParameterOf(key) is not null;

    /// <summary>Returns the parameters for the database driver, without their prefix.</summary>
    public static Dictionary<string, string> DriverParameters(IReadOnlyDictionary<string, string> configs)
    {
        var parameters = new Dictionary<string, string>();
        foreach (var (key, value) in configs)
            if (DriverParameterOf(key) is { } name && !string.IsNullOrEmpty(value))
                parameters[name] = value.Trim();
        return parameters;
    }

    /// <summary>Returns the configuration with current key names. A current key takes precedence over its old name.</summary>
    /// <exception cref="ConfigException">A key selects an unsupported feature.</exception>
    public static Dictionary<string, string> Normalize(IReadOnlyDictionary<string, string> configs)
    {
        var result = configs.Where(pair => pair.Value is not null).ToDictionary();
        foreach (var (key, supported, reason) in Restricted)
        {
            if (Value(key) is { Length: > 0 } value && !Array.Exists(supported, ending => IsSingle(value, ending)))
                throw new ConfigException(key, value, $"Not supported: {reason}");
        }
        if (Is("read.only", "true") && Value("signal.data.collection") is { Length: > 0 })
            throw new ConfigException("read.only", "true", "Not supported: incremental snapshots write watermarks to signal.data.collection");

        // Debezium reads this topic only if it is an enabled channel, or in version 1.x, for read-only snapshots.
        if (Is("read.only", "true") && Value("signal.kafka.topic") is { Length: > 0 } topic)
            throw new ConfigException("signal.kafka.topic", topic, "Not supported: signals are read only from signal.data.collection");

        // Debezium 1.x always adjusted schema names.
        if (!result.ContainsKey("topic.prefix"))
            result.TryAdd("schema.name.adjustment.mode", "avro");
        foreach (var (old, current) in Renamed)
            if (result.TryGetValue(old, out var value))
                result.TryAdd(current, value);
        if (Is("sanitize.field.names", "true"))
            result.TryAdd("field.name.adjustment.mode", "avro");
        if (Is("flush.lsn.source", "false"))
            result.TryAdd("lsn.flush.mode", "manual");
        if (Value("truncate.handling.mode") is { Length: > 0 })
            result.TryAdd("skipped.operations", Is("truncate.handling.mode", "include") ? "none" : "t");
        return result;

        string? Value(string key) => result.GetValueOrDefault(key)?.Trim();

        bool Is(string key, string value) => string.Equals(Value(key), value, StringComparison.OrdinalIgnoreCase);

        static bool IsSingle(string value, string ending) =>
            value.Equals(ending, StringComparison.OrdinalIgnoreCase)
            || (value.StartsWith("io.debezium.", StringComparison.Ordinal) && value.EndsWith(ending, StringComparison.Ordinal));
    }

    private static string? DriverParameterOf(string key) =>
        key.StartsWith("driver.", StringComparison.Ordinal) ? key["driver.".Length..]
        : key.StartsWith(DriverPrefix, StringComparison.Ordinal)
        && key[DriverPrefix.Length..] is var name
        && !Array.Exists(OtherDatabaseKeys, other => name.StartsWith(other, StringComparison.Ordinal))
            ? name
        : null;
}
