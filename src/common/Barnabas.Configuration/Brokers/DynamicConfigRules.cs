using Barnabas.Configuration.Security;
using Barnabas.Configuration.Topics;

namespace Barnabas.Configuration.Brokers;

/// <summary>Validation rules for dynamic broker configuration (KIP-226), with Kafka's error messages.</summary>
public static class DynamicConfigRules
{
    private const string LoginKey = "sasl.jaas.config";

    private static readonly string[] SecurityKeyPrefixes = ["ssl.", "sasl.", "principal.builder.class", "connections.max.reauth.ms"];

    /// <summary>
    /// Validates per-broker or cluster-wide dynamic configs. Keys must be dynamic, security keys need a listener prefix, and values must match their types.
    /// </summary>
    /// <exception cref="ConfigException">A setting is invalid or cannot be updated dynamically.</exception>
    public static void Check(IReadOnlyDictionary<string, string> configs, bool isOneBroker)
    {
        ArgumentNullException.ThrowIfNull(configs);
        Refuse(ConfigUpdateMode.ReadOnly, _ => true, "Cannot update these configs dynamically");
        Refuse(
            ConfigUpdateMode.PerBroker,
            name => name.StartsWith("ssl.", StringComparison.Ordinal) || name == LoginKey,
            "These security configs can be dynamically updated only per-listener using the listener prefix"
        );
        foreach (var (name, value) in configs)
        {
            if (Find(name) is not { } key)
                continue;
            key.Parse(value);
            // Do not allow a JAAS configuration to name an arbitrary login module (CVE-2023-25194).
            if (key.Name == LoginKey && JaasConfig.ParseSingle(name, value) is var entry && !LoginModules.IsKnown(entry))
                throw new ConfigException($"{name}: {entry.Module} is not allowed");
        }
        if (!isOneBroker)
        {
            Refuse(
                ConfigUpdateMode.PerBroker,
                _ => true,
                "Cannot update these configs at default cluster level, broker id must be specified",
                withPrefixed: true
            );
        }

        void Refuse(ConfigUpdateMode mode, Func<string, bool> also, string message, bool withPrefixed = false)
        {
            List<string> refused =
            [
                .. configs.Keys.Where(name => Find(name) is { } key && key.UpdateMode == mode && also(name) && (withPrefixed || !IsPrefixed(name))),
            ];
            if (refused.Count > 0)
                throw new ConfigException($"{message}: [{string.Join(", ", refused)}]");
        }
    }

    /// <summary>Finds a key's definition, ignoring any listener prefix. Returns null for unknown keys, such as plugin settings.</summary>
    public static ConfigKey? Find(string name)
    {
        foreach (var candidate in TopicConfigSynonyms.BrokerSynonyms(name))
        {
            if (ConfigDefinitions.Broker.TryGet(candidate, out var key))
                return key;
        }
        return null;
    }

    /// <summary>Whether a key can be set only in the configuration file.</summary>
    internal static bool IsReadOnly(string name) => !IsPrefixed(name) && Find(name) is { UpdateMode: ConfigUpdateMode.ReadOnly };

    /// <summary>Whether a dynamic key affects TLS or authentication on a listener of this node.</summary>
    internal static bool IsSecurityKey(BrokerConfig config, string name) =>
        !IsReadOnly(name) && config.FindKey(name) is { } key && SecurityKeyPrefixes.Any(prefix => key.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static bool IsPrefixed(string name) => name.StartsWith("listener.name.", StringComparison.Ordinal);
}
