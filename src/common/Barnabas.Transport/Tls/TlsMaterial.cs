using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>The loaded stores and negotiable parameters of one <see cref="TlsSettings"/>. Immutable.</summary>
internal sealed record TlsMaterial(
    TlsSettings Settings,
    SslStreamCertificateContext? Certificate,
    CertificateValidator Validator,
    SslProtocols Protocols,
    CipherSuitesPolicy? Ciphers,
    IReadOnlyList<string> Warnings,
    (DateTime Key, DateTime Trust) Stamp
)
{
    // Java clients reject handshake messages over 32 KiB.
    private const int MaxCaListBytes = 16 * 1024;

    /// <summary>
    /// The TLS versions that a client offers. As in Java, ssl.protocol=TLSv1.2 limits a client to that version unless cipher suites are configured.
    /// </summary>
    public SslProtocols ClientProtocols => Settings.PrefersTls12 && Ciphers is null && Protocols.HasFlag(SslProtocols.Tls12) ? SslProtocols.Tls12 : Protocols;

    /// <exception cref="TlsException">A store cannot be read, or a setting is not supported.</exception>
    public static TlsMaterial Read(TlsSettings settings, TimeProvider time)
    {
        var stamp = StampOf(settings);
        List<string> warnings = [.. settings.Warnings];
        var ciphers = TlsNames.Ciphers(settings.CipherSuites);
        var protocols = TlsNames.Protocols(settings.EnabledProtocols, ciphers, warnings);
        var trusted = KeyStoreReader.ReadTrust(settings.TrustStore, warnings);
        var certificate = KeyStoreReader.ReadKey(settings.KeyStore) is { } key ? ContextOf(key.Leaf, key.Chain, CaListOf(settings, trusted)) : null;
        return new TlsMaterial(settings, certificate, new CertificateValidator(trusted, settings.Properties, time), protocols, ciphers, warnings, stamp);
    }

    public static (DateTime, DateTime) StampOf(TlsSettings settings) => (StampOf(settings.KeyStore.Location), StampOf(settings.TrustStore.Location));

    private static DateTime StampOf(string? path)
    {
        if (!File.Exists(path))
            return default;
        try
        {
            if (new FileInfo(path) is { LinkTarget: null } file)
                return file.LastWriteTimeUtc;
            // A symbolic link keeps its own time when its target is replaced. Opening it follows every link in the path.
            using var target = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return File.GetLastWriteTimeUtc(target);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Like a missing file: loading the store reports the cause.
            return default;
        }
    }

    private static SslStreamCertificateContext ContextOf(X509Certificate2 leaf, X509Certificate2Collection chain, SslCertificateTrust? caList)
    {
        try
        {
            // Offline: neither issuers nor OCSP responses for stapling are downloaded.
            return SslStreamCertificateContext.Create(leaf, chain, offline: true, caList);
        }
        catch (Exception e) when (e is NotSupportedException or CryptographicException)
        {
            throw new TlsException($"The key of the certificate {TrustCheck.Describe(leaf)} cannot be used for TLS: {e.Message}", e);
        }
    }

    /// <summary>The CA names that let a client choose among its certificates; null if the list cannot be sent.</summary>
    private static SslCertificateTrust? CaListOf(TlsSettings settings, X509Certificate2Collection? trusted)
    {
        if (settings.ClientAuth == ClientAuth.None || trusted is null || !(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()))
            return null;
        // A client whose own certificate is the trust anchor would not find its issuer in the list and would send nothing.
        var isComplete = trusted.All(anchor => IsIssuer(anchor) || trusted.Any(issuer => issuer.Subject == anchor.Issuer));
        return isComplete && trusted.Sum(anchor => anchor.SubjectName.RawData.Length + 2) <= MaxCaListBytes
            ? SslCertificateTrust.CreateForX509Collection(trusted, sendTrustInHandshake: true)
            : null;

        static bool IsIssuer(X509Certificate2 anchor) => anchor.Extensions.OfType<X509BasicConstraintsExtension>().Any(usage => usage.CertificateAuthority);
    }
}
