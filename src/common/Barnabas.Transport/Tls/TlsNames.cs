using System.Net.Security;
using System.Security.Authentication;

namespace Barnabas.Transport.Tls;

/// <summary>Translates Java's names of protocol versions and cipher suites.</summary>
internal static class TlsNames
{
    private const SslProtocols AllProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>The enabled versions for which there is a cipher suite.</summary>
    /// <exception cref="TlsException">A version is unknown, or none is left.</exception>
    public static SslProtocols Protocols(IReadOnlyList<string> names, CipherSuitesPolicy? ciphers, List<string> warnings)
    {
        var protocols = names.Count == 0 ? AllProtocols : SslProtocols.None;
        foreach (var name in names)
        {
            if (name is "TLSv1.1" or "TLSv1" or "SSLv3" or "SSLv2Hello")
                warnings.Add($"ssl.enabled.protocols: {name} is obsolete and stays disabled");
            else
                protocols |= name switch
                {
                    "TLSv1.3" => SslProtocols.Tls13,
                    "TLSv1.2" => SslProtocols.Tls12,
                    _ => throw Unsupported(name),
                };
        }
        if (protocols == SslProtocols.None)
            throw Unsupported(string.Join(',', names));
        if (ciphers is not null && !OperatingSystem.IsWindows())
            protocols &= ciphers.AllowedCipherSuites.Aggregate(SslProtocols.None, (all, suite) => all | ProtocolOf(suite));
        return protocols != SslProtocols.None
            ? protocols
            : throw new TlsException("ssl.cipher.suites has no suite that this system supports for the versions in ssl.enabled.protocols");

        static TlsException Unsupported(string name) => new($"ssl.enabled.protocols: {name} is not supported; use TLSv1.2 or TLSv1.3");
    }

    /// <exception cref="TlsException">A suite is unknown, or the OS does not support selecting cipher suites.</exception>
    public static CipherSuitesPolicy? Ciphers(IReadOnlyList<string> names)
    {
        if (names.Count == 0)
            return null;
        if (OperatingSystem.IsWindows() || OperatingSystem.IsAndroid())
            throw new TlsException("ssl.cipher.suites: this operating system does not support selecting cipher suites");
        // Java lists this signal (RFC 5746) among its suites; the TLS library sends it automatically.
        return new CipherSuitesPolicy(names.Where(name => name != "TLS_EMPTY_RENEGOTIATION_INFO_SCSV").Select(Suite));
    }

    private static TlsCipherSuite Suite(string name)
    {
        // Java names the suites that predate TLS with the prefix SSL_.
        var standard = name.StartsWith("SSL_", StringComparison.Ordinal) ? "TLS_" + name[4..] : name;
        return standard.StartsWith("TLS_", StringComparison.Ordinal) && Enum.TryParse<TlsCipherSuite>(standard, out var suite)
            ? suite
            : throw new TlsException($"ssl.cipher.suites: {name} is not a known cipher suite");
    }

    private static SslProtocols ProtocolOf(TlsCipherSuite suite) =>
        suite is >= TlsCipherSuite.TLS_AES_128_GCM_SHA256 and <= TlsCipherSuite.TLS_AES_128_CCM_8_SHA256 ? SslProtocols.Tls13 : SslProtocols.Tls12;
}
