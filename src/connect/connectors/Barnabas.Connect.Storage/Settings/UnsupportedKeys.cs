namespace Barnabas.Connect.Storage.Settings;

/// <summary>
/// The keys of Confluent's connectors that would change the output and are not implemented. Each is accepted only if it is empty or has the value that changes
/// nothing.
/// </summary>
internal static class UnsupportedKeys
{
    public const string ProviderKey = "s3.credentials.provider.class";
    public const string AssumeRoleProvider = "AwsAssumeRoleCredentialsProvider";

    private static readonly string[] DefaultChainProviders =
    [
        "",
        "DefaultAWSCredentialsProviderChain",
        "DefaultCredentialsProvider",
        "WebIdentityTokenCredentialsProvider",
        "WebIdentityTokenFileCredentialsProvider",
    ];

    private static readonly (string Key, string Neutral, string Advice)[] Keys =
    [
        ("hdfs.authentication.kerberos", "false", "Only simple authentication is available."),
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

    public static bool Contains(string key) => key is "storage.class" || Keys.Any(known => known.Key == key);

    public static IEnumerable<KeyValuePair<string, string>> Find(IReadOnlyDictionary<string, string> configs)
    {
        foreach (var (key, neutral, advice) in Keys)
        {
            if (configs.GetValueOrDefault(key)?.Trim() is { Length: > 0 } value && !value.Equals(neutral, StringComparison.OrdinalIgnoreCase))
                yield return new(key, $"{key} is not supported{(neutral.Length > 0 ? $" with a value other than {neutral}" : "")}. {advice}");
        }

        if (ClassName(configs, ProviderKey) is not AssumeRoleProvider and var provider && !DefaultChainProviders.Contains(provider))
            yield return new(ProviderKey, $"{ProviderKey} supports only the default chain, web identity tokens and {AssumeRoleProvider}.");
        if (ClassName(configs, "storage.class") is not ("" or "S3Storage" or "HdfsStorage"))
            yield return new("storage.class", "storage.class must be S3Storage or HdfsStorage. Java classes cannot be loaded.");
    }

    /// <summary>A class name without its package and enclosing class.</summary>
    public static string SimpleName(string className) => className[(className.LastIndexOfAny(['.', '$']) + 1)..].Trim();

    private static string ClassName(IReadOnlyDictionary<string, string> configs, string key) => SimpleName(configs.GetValueOrDefault(key) ?? "");
}
