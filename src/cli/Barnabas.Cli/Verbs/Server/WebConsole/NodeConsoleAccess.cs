using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>
/// Decides how the console of a node connects to the cluster. On a secured node, users sign in with their own passwords. The node's key store, its SASL login,
/// an unauthenticated listener and in-process data are never used for them.
/// </summary>
/// <param name="Listener">The name of the listener that the console connects to.</param>
/// <param name="Properties">The client properties, without <c>bootstrap.servers</c>.</param>
/// <param name="MayReadNodeState">Whether the console may read data in the process, where no ACL applies.</param>
/// <param name="Notice">A line for the start output, or null if the node is not secured.</param>
internal sealed record NodeConsoleAccess(string Listener, IReadOnlyDictionary<string, string> Properties, bool MayReadNodeState, string? Notice)
{
    public const string DisabledReason =
        "the node is secured, and users cannot sign in because no listener accepts SCRAM or PLAIN without a client certificate. "
        + "Run barnabas console --command-config FILE";

    private static readonly string[] PasswordMechanisms = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"];

    /// <param name="config">The node's configuration.</param>
    /// <param name="storesAclsOnly">Whether <c>barnabas start --apply</c> added the authorizer to an open node.</param>
    /// <returns>Null if the node must not run a console.</returns>
    public static NodeConsoleAccess? Of(BrokerConfig config, bool storesAclsOnly = false)
    {
        var listeners = config.AdvertisedBrokerListeners;
        var isSecured =
            (!storesAclsOnly && !string.IsNullOrWhiteSpace(config.GetText("authorizer.class.name")))
            || config.BrokerListeners.Any(listener => IsSasl(listener) || RequiresCertificate(config, listener));
        if (!isSecured)
        {
            // Only the inter-broker listener of the other brokers is certain to be reachable from this node.
            var open = listeners.FirstOrDefault(one => one.ListenerName == config.InterBrokerListenerName && one.SecurityProtocol == SecurityProtocol.Plaintext)
                ?? listeners[0];
            return new(open.ListenerName, ClientProperties(config, open, withKeyStore: false), MayReadNodeState: true, null);
        }

        var signIn = listeners
            .Where(listener => PasswordMechanismsOf(config, listener).Count > 0 && !RequiresCertificate(config, listener))
            .OrderBy(listener => listener.ListenerName == config.InterBrokerListenerName)
            .FirstOrDefault();
        if (signIn is null)
            return null;
        var properties = ClientProperties(config, signIn, withKeyStore: false);
        if (PasswordMechanismsOf(config, signIn) is [var only])
            properties["sasl.mechanism"] = only;
        return new(
            signIn.ListenerName,
            properties,
            MayReadNodeState: false,
            $"users sign in with their own Kafka credentials on listener {signIn.ListenerName}"
        );
    }

    /// <summary>Access with the node's own identity, on the inter-broker listener. Only for the node's own requests.</summary>
    public static NodeConsoleAccess OfNode(BrokerConfig config)
    {
        var listeners = config.AdvertisedBrokerListeners;
        var own = listeners.FirstOrDefault(listener => listener.ListenerName == config.InterBrokerListenerName) ?? listeners[0];
        var borrowed = ClientProperties(config, own, withKeyStore: true);
        if (IsSasl(own))
            AddNodeLogin(config, own, borrowed);
        return new(own.ListenerName, borrowed, MayReadNodeState: true, null);
    }

    private static bool IsSasl(Endpoint listener) => listener.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;

    // As in Kafka, ssl.client.auth applies to a SASL_SSL listener only with the listener's prefix (KIP-684).
    private static bool RequiresCertificate(BrokerConfig config, Endpoint listener)
    {
        if (!config.TryGetOfListener(listener.ListenerName, "ssl.client.auth", out var value) && listener.SecurityProtocol == SecurityProtocol.Ssl)
            value = config.Get("ssl.client.auth");
        return listener.SecurityProtocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl
            && string.Equals(value as string, "required", StringComparison.OrdinalIgnoreCase);
    }

    private static List<string> PasswordMechanismsOf(BrokerConfig config, Endpoint listener)
    {
        var enabled = config.TryGetOfListener(listener.ListenerName, "sasl.enabled.mechanisms", out var own)
            ? own as IReadOnlyList<string> ?? []
            : config.GetList("sasl.enabled.mechanisms");
        return IsSasl(listener) ? [.. PasswordMechanisms.Intersect(enabled, StringComparer.OrdinalIgnoreCase)] : [];
    }

    private static Dictionary<string, string> ClientProperties(BrokerConfig config, Endpoint listener, bool withKeyStore)
    {
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["security.protocol"] = listener.SecurityProtocol switch
            {
                SecurityProtocol.Ssl => "SSL",
                SecurityProtocol.SaslPlaintext => "SASL_PLAINTEXT",
                SecurityProtocol.SaslSsl => "SASL_SSL",
                _ => "PLAINTEXT",
            },
        };
        if (listener.SecurityProtocol is not (SecurityProtocol.Ssl or SecurityProtocol.SaslSsl))
            return properties;
        const string HostCheck = "ssl.endpoint.identification.algorithm";
        Copy(config, properties, ["", PrefixOf(listener)], key => key == HostCheck || key.StartsWith("ssl.truststore.", StringComparison.Ordinal));
        // The node's certificate need not contain its advertised host. Without a trust store, though, only the host name excludes other public certificates.
        if (properties.ContainsKey("ssl.truststore.location") || properties.ContainsKey("ssl.truststore.certificates"))
            properties.TryAdd(HostCheck, "");
        if (withKeyStore)
            Copy(config, properties, ["", PrefixOf(listener)], key => key.StartsWith("ssl.key", StringComparison.Ordinal));
        return properties;
    }

    private static void AddNodeLogin(BrokerConfig config, Endpoint listener, Dictionary<string, string> properties)
    {
        var mechanism = config.GetString("sasl.mechanism.inter.broker.protocol");
        Copy(config, properties, ["", PrefixOf(listener), $"{PrefixOf(listener)}{mechanism}."], key => key.StartsWith("sasl.", StringComparison.Ordinal));
        properties["sasl.mechanism"] = mechanism;
    }

    private static string PrefixOf(Endpoint listener) => $"listener.name.{listener.ListenerName}.";

    // A later prefix takes precedence.
    private static void Copy(BrokerConfig config, Dictionary<string, string> properties, string[] prefixes, Func<string, bool> includesKey)
    {
        foreach (var prefix in prefixes)
        {
            foreach (var (name, value) in config.StaticProperties.Where(pair => pair.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            {
                var key = name[prefix.Length..];
                if (includesKey(key) && ConfigDefinitions.Admin.TryGet(key, out _))
                    properties[key] = value;
            }
        }
    }
}
