namespace Barnabas.Server.Jvm;

/// <summary>Sorts the JVM's security properties into those that Barnabas honours, those that are harmless to ignore, and those that stop the start.</summary>
internal static class JvmSecurityProperties
{
    public const string LoginConfig = "java.security.auth.login.config";
    public const string KerberosConfig = "java.security.krb5.conf";

    // Other layers read these from AppContext, under the same names.
    private static readonly string[] Exported =
    [
        "com.sun.net.ssl.checkRevocation",
        "com.sun.security.enableCRLDP",
        "javax.net.ssl.trustStore",
        "javax.net.ssl.trustStorePassword",
        "javax.net.ssl.trustStoreType",
        "org.apache.kafka.automatic.config.providers",
        "org.apache.kafka.sasl.oauthbearer.allowed.urls",
        "org.apache.kafka.sasl.oauthbearer.allowed.files",
        "org.apache.kafka.allowed.login.modules",
        "org.apache.kafka.disallowed.login.modules",
    ];

    private static readonly string[] SecurityPrefixes =
    [
        "java.security.",
        "javax.security.",
        "javax.net.ssl.",
        "jdk.tls.",
        "jdk.certpath.",
        "jdk.security.",
        "jdk.sasl.",
        "jdk.disabled.",
        "jsse.",
        "sun.security.",
        "com.sun.security.",
        "com.sun.net.ssl.",
        "ocsp.",
        "https.protocols",
        "https.cipherSuites",
        "ssl.",
        "sasl.",
        "security.",
        "com.redhat.fips",
        "org.bouncycastle.fips.",
        "org.apache.kafka.sasl.",
    ];

    /// <summary>The honoured properties that are set, to be published through <see cref="AppContext"/>.</summary>
    public static IEnumerable<JvmProperty> ToExport(JvmOptions options)
    {
        foreach (var name in Exported)
        {
            if (options.Find(name) is { } property)
                yield return name == "javax.net.ssl.trustStore" ? property with { Value = options.PathOf(name) ?? "" } : property;
        }
    }

    /// <summary>Rejects options that ask for protection that Barnabas would not provide. The message never contains a value.</summary>
    /// <exception cref="HostException">A security property is not supported, or an argument file could not be read.</exception>
    public static void Check(JvmOptions options)
    {
        if (options.Errors.Count > 0)
            throw new HostException(options.Errors[0]);
        if (options.Properties.Count == 0)
            return;
        var unsupported = options.Properties.Where(IsUnsupported).ToList();
        if (unsupported.Count == 0)
            return;
        throw new HostException(
            $"Unsupported JVM security option: {string.Join(", ", unsupported.Select(property => $"{property}{HintFor(property.Name)}"))}. " + "Remove it."
        );
    }

    private static bool IsUnsupported(JvmProperty property) =>
        SecurityPrefixes.Any(prefix => property.Name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        && !Exported.Contains(property.Name)
        && !IsSatisfied(property);

    // True if the property is applied elsewhere, has no effect on security, only relaxes a check, or asks for the behaviour that Barnabas already has.
    private static bool IsSatisfied(JvmProperty property) =>
        (property.Name, property.Value.Trim('"', '\'').ToLowerInvariant()) switch
        {
            (LoginConfig, _) => true,
            (KerberosConfig, _) => !OperatingSystem.IsWindows(),
            (var name, _) when name.EndsWith(".debug", StringComparison.Ordinal) => true,
            ("java.security.egd" or "javax.security.auth.useSubjectCredsOnly" or "sun.security.jgss.native" or "sun.security.jgss.lib", _) => true,

            // A policy file has no effect without a security manager.
            ("java.security.policy", _) or ("java.security.manager", "allow" or "disallow") => true,

            // This key store serves the JMX port, which Barnabas does not open.
            (var name, _) when name.StartsWith("javax.net.ssl.keyStore", StringComparison.Ordinal) => property.Variable == "KAFKA_JMX_OPTS",

            // TLS 1.2 is the oldest version that Barnabas negotiates. It does not renegotiate, and uses no Diffie-Hellman group below 2048 bits.
            ("https.protocols" or "jdk.tls.client.protocols" or "jdk.tls.server.protocols", var versions) => versions.Contains(
                "tlsv1.2",
                StringComparison.Ordinal
            ),
            ("jdk.tls.ephemeralDHKeySize", "legacy" or "1024" or "2048") => true,
            ("jdk.tls.rejectClientInitiatedRenegotiation" or "sun.security.ssl.allowUnsafeRenegotiation", _) => true,
            ("jdk.tls.acknowledgeCloseNotify" or "jdk.tls.maxHandshakeMessageSize" or "javax.net.ssl.sessionCacheSize", _) => true,
            ("jdk.tls.client.enableSessionTicketExtension" or "jdk.tls.server.enableSessionTicketExtension", _) => true,
            ("jsse.enableSNIExtension" or "jsse.enableCBCProtection" or "jdk.security.allowNonCaAnchor" or "sun.security.krb5.disableReferrals", _) => true,
            ("sun.security.krb5.rcache", "none") => true,
            ("ocsp.enable" or "com.sun.security.enableAIAcaIssuers" or "com.redhat.fips" or "org.bouncycastle.fips.approved_only", "false") => true,
            ("jdk.tls.client.enableStatusRequestExtension" or "jdk.tls.server.enableStatusRequestExtension", "false") => true,
            ("java.security.disableSystemPropertiesFile", _) => true,
            ("java.security.properties" or "java.security.krb5.realm" or "java.security.krb5.kdc", "") => true,
            _ => false,
        };

    private static string HintFor(string name) =>
        name switch
        {
            "javax.net.ssl.keyStore" => " (use ssl.keystore.location)",
            "java.security.krb5.realm" or "java.security.krb5.kdc" => $" (use a krb5.conf file and -D{KerberosConfig})",
            "https.protocols" or "jdk.tls.client.protocols" or "jdk.tls.server.protocols" => " (use ssl.enabled.protocols)",
            "https.cipherSuites" or "jdk.tls.client.cipherSuites" or "jdk.tls.server.cipherSuites" or "jdk.tls.disabledAlgorithms" =>
                " (use ssl.cipher.suites)",
            _ => "",
        };
}
