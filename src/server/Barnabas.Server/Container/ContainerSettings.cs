using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>
/// Reads a node's properties from its container by running each image's translator. Rejects security settings that no translator applied. Error messages
/// include variable names and paths, but never secrets.
/// </summary>
internal static partial class ContainerSettings
{
    private const string SecretsDirectory = "/etc/kafka/secrets";
    private const string FileSuffix = ".file";

    /// <exception cref="HostException">A variable or a mounted file would be dropped, or a secret file cannot be read.</exception>
    public static ContainerSetup Read(ContainerHost host, JvmOptions jvm)
    {
        var setup = new ContainerSetup(host, jvm);
        var properties = setup.Properties;
        CheckOtherServices(setup);
        Reject(Unused(setup, name => name is "CUSTOM_INIT_SCRIPT" or "KAFKA_OPTS_FILE"), "These variables are not supported. Set KAFKA_ variables instead");
        MountedFiles.Apply(setup);
        var isBitnami = BitnamiVariables.AreUsed(host);
        if (isBitnami)
            BitnamiVariables.Apply(setup);
        WurstmeisterVariables.Apply(setup);
        JmxVariables.Apply(setup);
        var security = Unused(setup, BitnamiSecurityVariable().IsMatch);
        ContainerKeys.Apply(properties, setup.Variables.Where(pair => !security.Contains(pair.Key)));
        ResolveSecretFiles(properties, host);
        ContainerListeners.RepairKeys(properties);
        ConfluentSettings.Apply(setup);
        if (isBitnami)
        {
            foreach (var (key, value) in properties.ToList())
                properties[key] = MountedFiles.Relocate(host, value) ?? value;
            if (
                ListenerText.Names(properties).Contains("INTERNAL")
                && !ListenerText.Names(properties).Contains("PLAINTEXT")
                && !properties.ContainsKey("security.inter.broker.protocol")
            )
                properties.TryAdd("inter.broker.listener.name", "INTERNAL");
            BitnamiTls.Apply(setup);
            BitnamiSasl.Apply(setup);
        }
        ScramUser.Apply(setup);
        CheckUnusedSecurity(setup, isBitnami);
        return setup;
    }

    /// <summary>Whether a value enables a feature in the notation of shell scripts.</summary>
    public static bool IsYes(string? value) => value?.Trim().ToUpperInvariant() is "YES" or "TRUE" or "1";

    private static void CheckOtherServices(ContainerSetup setup)
    {
        var others = Unused(setup, name => ConnectVariable().IsMatch(name) || OtherServiceVariable().IsMatch(name));
        if (!ContainerRoles.HasBrokerVariables(setup.Host) || others.Exists(name => name is "SCHEMA_REGISTRY_HOST_NAME" or "KSQL_BOOTSTRAP_SERVERS"))
        {
            Reject(
                others,
                "These variables do not configure a broker. A Connect worker needs CONNECT_BOOTSTRAP_SERVERS and a volume without a broker's data. "
                    + $"For a schema registry or a REST Proxy, set {ContainerRoles.Variable} to schema-registry or rest-proxy. ksqlDB needs its own image"
            );
        }
        setup.WarnIgnored(setup.TakeAll(others.Contains).Select(pair => pair.Key), "this container runs only a broker");
        KafkaUiVariables.Ignore(setup);
    }

    private static void CheckUnusedSecurity(ContainerSetup setup, bool isBitnami)
    {
        var unused = Unused(setup, BitnamiSecurityVariable().IsMatch);
        var hasTls = ListenerText.NamesWithProtocol(setup.Properties, "SSL").Count > 0;

        // Bitnami's image also ignores credentials if the user chose listeners that do not need them.
        var isChoice = isBitnami && (setup.Properties.ContainsKey("listeners") || IsYes(setup.Take("ALLOW_PLAINTEXT_LISTENER")));
        if (
            !hasTls
            && MountedFiles.FindBitnami(setup.Host, "certs") is { } certificates
            && !setup.Properties.Values.Any(value => value.Contains(certificates, StringComparison.Ordinal))
        )
            unused.Add(certificates);
        Reject(
            unused.Where(name => !isChoice || (hasTls && name.EndsWith("_AUTH", StringComparison.Ordinal))),
            "No listener uses these security settings. Add a SASL or TLS listener to KAFKA_CFG_LISTENERS"
        );
        setup.WarnIgnored(unused, "no listener uses these settings");
    }

    private static List<string> Unused(ContainerSetup setup, Func<string, bool> matches) =>
        [
            .. setup
                .Variables.Where(pair => matches(pair.Key) && WouldBeMissed(pair.Key, pair.Value, setup.Host.Variables.Values))
                .Select(pair => pair.Key)
                .Order(StringComparer.Ordinal),
        ];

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
            from variable in host.Settings
            let name = variable.Key
            where name.StartsWith(prefix, StringComparison.Ordinal)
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

    /// <summary>Fails the start if any variables or paths would be dropped.</summary>
    public static void Reject(IEnumerable<string> dropped, string advice)
    {
        if (string.Join(',', dropped) is { Length: > 0 } list)
            throw new HostException($"{advice}. To start without these settings, remove {list}");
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
                properties[target] = isContent ? host.ReadSecret($"KAFKA_{key.ToUpperInvariant().Replace('.', '_')}", path) : path;
        }
    }

    private static bool IsKnown(string key) =>
        DynamicConfigRules.Find(key) is not null
        || ConfigDefinitions.BrokerExtras.Contains(key)
        || key is "rsm.config.storage.aws.access.key.id" or "rsm.config.storage.aws.secret.access.key" or "rsm.config.storage.aws.session.token";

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
