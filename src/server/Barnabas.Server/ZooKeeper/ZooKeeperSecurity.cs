using Barnabas.Server.Jvm;

namespace Barnabas.Server.ZooKeeper;

/// <summary>
/// Prevents a secured ZooKeeper configuration from being translated into controllers without authentication. ZooKeeper's authentication has no equivalent in
/// KRaft.
/// </summary>
internal static class ZooKeeperSecurity
{
    private const string PropertyPrefix = "zookeeper.";

    private static readonly string[] KeyPrefixes =
    [
        "sessionRequireClientSASLAuth",
        "requireClientAuthScheme",
        "authProvider",
        "enforce.auth.enabled",
        "quorum.auth.enableSasl",
        "quorum.auth.learnerRequireSasl",
        "quorum.auth.serverRequireSasl",
        "sslQuorum",
        "secureClientPort",
        "ssl.",
        "portUnification",
        "client.portUnification",
        "superUser",
        "DigestAuthenticationProvider.superDigest",
        "X509AuthenticationProvider.",
        "sasl.serverconfig",
        "authorizer.class.name",
        "sasl.enabled.mechanisms",
        "listener.name.",
        "listener.security.protocol.map",
    ];

    private static readonly string[] Sections = ["Server", "QuorumServer", "QuorumLearner"];

    /// <exception cref="HostException">The server is secured.</exception>
    public static void Check(string file, IReadOnlyDictionary<string, string> properties, JvmOptions jvm)
    {
        if (FindSettings(properties, jvm) is { Count: > 0 } settings)
        {
            throw new HostException(
                $"{file}: this server would run as a controller without SASL, TLS or ACLs, because ZooKeeper's security settings cannot be carried over: "
                    + $"{string.Join(", ", settings)}. Run secured controllers with kafka-server-start.sh and process.roles=controller"
            );
        }
    }

    /// <summary>Returns the ZooKeeper security settings that a KRaft controller would ignore.</summary>
    public static List<string> FindSettings(IReadOnlyDictionary<string, string> properties, JvmOptions jvm) =>
        [
            .. properties.Where(pair => IsSecuring(pair.Key, pair.Value)).Select(pair => pair.Key).Order(StringComparer.Ordinal),
            .. jvm
                .Properties.Where(property => property.Name.StartsWith(PropertyPrefix, StringComparison.Ordinal) && IsSecuring(property.Name, property.Value))
                .Select(property => property.ToString()),
            .. Sections.Intersect(LoginFile.Read(jvm)?.Keys ?? []).Select(section => $"the JAAS section {section}"),
        ];

    private static bool IsSecuring(string name, string value)
    {
        var key = name.StartsWith(PropertyPrefix, StringComparison.Ordinal) ? name[PropertyPrefix.Length..] : name;
        return key.Equals("allowSaslFailedClients", StringComparison.OrdinalIgnoreCase)
            ? IsValue(value, "false")
            : !IsValue(value, "false") && !IsValue(value, "") && KeyPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
    }

    private static bool IsValue(string value, string expected) => value.Trim().Equals(expected, StringComparison.OrdinalIgnoreCase);
}
