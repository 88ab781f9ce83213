using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>
/// Reads a node's properties from its container. Rejects environment variables and mounted files that other Kafka images support but that Barnabas would
/// silently ignore. Error messages include variable names and paths, but never values.
/// </summary>
internal static partial class ContainerSettings
{
    private const string SecretsDirectory = "/etc/kafka/secrets";
    private const string FileSuffix = ".file";

    // Other images read these paths automatically.
    private static readonly string[] ConfigurationPaths =
    [
        "/mnt/shared/config/server.properties",
        "/etc/kafka/server.properties",
        "/etc/kafka/kafka.properties",
        "/opt/kafka/config/server.properties",
        "/opt/kafka/config/kraft/server.properties",
        "/bitnami/kafka/config/server.properties",
        "/bitnami/kafka/config/kafka_jaas.conf",
        "/bitnami/kafka/config/certs",
        "/opt/bitnami/kafka/config/server.properties",
        "/opt/bitnami/kafka/config/kafka_jaas.conf",
        "/opt/bitnami/kafka/config/certs",
    ];

    /// <exception cref="HostException">A variable or a mounted file would be dropped, or a secret file cannot be read.</exception>
    public static Dictionary<string, string> Read(ContainerHost host, JvmOptions jvm)
    {
        var variables = host.Variables.Where(pair => !host.Ignores(pair.Key) && !IsServiceLink(pair.Key, pair.Value)).ToList();
        var values = variables.Select(pair => pair.Value).ToList();
        var names = variables.Where(pair => WouldBeMissed(pair.Key, pair.Value, values)).Select(pair => pair.Key).Order(StringComparer.Ordinal).ToList();
        Reject(
            names.Where(name => ConnectVariable().IsMatch(name)),
            "CONNECT_ variables configure a Kafka Connect worker, but this command starts a broker. Move them to a file for connect-distributed"
        );
        Reject(
            names.Where(name => OtherServiceVariable().IsMatch(name)),
            "These variables configure ZooKeeper, Schema Registry, REST Proxy or ksqlDB, but this command starts a broker. Use that service's own image"
        );
        Reject(
            names.Where(name => name.StartsWith("KAFKA_CFG_", StringComparison.Ordinal)),
            "Bitnami's KAFKA_CFG_ variables are not supported. Rename each KAFKA_CFG_NAME to KAFKA_NAME"
        );
        Reject(
            names.Where(name => BitnamiSecurityVariable().IsMatch(name)),
            "Bitnami's security variables are not supported. Use KAFKA_SSL_* and KAFKA_LISTENER_NAME_<LISTENER>_<MECHANISM>_SASL_JAAS_CONFIG"
        );

        var properties = new Dictionary<string, string>(StringComparer.Ordinal);
        ContainerKeys.Apply(properties, variables);
        ResolveSecretFiles(properties, host);
        var references = properties.Values.Concat(jvm.Properties.Select(property => property.Value)).ToList();
        bool IsReferenced(string path) => references.Exists(value => value.Contains(path, StringComparison.Ordinal));
        Reject(
            ConfigurationPaths.Where(path => host.Exists(path) && !host.Ignores(path) && !IsReferenced(path)),
            "Mounted configuration is not read automatically. Run kafka-server-start with a properties file, or name other files in the variables"
        );
        return properties;
    }

    /// <summary>
    /// Rejects security-related environment variables that would have no effect because the command reads its settings only from a properties file.
    /// </summary>
    /// <param name="host">The container, or null outside the image.</param>
    /// <param name="prefix">The prefix with which other images configure this kind of process.</param>
    /// <param name="properties">The file. A variable that it repeats, or reads through a config provider, is accepted.</param>
    /// <exception cref="HostException">A security variable would have no effect.</exception>
    public static void CheckFileCommand(ContainerHost? host, string prefix, IReadOnlyDictionary<string, string> properties)
    {
        if (host is null)
            return;
        var dropped =
            from variable in host.Variables
            let name = variable.Key
            where name.StartsWith(prefix, StringComparison.Ordinal) && !host.Ignores(name) && !IsServiceLink(name, variable.Value)
            where SecurityVariable().IsMatch(name) || BitnamiSecurityVariable().IsMatch(name)
            where properties.GetValueOrDefault(ContainerKeys.KeyOf(name[prefix.Length..]))?.Trim() != variable.Value.Trim()
            where WouldBeMissed(name, variable.Value, properties.Values)
            select name;
        Reject(
            dropped.Order(StringComparer.Ordinal),
            "This command reads only its properties file, so these security variables would have no effect. Move their settings to the file"
        );
    }

    // False for a variable that turns a feature off, or that a setting reads through a config provider.
    private static bool WouldBeMissed(string name, string value, IEnumerable<string> settings) =>
        value.ToUpperInvariant() switch
        {
            "" => false,
            "FALSE" or "NO" when name.EndsWith("_ENABLED", StringComparison.Ordinal) => false,
            "PLAINTEXT" when name.EndsWith("_SECURITY_PROTOCOL", StringComparison.Ordinal) => false,
            _ => !settings.Any(setting => setting.Contains($":{name}}}", StringComparison.Ordinal)),
        };

