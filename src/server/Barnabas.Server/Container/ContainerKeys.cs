using System.Text.RegularExpressions;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Server.Container;

/// <summary>Maps environment variables to configuration keys like Kafka's container images: <c>KAFKA_LOG_DIRS</c> becomes <c>log.dirs</c>.</summary>
internal static partial class ContainerKeys
{
    private const string Prefix = "KAFKA_";

    // Launcher script variables, which are not configuration keys.
    private static readonly string[] LauncherVariables =
    [
        "KAFKA_VERSION",
        "KAFKA_HEAP_OPTS",
        "KAFKA_LOG4J_OPTS",
        "KAFKA_OPTS",
        "KAFKA_JMX_OPTS",
        "KAFKA_JVM_PERFORMANCE_OPTS",
        "KAFKA_GC_LOG_OPTS",
        "KAFKA_LOG4J_ROOT_LOGLEVEL",
        "KAFKA_LOG4J_LOGGERS",
        "KAFKA_TOOLS_LOG4J_LOGLEVEL",
        "KAFKA_JMX_HOSTNAME",
        "KAFKA_JMX_PORT",
        "KAFKA_HOME",
        "KAFKA_CONF_FILE",
    ];

    /// <summary>Applies the variables to a node's properties. <c>CLUSTER_ID</c> is used to format empty directories.</summary>
    public static void Apply(Dictionary<string, string> properties, IEnumerable<KeyValuePair<string, string>> variables)
    {
        foreach (var (name, value) in variables)
        {
            if (name == "CLUSTER_ID" && value.Length > 0)
                properties["barnabas.cluster.id"] = value;
            else if (
                name.StartsWith(Prefix, StringComparison.Ordinal)
                && !LauncherVariables.Contains(name)
                && (value.Length > 0 || !UnsetIfEmpty().IsMatch(name))
            )
                properties[KeyOf(name[Prefix.Length..])] = Unescape(name, value);
        }
    }

    /// <summary>Converts a variable name without its prefix to a key: <c>___</c> becomes a dash, <c>__</c> an underscore and <c>_</c> a dot.</summary>
    public static string KeyOf(string name) =>
        name.ToLowerInvariant()
            .Replace("___", "-", StringComparison.Ordinal)
            .Replace("__", "\0", StringComparison.Ordinal)
            .Replace('_', '.')
            .Replace('\0', '_');

    /// <summary>Whether a key can follow a listener's prefix.</summary>
    public static bool IsListenerKey(string key) => BrokerConfig.TryFindListenerKey(key, out _, out _);

    /// <summary>
    /// Removes line continuations, and expands the line breaks of PEM text, because other images paste values into a properties file. Other backslashes stay.
    /// </summary>
    public static string Unescape(string name, string value)
    {
        var joined = LineContinuation().Replace(value, "");
        if (joined.Contains("-----BEGIN", StringComparison.Ordinal))
            return joined.Replace(@"\n", "\n", StringComparison.Ordinal);
        return name.EndsWith("_JAAS_CONFIG", StringComparison.Ordinal) ? FoldedContinuation().Replace(joined, "$1") : joined;
    }

    [GeneratedRegex(@"\\\r?\n[ \t]*")]
    private static partial Regex LineContinuation();

    // YAML folds the line break after a backslash into a space. Quoted text is kept.
    [GeneratedRegex("""("(?:[^"\\]|\\.)*")|\\(?= )""")]
    private static partial Regex FoldedContinuation();

    // Compose substitutes an empty string for a variable that is not defined.
    [GeneratedRegex("^KAFKA_((ADVERTISED_)?(HOST_NAME|PORT)|ADVERTISED_LISTENERS|BROKER_(ID|RACK)|PROCESS_ROLES|ZOOKEEPER_CONNECT|LOG_DIRS?)$")]
    private static partial Regex UnsetIfEmpty();
}
