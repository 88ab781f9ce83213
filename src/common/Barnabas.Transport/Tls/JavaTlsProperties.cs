namespace Barnabas.Transport.Tls;

/// <summary>The JVM system properties that affect TLS. Holds a password, so it does not override ToString.</summary>
internal sealed class JavaTlsProperties(Func<string, string?> get)
{
    private const string CheckRevocation = "com.sun.net.ssl.checkRevocation";
    private const string EnableCrlDp = "com.sun.security.enableCRLDP";

    /// <summary>The properties of this process: a server copies them from KAFKA_OPTS to <see cref="AppContext"/>.</summary>
    public static JavaTlsProperties OfProcess { get; } = new(name => AppContext.GetData(name) as string);

    /// <summary>The trust store to use when none is configured; empty for the system's CA certificates.</summary>
    public StoreSettings DefaultTrustStore =>
        new(Text("javax.net.ssl.trustStoreType") ?? "JKS", Text("javax.net.ssl.trustStore"), Text("javax.net.ssl.trustStorePassword"), null, null, null);

    /// <summary>Whether peer certificates are checked against the CRLs that they name.</summary>
    /// <exception cref="TlsException">Revocation checks are enabled without a source of revocation data.</exception>
    public bool ChecksRevocation() =>
        IsTrue(CheckRevocation)
        && (
            IsTrue(EnableCrlDp)
                ? true
                : throw new TlsException($"-D{CheckRevocation}=true requires -D{EnableCrlDp}=true: revocation is checked with CRLs, and OCSP is not supported")
        );

    private string? Text(string name) => get(name) is { Length: > 0 } text ? text : null;

    private bool IsTrue(string name) => string.Equals(get(name), "true", StringComparison.OrdinalIgnoreCase);
}
