namespace Barnabas.Connect.Storage.Settings;

/// <summary>
/// The keys of Confluent's connectors that would change the output and are not implemented. Each is accepted only if it is empty or has the value that changes
/// nothing.
/// </summary>
internal static class UnsupportedKeys
{
    private const string ProviderKey = "s3.credentials.provider.class";

    private static readonly (string Key, string Neutral, string Advice)[] Keys =
    [
        ("hive.integration", "false", "Create an external table on the topic's directory instead."),
        ("hdfs.authentication.kerberos", "false", "Only simple authentication is available."),
        ("hadoop.conf.dir", "", "Hadoop's configuration files are not read. Put the active NameNode in hdfs.url and its HTTP port in hdfs.http.port."),
        ("topic.capture.groups.regex", "", "Use the RegexRouter transform to change a topic's directory."),
        ("directory.delim", "/", "Directories are separated by slashes."),
        ("store.kafka.keys", "false", "Only values are stored."),
        ("store.kafka.headers", "false", "Only values are stored."),
        ("s3.object.tagging", "false", "Objects are not tagged."),
        ("s3.sse.customer.key", "", "Use s3.ssea.name for server-side encryption."),
        ("s3.proxy.url", "", "Set HTTPS_PROXY in the worker's environment."),
        ("s3.wan.mode", "false", "Set store.url to the accelerated endpoint."),
        ("s3.schema.partition.affix.type", "NONE", "Schema names are not added to paths."),
        ("allow.optional.map.keys", "false", "Map keys are required."),
        ("rotate.file.on.partition.change", "true", "With rotate.interval.ms, a later time partition always commits the open files."),
        ("partitioner.max.open.files", "-1", "Use buffer.memory.bytes to limit memory."),
        ("file.event.enable", "false", "No file events are sent."),
    ];

    // The keys that the worker reads, and the groups of them.
    private static readonly string[] WorkerKeys =
    [
        "name",
        "connector",
        "task",
        "tasks",
        "topics",
        "key.converter",
        "value.converter",
        "header.converter",
        "transforms",
        "predicates",
        "errors",
        "config",
        "consumer.override",
        "producer.override",
        "admin.override",
    ];

    /// <summary>
    /// Returns the keys that are set but that neither the connector nor the worker reads, such as misspelled keys and the tuning keys of Confluent's
    /// connectors.
    /// </summary>
    public static IEnumerable<string> FindIgnored(SinkFlavor flavor, IReadOnlyDictionary<string, string> configs) =>
        configs
            .Where(pair => !string.IsNullOrEmpty(pair.Value))
            .Select(pair => pair.Key)
            .Except([.. Keys.Select(known => known.Key), ProviderKey, "storage.class"])
            .Where(key => StorageKeys.Of(flavor).Find(key) is null && !WorkerKeys.Any(group => $"{key}.".StartsWith($"{group}.", StringComparison.Ordinal)))
            .Order(StringComparer.Ordinal);

    public static IEnumerable<KeyValuePair<string, string>> Find(IReadOnlyDictionary<string, string> configs)
    {
        foreach (var (key, neutral, advice) in Keys)
        {
            if (configs.GetValueOrDefault(key)?.Trim() is { Length: > 0 } value && !value.Equals(neutral, StringComparison.OrdinalIgnoreCase))
                yield return new(key, $"{key} is not supported{(neutral.Length > 0 ? $" with a value other than {neutral}" : "")}. {advice}");
        }

        if (ClassName(configs, ProviderKey) is not ("" or "DefaultAWSCredentialsProviderChain" or "DefaultCredentialsProvider"))
            yield return new(ProviderKey, $"{ProviderKey} supports only the default chain. Set aws.access.key.id, or configure the worker's AWS environment.");
        if (ClassName(configs, "storage.class") is not ("" or "S3Storage" or "HdfsStorage"))
            yield return new("storage.class", "storage.class must be S3Storage or HdfsStorage. Java classes cannot be loaded.");
    }

    /// <summary>A class name without its package and enclosing class.</summary>
    public static string SimpleName(string className) => className[(className.LastIndexOfAny(['.', '$']) + 1)..].Trim();

    private static string ClassName(IReadOnlyDictionary<string, string> configs, string key) => SimpleName(configs.GetValueOrDefault(key) ?? "");
}