    private static void Reject(IEnumerable<string> dropped, string advice)
    {
        if (string.Join(',', dropped) is { Length: > 0 } list)
            throw new HostException($"{advice}. To start without these settings, set {ContainerHost.IgnoreVariable}={list}");
    }

    // The conventions of apache/kafka and cp-kafka, and Docker's NAME_FILE. A key that is set directly takes precedence.
    private static void ResolveSecretFiles(Dictionary<string, string> properties, ContainerHost host)
    {
        foreach (var (key, value) in properties.Where(pair => pair.Value.Length > 0).ToList())
        {
            var (target, path, isContent) = key switch
            {
                "ssl.keystore.filename" or "ssl.truststore.filename" => (key[..^"filename".Length] + "location", $"{SecretsDirectory}/{value}", false),
                "ssl.keystore.credentials" or "ssl.truststore.credentials" or "ssl.key.credentials" => (
                    key[..^"credentials".Length] + "password",
                    $"{SecretsDirectory}/{value}",
                    true
                ),
                _ when key.EndsWith(FileSuffix, StringComparison.Ordinal) && !IsKnown(key) && IsKnown(key[..^FileSuffix.Length]) => (
                    key[..^FileSuffix.Length],
                    value,
                    true
                ),
                _ => (null, "", false),
            };
            if (target is null)
                continue;
            properties.Remove(key);
            if (properties.GetValueOrDefault(target) is not { Length: > 0 })
                properties[target] = isContent ? ReadSecret(host, key, path) : path;
        }
    }

    private static bool IsKnown(string key) => DynamicConfigRules.Find(key) is not null || ConfigDefinitions.BrokerExtras.Contains(key);

    private static string ReadSecret(ContainerHost host, string key, string path)
    {
        try
        {
            return host.ReadFile(path).TrimEnd('\n', '\r');
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The path is omitted because the variable may hold the password itself by mistake.
            var reason = error is UnauthorizedAccessException ? "is not readable by this user" : "does not exist or cannot be read";
            throw new HostException($"The file that KAFKA_{key.ToUpperInvariant().Replace('.', '_')} names {reason}");
        }
    }

    // Kubernetes and Docker links define these for every service that the container can reach.
    private static bool IsServiceLink(string name, string value) =>
        ServiceLinkVariable().IsMatch(name) || (name.EndsWith("_PORT", StringComparison.Ordinal) && value.Contains("://", StringComparison.Ordinal));

    [GeneratedRegex(@"_SERVICE_HOST$|_SERVICE_PORT(_|$)|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$")]
    private static partial Regex ServiceLinkVariable();

    [GeneratedRegex(
        "_(SASL|SSL|SECURITY|JAAS|LISTENERS|AUTHORIZER|AUTHENTICATION|PRINCIPAL|SUPER_USERS|ALLOW_EVERYONE|REST_EXTENSION|REST_SERVLET"
            + "|REST_HOST|CONFIG_OVERRIDE|CONFIG_PROVIDERS|INTER_BROKER_LISTENER)(_|$)"
    )]
    private static partial Regex SecurityVariable();

    // Not every name with the prefix: CONNECT_TIMEOUT or SCHEMA_REGISTRY_URL in a shared env file is harmless.
    [GeneratedRegex(
        "^CONNECT_(BOOTSTRAP_SERVERS|GROUP_ID|LISTENERS|PLUGIN_PATH|REST_(PORT|HOST|ADVERTISED|EXTENSION)|(KEY|VALUE)_CONVERTER"
            + "|(CONFIG|OFFSET|STATUS)_STORAGE_|SECURITY_PROTOCOL|SASL_|SSL_|(PRODUCER|CONSUMER|ADMIN)_)|^CONFIG_STORAGE_TOPIC$"
    )]
    private static partial Regex ConnectVariable();

    [GeneratedRegex(
        "^ZOOKEEPER_(CLIENT_PORT|SERVER_ID|SERVERS$|TICK_TIME|SECURE_CLIENT_PORT|AUTH_PROVIDER|REQUIRE_CLIENT|SSL_|QUORUM_)"
            + "|^ZOO_(MY_ID|SERVER_ID|SERVERS$|PORT_NUMBER|ENABLE_|SERVER_USERS|TLS_)|^ALLOW_ANONYMOUS_LOGIN$"
            + "|^SCHEMA_REGISTRY_(HOST_NAME|LISTENERS|KAFKASTORE_|KAFKA_BROKERS|AUTHENTICATION_|SSL_)"
            + "|^KAFKA_REST_(BOOTSTRAP_SERVERS|LISTENERS|HOST_NAME)|^KSQL_(BOOTSTRAP_SERVERS|LISTENERS)"
    )]
    private static partial Regex OtherServiceVariable();

    [GeneratedRegex("^KAFKA_(TLS_|CLIENT_(LISTENER_NAME|SASL_MECHANISM)$|(CLIENT|BROKER|INTER_BROKER|CONTROLLER|CERTIFICATE)_(USER|PASSWORD)S?(_FILE)?$)")]
    private static partial Regex BitnamiSecurityVariable();
}
