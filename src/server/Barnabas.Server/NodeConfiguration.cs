using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Server.Jvm;

namespace Barnabas.Server;

/// <summary>
/// Builds the configuration that a node starts with. Every command that starts a node uses it, so that the JAAS file always applies and no default
/// or translation opens a listener that bypasses the configured security.
/// </summary>
internal static class NodeConfiguration
{
    private const string ProtocolMap = "listener.security.protocol.map";

    /// <param name="configured">The properties that the user set.</param>
    /// <param name="defaults">The properties that the command supplies if the user did not set them.</param>
    /// <param name="jvm">The JVM options, which name the JAAS file.</param>
    /// <param name="replacesOpenZooKeeper">Whether the node's controller replaces a ZooKeeper service that is known to accept unauthenticated clients.</param>
    /// <exception cref="ConfigException">The configuration is invalid, or a security setting would have no effect.</exception>
    public static BrokerConfig Create(
        IReadOnlyDictionary<string, string> configured,
        IReadOnlyDictionary<string, string> defaults,
        JvmOptions jvm,
        bool replacesOpenZooKeeper = false
    )
    {
        var properties = new Dictionary<string, string>(defaults, StringComparer.Ordinal);
        foreach (var (key, value) in configured)
            properties[key] = value;
        if (defaults.ContainsKey("process.roles"))
            QuorumDefaults.Adapt(properties, configured);
        PasswordPlaceholders.Check(properties, properties);
        var config = BrokerConfig.Create(properties);
        var count = properties.Count;
        var logins = LoginFile.Read(jvm);
        IneffectiveSecurityKeys.Check(config);
        if (defaults.ContainsKey("listeners") && !configured.ContainsKey("listeners"))
            CheckDefaultListeners(config, logins);
        if (HasDerivedController(config, configured, defaults) && SecuritySettingOf(config, logins) is { } setting)
            ProtectController(properties, config, setting, replacesOpenZooKeeper);
        if (logins is not null)
            LoginFile.ApplyToNode(properties, config, logins);
        return properties.Count == count ? config : BrokerConfig.Create(properties);
    }

    /// <summary>Whether the node's security settings forbid a PLAINTEXT controller listener that Barnabas configured automatically.</summary>
    public static bool RejectsUnsecuredController(BrokerConfig config, JvmOptions jvm) => SecuritySettingOf(config, LoginFile.Read(jvm)) is not null;

    private static void CheckDefaultListeners(BrokerConfig config, IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>>? logins)
    {
        if (!config.BrokerListeners.All(IsPlaintext))
            return;
        var exempt = config.GetList(PasswordPlaceholders.UncheckedKeys);
        var setting = config
            .StaticProperties.Where(pair => RequiresSecureListener(pair.Key, pair.Value.Trim()))
            .Select(pair => pair.Key)
            .Except(exempt)
            .Order(StringComparer.Ordinal)
            .FirstOrDefault()
            ?? (
                logins?.Keys.FirstOrDefault(name => name.EndsWith("KafkaServer", StringComparison.Ordinal) && !exempt.Contains(name)) is { } section
                    ? $"The JAAS section {section}"
                    : null
            );
        if (setting is not null)
        {
            throw new ConfigException(
                $"{setting} asks for TLS or SASL, but listeners is not set and the default listener is PLAINTEXT. "
                    + "Set listeners explicitly: to a secured listener, or to a PLAINTEXT one to run without authentication"
            );
        }
    }

    private static bool RequiresSecureListener(string key, string value) =>
        value.Length > 0
        && !value.Equals("none", StringComparison.OrdinalIgnoreCase)
        && ((string[])["ssl.client.auth", "ssl.keystore.location", "ssl.keystore.key", "sasl.enabled.mechanisms", "sasl.jaas.config"]).Any(suffix =>
            key.EndsWith(suffix, StringComparison.Ordinal)
        );

    // True if the translation of a ZooKeeper-era file or a default, and not the user, chose the controller listener or its protocol.
    private static bool HasDerivedController(BrokerConfig config, IReadOnlyDictionary<string, string> configured, IReadOnlyDictionary<string, string> defaults)
    {
        if (config.ControllerListenerNames is not [var name, ..])
            return false;
        var isListed = !config.IsController || configured.GetValueOrDefault("listeners", "").Contains(name + "://", StringComparison.OrdinalIgnoreCase);
        if (config.IsZooKeeperEra)
            return !isListed || !configured.ContainsKey("controller.listener.names");

        // An authorizer alone covers the controller listener as it covers the PLAINTEXT client listeners.
        return defaults.Count > 0 && !config.BrokerListeners.All(IsPlaintext) && (!isListed || !configured.ContainsKey(ProtocolMap));
    }

    // Names a setting that shows that the node is meant to be secured, or returns null.
    private static string? SecuritySettingOf(BrokerConfig config, IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>>? logins)
    {
        if (config.BrokerListeners.FirstOrDefault(endpoint => !IsPlaintext(endpoint)) is { } listener)
            return $"{(listener.SecurityProtocol == SecurityProtocol.Ssl ? "SSL" : "SASL")} on listener {listener.ListenerName}";
        if (config.GetString("authorizer.class.name").Length > 0)
            return "authorizer.class.name";
        return ((string[])["zookeeper.set.acl", "zookeeper.ssl.client.enable"]).FirstOrDefault(key =>
            string.Equals(config.StaticProperties.GetValueOrDefault(key)?.Trim(), "true", StringComparison.OrdinalIgnoreCase)
        ) ?? (logins?.ContainsKey("Client") == true ? "the JAAS section Client (SASL to ZooKeeper)" : null);
    }

    private static void ProtectController(Dictionary<string, string> properties, BrokerConfig config, string setting, bool replacesOpenZooKeeper)
    {
        var name = config.ControllerListenerNames[0];
        if (config.IsOnlyController)
        {
            // The broker calls its own controller in process. A protocol that the user mapped to a listed listener is the user's choice.
            if (config.IsZooKeeperEra || IsPlaintext(config.ControllerListeners[0]))
                properties.TryAdd(BrokerConfig.ControllerListenerEnable, "false");
        }
        else if (!replacesOpenZooKeeper && config.ListenerSecurityProtocolMap[name] == SecurityProtocol.Plaintext)
        {
            throw new ConfigException(
                $"This node is secured by {setting}, but its controller listener {name} would default to PLAINTEXT, where any client can change ACLs "
                    + $"and credentials. Run controllers with process.roles=controller and an authorizer, and map {name} to SSL or SASL_SSL in {ProtocolMap}"
            );
        }
    }

    private static bool IsPlaintext(Endpoint endpoint) => endpoint.SecurityProtocol == SecurityProtocol.Plaintext;
}
