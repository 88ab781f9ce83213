using Barnabas.Configuration.Security;

namespace Barnabas.Configuration.Brokers;

/// <summary>
/// Finds misspelled, misplaced and unsupported security keys. Ignoring such a key would leave the node less secure than its configuration file specifies. Other
/// unknown keys only cause a warning (<see cref="UnknownBrokerKeys"/>).
/// </summary>
internal static class IneffectiveSecurityKeys
{
    private const string ClientAuth = "ssl.client.auth";

    private static readonly string[] NodeKeys =
    [
        "authorizer.class.name",
        "create.topic.policy.class.name",
        "alter.config.policy.class.name",
        "listeners",
        "listener.security.protocol.map",
    ];

    // The default of each of these keys admits more clients than a configured value does.
    private static readonly string[] TlsKeys =
    [
        ClientAuth,
        "ssl.truststore.location",
        "ssl.truststore.certificates",
        "ssl.cipher.suites",
        "ssl.enabled.protocols",
    ];

    private static readonly string[] OAuthKeys =
    [
        "sasl.oauthbearer.jwks.endpoint.url",
        "sasl.oauthbearer.expected.issuer",
        "sasl.oauthbearer.expected.audience",
    ];

    private static readonly string[] SaslKeys = ["connections.max.reauth.ms", "sasl.server.callback.handler.class"];

    /// <exception cref="ConfigException">A security key has no effect. The message does not contain its value.</exception>
    public static void Check(BrokerConfig config)
    {
        foreach (var (name, value) in config.StaticProperties)
        {
            if (ProblemOf(config, name, value.Trim()) is { } problem && !config.GetList(PasswordPlaceholders.UncheckedKeys).Contains(name))
                throw Error(name, problem);
        }
    }

    /// <summary>
    /// Creates the startup error that a node or Connect worker reports for a security key that has no effect. The message explains how to exempt the key from
    /// this check.
    /// </summary>
    public static ConfigException Error(string name, string problem) =>
        new(
            $"The security setting {name} has no effect: {problem}. "
                + $"Correct or remove it, or set {PasswordPlaceholders.UncheckedKeys}={name} to start without it"
        );

    private static string? ProblemOf(BrokerConfig config, string name, string value)
    {
        if (value.ToLowerInvariant() is "" or "none" or "false" or "0")
            return null;
        if (name is "enable.fips" or "security.providers")
            return "Java security providers are not available";

        // A controller's file is also the client configuration of kafka-metadata-quorum add-controller.
        if (name == "security.protocol")
        {
            return config.IsBroker && NamesSecureProtocol(value) && config.Listeners.All(IsPlaintext)
                ? "it is a client setting, and all listeners are PLAINTEXT"
                : null;
        }
        if (ConfigDefinitions.Broker.Contains(name) || ConfigDefinitions.BrokerExtras.Contains(name))
            return null;
        if (name.StartsWith(BrokerConfig.ListenerPrefix, StringComparison.OrdinalIgnoreCase))
            return ProblemOfListenerKey(config, name, value);
        var isPrefixed = name.Contains("listener", StringComparison.OrdinalIgnoreCase);
        return Nearest(name) is { } meant && IsMissed(config, meant, value, config.Listeners, isPrefixed)
            ? $"the key is unknown (did you mean {meant}?)"
            : null;
    }

    private static string? ProblemOfListenerKey(BrokerConfig config, string name, string value)
    {
        var rest = name[BrokerConfig.ListenerPrefix.Length..];
        var known = config.ListenerOf(name);
        var listener = known ?? rest.Split('.')[0].ToUpperInvariant();
        var key = rest[Math.Min(rest.Length, listener.Length + 1)..];
        var isValid = BrokerConfig.TryFindListenerKey(key, out var found, out var mechanism);
        if ((found?.Name ?? Nearest(key) ?? Nearest(key[mechanism.Length..])) is not { } meant)
            return null;
        if (NodeKeys.Contains(meant))
            return IsMissed(config, meant, value, [], isPrefixed: true) ? $"{meant} cannot be set for one listener" : null;
        if (known is not null)
        {
            var isRead = isValid && (mechanism.Length == 0 || !TlsKeys.Contains(meant));
            return !isRead && IsMissed(config, meant, value, config.Listeners.Where(endpoint => endpoint.ListenerName == known), isPrefixed: true)
                ? $"the key is unknown (did you mean {BrokerConfig.ListenerPrefix}{known.ToLowerInvariant()}.{meant}?)"
                : null;
        }

        // A shared file may configure other nodes' listeners. A protocol name in the map does not imply that such a listener exists.
        var isOfOtherNode = config.ListenerSecurityProtocolMap.ContainsKey(listener) && !SecurityProtocols.TryParse(listener, out _);
        return !isOfOtherNode && IsMissed(config, meant, value, config.BrokerListeners, isPrefixed: true)
            ? $"listeners has no listener named {listener}"
            : null;
    }

