namespace Barnabas.Transport.Tls;

/// <summary>Whether a server requests client certificates (ssl.client.auth).</summary>
public enum ClientAuth
{
    /// <summary>No client certificate is requested.</summary>
    None,

    /// <summary>A client certificate is optional, but must be trusted if presented.</summary>
    Requested,

    /// <summary>A trusted client certificate is required.</summary>
    Required,
}

/// <summary>The <c>ssl.</c> settings of one listener or client. It holds passwords, so it does not override ToString.</summary>
public sealed class TlsSettings
{
    /// <summary>Reads the keys.</summary>
    /// <param name="get">Returns a key's parsed value as text, or null if unset. Lists are comma-separated.</param>
    /// <exception cref="TlsException">A value is invalid.</exception>
    public TlsSettings(Func<string, string?> get)
        : this(get, JavaTlsProperties.OfProcess) { }

    internal TlsSettings(Func<string, string?> get, JavaTlsProperties properties)
    {
        ArgumentNullException.ThrowIfNull(get);
        JavaProviderSettings.Check(get);
        _ = properties.ChecksRevocation();
        Properties = properties;
        KeyStore = new StoreSettings(
            get("ssl.keystore.type") ?? "JKS",
            get("ssl.keystore.location"),
            get("ssl.keystore.password"),
            get("ssl.key.password"),
            get("ssl.keystore.certificate.chain"),
            get("ssl.keystore.key")
        );
        TrustStore = new StoreSettings(
            get("ssl.truststore.type") ?? "JKS",
            get("ssl.truststore.location"),
            get("ssl.truststore.password"),
            null,
            get("ssl.truststore.certificates"),
            null
        );
        if (TrustStore.IsEmpty)
            TrustStore = properties.DefaultTrustStore;
        ClientAuth = get("ssl.client.auth") switch
        {
            "required" => ClientAuth.Required,
            "requested" => ClientAuth.Requested,
            "none" or null => ClientAuth.None,
            // Fail closed: an unknown value must not disable client authentication.
            var other => throw new TlsException($"Invalid value {other} for configuration ssl.client.auth: String must be one of: required, requested, none"),
        };
        EnabledProtocols = List(get("ssl.enabled.protocols"));
        CipherSuites = List(get("ssl.cipher.suites"));
        PrefersTls12 = string.Equals(get("ssl.protocol"), "TLSv1.2", StringComparison.OrdinalIgnoreCase);
        var identification = get("ssl.endpoint.identification.algorithm") ?? "https";
        ChecksHostName = identification.Length > 0;
        Warnings =
            ChecksHostName && !identification.Equals("https", StringComparison.OrdinalIgnoreCase)
                ? [$"ssl.endpoint.identification.algorithm={identification} is treated as https; only an empty value disables host name verification"]
                : [];
    }

    internal JavaTlsProperties Properties { get; }

    internal bool PrefersTls12 { get; }

    internal IReadOnlyList<string> Warnings { get; }

    internal StoreSettings KeyStore { get; }

    internal StoreSettings TrustStore { get; }

    internal ClientAuth ClientAuth { get; }

    internal IReadOnlyList<string> EnabledProtocols { get; }

    internal IReadOnlyList<string> CipherSuites { get; }

    internal bool ChecksHostName { get; }

    /// <summary>Returns these settings if a listener may use them. A client's file can also have <c>ssl.client.auth</c>, which has no effect there.</summary>
    /// <param name="prefix">The prefix that the listener's keys need.</param>
    /// <exception cref="TlsException">The listener would accept client certificates from the system's CAs.</exception>
    internal TlsSettings ForListener(string prefix = "") =>
        ClientAuth != ClientAuth.None && TrustStore.IsEmpty
            ? throw new TlsException(
                "A listener that requests client certificates needs a trust store, because anyone can get a certificate from a public CA. "
                    + $"Set {prefix}ssl.truststore.location to the certificates of the CA that issues them"
            )
            : this;

    private static string[] List(string? text) => text is null ? [] : text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}

/// <summary>The source of keys or certificates: a file, or inline PEM in the configuration.</summary>
internal sealed class StoreSettings(string type, string? location, string? password, string? keyPassword, string? certificates, string? key)
{
    public string Type => type;

    public string? Location => location;

    public string? Password => password;

    public string? KeyPassword => keyPassword;

    public string? Certificates => certificates;

    public string? Key => key;

    public bool IsEmpty => location is null && certificates is null && key is null;
}
