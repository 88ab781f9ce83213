namespace Barnabas.Transport.Tls;

/// <summary>
/// Checks the keys that select Java implementations. The standard implementations are equivalent to the platform's TLS and are accepted.
/// Any other could enforce a policy (FIPS, SPIFFE, a custom trust manager) that would be lost, so it is rejected.
/// </summary>
internal static class JavaProviderSettings
{
    private static readonly (string Key, string[] Accepted)[] Keys =
    [
        ("ssl.engine.factory.class", ["org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"]),
        ("ssl.protocol", ["TLSv1.3", "TLSv1.2", "TLS", "TLSv1.1", "TLSv1", "SSL", "SSLv3"]),
        ("ssl.provider", ["SunJSSE", "IBMJSSE2", "OpenJSSE", "Conscrypt"]),
        ("ssl.keymanager.algorithm", ["SunX509", "NewSunX509", "PKIX", "IbmX509"]),
        ("ssl.trustmanager.algorithm", ["PKIX", "SunPKIX", "SunX509", "X509", "X.509", "IbmPKIX", "IbmX509"]),
        ("ssl.secure.random.implementation", ["NativePRNG", "NativePRNGBlocking", "NativePRNGNonBlocking", "SHA1PRNG", "DRBG", "Windows-PRNG"]),
        ("security.providers", []),
    ];

    /// <exception cref="TlsException">A key selects an implementation that has no equivalent.</exception>
    public static void Check(Func<string, string?> get)
    {
        foreach (var (key, accepted) in Keys)
        {
            if (get(key) is not { Length: > 0 } value || accepted.Contains(value, StringComparer.OrdinalIgnoreCase))
                continue;
            var alternative = accepted.Length > 0 ? $" or set it to {accepted[0]}" : "";
            throw new TlsException(
                $"{key}={value} is not supported: Barnabas uses the platform's TLS library and runs no Java code. Remove the setting{alternative}"
            );
        }
    }
}
