using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Topics;

namespace Barnabas.Configuration;

/// <summary>Why a broker, topic or group setting has no effect. Never contains the setting's value.</summary>
/// <param name="Problem">The predicate of a sentence about the setting: <c>is not supported and has no effect</c>.</param>
/// <param name="IsWarning">False if the key is not applicable, so that the operator does not miss any behavior.</param>
internal sealed record IneffectiveSetting(string Problem, bool IsWarning = true)
{
    private static readonly string[] ListenerKeyPrefixes =
    [
        "ssl.",
        "sasl.",
        "security.providers",
        "principal.builder.class",
        "connections.max.reauth.ms",
        "max.connection.creation.rate",
        "num.network.threads",
    ];

    /// <summary>
    /// Checks whether a key in the node's configuration file has an effect. Unknown keys are reported by <see cref="UnknownBrokerKeys"/> instead.
    /// </summary>
    public static IneffectiveSetting? OfStatic(BrokerConfig config, string name, string value)
    {
        if (config.FindKey(name) is not { } key)
            return null;
        if (name == "log.cleanup.policy" && value.Contains("compact", StringComparison.Ordinal) && RequestsTiering(config))
            return new("does not enable compaction for tiered topics");
        var isPerListener = key.Name == "max.connections" || ListenerKeyPrefixes.Any(prefix => key.Name.StartsWith(prefix, StringComparison.Ordinal));
        return OfStatus(key, value) ?? (key.Name == name || isPerListener ? null : new("has no effect: this key cannot be set for a single listener"));
    }

    /// <summary>Checks a dynamic setting of this node, or of all brokers.</summary>
    public static IneffectiveSetting? OfDynamic(BrokerConfig config, string name, string value, bool isClusterDefault)
    {
        if (config.FindKey(name) is not { } key)
        {
            // A cluster default can name a listener that only other brokers have.
            if (isClusterDefault && name.StartsWith(BrokerConfig.ListenerPrefix, StringComparison.OrdinalIgnoreCase) && config.ListenerOf(name) is null)
                return null;
            return UnknownBrokerKeys.IsUnknownDynamic(config, name) ? Unknown(name, ConfigDefinitions.Broker) : null;
        }
        var isStatic =
            key.Status == ConfigKeyStatus.ImplementedStatically
            || (key.UpdateMode == ConfigUpdateMode.ReadOnly && ConfigDefinitions.BrokerExtras.Contains(name));
        return OfStatic(config, name, value) ?? (isStatic ? new("has no effect: this key is read only from the configuration file, at startup") : null);
    }

    /// <summary>Checks a stored setting of a topic or group.</summary>
    public static IneffectiveSetting? OfOverride(ConfigDefinition definition, string name, string value)
    {
        if (!definition.TryGet(name, out var key))
            return Unknown(name, definition);
        try
        {
            key.Parse(value);
        }
        catch (ConfigException error)
        {
            var instead = TopicConfig.ValuesThatKeepRecords.ContainsKey(name) ? "no records are deleted by it" : "the default applies";
            return new($"is invalid ({ReasonOf(error)}). Until it is corrected with kafka-configs.sh, {instead}");
        }
        return OfStatus(key, value);
    }

    /// <summary>The message of a validation error without the rejected value.</summary>
    public static string ReasonOf(ConfigException error) => (error.Key is null ? error.Message : error.Reason ?? "invalid value").TrimEnd('.');

    private static IneffectiveSetting Unknown(string name, ConfigDefinition definition) =>
        new(
            UnknownKeys.Nearest(name, definition.Keys.Select(key => key.Name)) is { } meant
                ? $"is unknown and has no effect (did you mean {meant}?)"
                : "is unknown and has no effect"
        );

    private static bool RequestsTiering(BrokerConfig config) =>
        config.GetString("barnabas.tiered.storage").Length > 0 || config.GetBoolean("remote.log.storage.system.enable");

    private static IneffectiveSetting? OfStatus(ConfigKey key, string value) =>
        key.Status switch
        {
            ConfigKeyStatus.NotApplicable => new($"is not applicable to Barnabas: {key.StatusReason}", IsWarning: false),
            ConfigKeyStatus.Unsupported when !DisablesFeature(key, value.Trim()) => new(
                $"is not supported and has no effect{(key.StatusReason is { } reason ? ": " + reason : "")}"
            ),
            _ => null,
        };

    // Generated files spell out defaults such as remote.storage.enable=false, which request nothing that is missing.
    private static bool DisablesFeature(ConfigKey key, string value) =>
        value.Length == 0 || (key.Default is "false" or "-1" or "-2" && value.Equals(key.Default, StringComparison.OrdinalIgnoreCase));
}