    // True if the key would protect the node or one of the listeners and is not also set correctly.
    private static bool IsMissed(BrokerConfig config, string key, string value, IEnumerable<Endpoint> listeners, bool isPrefixed)
    {
        if (NodeKeys.Contains(key))
        {
            return key.StartsWith("listener", StringComparison.Ordinal)
                ? NamesSecureProtocol(value) && config.BrokerListeners.Count > 0 && config.BrokerListeners.All(IsPlaintext)
                : config.GetOptionalString(key) is not { Length: > 0 };
        }
        // A SASL_SSL listener reads ssl.client.auth only with its own prefix (KIP-684).
        return listeners.Any(listener =>
            key == ClientAuth && listener.SecurityProtocol == SecurityProtocol.SaslSsl
                ? isPrefixed && !config.TryGetOfListener(listener.ListenerName, key, out _)
                : Applies(config, key, listener) && !IsSet(config, key, listener.ListenerName)
        );
    }

    private static bool Applies(BrokerConfig config, string key, Endpoint listener)
    {
        var isSasl = listener.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;
        if (key == ClientAuth)
            return listener.SecurityProtocol == SecurityProtocol.Ssl;
        if (key.StartsWith("ssl.truststore.", StringComparison.Ordinal) && ValueOf(config, ClientAuth, listener.ListenerName) is null or "none")
            return false;
        if (TlsKeys.Contains(key))
            return listener.SecurityProtocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;
        return isSasl && (SaslKeys.Contains(key) || (OAuthKeys.Contains(key) && MechanismsOf(config, listener.ListenerName).Contains("OAUTHBEARER")));
    }

    private static bool IsSet(BrokerConfig config, string key, string listener) =>
        key == ClientAuth
            ? config.TryGetOfListener(listener, key, out _) || ValueOf(config, key, listener) is not (null or "none")
            : config.IsSet(key)
                || config.TryGetOfListener(listener, key, out _)
                || MechanismsOf(config, listener).Any(mechanism => config.TryGetOfMechanism(listener, mechanism, key, out _));

    private static object? ValueOf(BrokerConfig config, string key, string listener) =>
        config.TryGetOfListener(listener, key, out var own) ? own : config.Get(key);

    private static IReadOnlyList<string> MechanismsOf(BrokerConfig config, string listener) =>
        ValueOf(config, "sasl.enabled.mechanisms", listener) as IReadOnlyList<string> ?? [];

    private static string? Nearest(string name) =>
        name switch
        {
            "authorizer" or "authorizer.class" => "authorizer.class.name",
            "client.auth" or "ssl.client.authentication" => ClientAuth,

            // A container variable that was pasted into the file.
            _ when name.StartsWith("KAFKA_", StringComparison.Ordinal) => Nearest(name["KAFKA_".Length..]),

            // A misspelled listener prefix.
            _ when name.StartsWith("listener", StringComparison.OrdinalIgnoreCase)
                    && TlsKeys.Concat(OAuthKeys).FirstOrDefault(key => name.EndsWith("." + key, StringComparison.Ordinal)) is { } key => key,
            _ => UnknownKeys.Nearest(name, ConfigDefinitions.Broker.Keys.Select(key => key.Name)),
        };

    private static bool NamesSecureProtocol(string value) =>
        value.Contains("SSL", StringComparison.OrdinalIgnoreCase) || value.Contains("SASL", StringComparison.OrdinalIgnoreCase);

    private static bool IsPlaintext(Endpoint endpoint) => endpoint.SecurityProtocol == SecurityProtocol.Plaintext;
}
