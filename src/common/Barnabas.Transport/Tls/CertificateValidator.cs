using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Validates peer certificates for every TLS connection of the product, HTTPS included. The handshake checks the chain and downloads nothing.
/// If the operator enabled revocation checks, CRLs are fetched asynchronously after the handshake, for trusted chains only. Thread-safe.
/// </summary>
public sealed class CertificateValidator
{
    // The handshake callback is synchronous, so it leaves the validated path here for the revocation check.
    private static readonly ConditionalWeakTable<object, PendingCheck> PendingChecks = [];

    private readonly Lazy<X509Certificate2Collection?> _trusted;
    private readonly JavaTlsProperties _properties;
    private readonly RevocationChecker _revocation;
    private readonly TimeProvider _time;

    /// <summary>Creates a validator.</summary>
    /// <param name="trusted">The trust anchors; null for the store in javax.net.ssl.trustStore, or else the system's CA certificates.</param>
    /// <param name="time">The clock for validity periods.</param>
    public CertificateValidator(X509Certificate2Collection? trusted, TimeProvider time)
        : this(trusted, JavaTlsProperties.OfProcess, time) { }

    internal CertificateValidator(X509Certificate2Collection? trusted, JavaTlsProperties properties, TimeProvider time)
    {
        _trusted = new(() => trusted ?? KeyStoreReader.ReadTrust(properties.DefaultTrustStore, []), LazyThreadSafetyMode.PublicationOnly);
        _properties = properties;
        _revocation = new RevocationChecker(time);
        _time = time;
    }

    /// <summary>Whether the operator enabled revocation checks for this process.</summary>
    /// <exception cref="TlsException">They are enabled without a source of revocation data.</exception>
    public static bool ChecksRevocation() => JavaTlsProperties.OfProcess.ChecksRevocation();

    /// <summary>Makes a handler validate servers with the default trust store and the system clock.</summary>
    /// <returns>The same handler.</returns>
    public static SocketsHttpHandler WithDefaultTrust(SocketsHttpHandler handler) => new CertificateValidator(null, TimeProvider.System).Configure(handler);

    /// <summary>Prevents downloads in a handshake whose certificate is validated by another library.</summary>
    public static void DisableDownloads(SslClientAuthenticationOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.CertificateChainPolicy = TrustCheck.OfflinePolicy();
    }

    /// <summary>Completes the validation of an authenticated stream. Call it before any data is sent or read.</summary>
    /// <exception cref="AuthenticationException">A certificate is revoked, or its status cannot be determined.</exception>
    public static Task CheckRevocationAsync(SslStream stream, CancellationToken cancellationToken) =>
        PendingChecks.TryGetValue(stream, out var pending) ? pending.Checker.CheckAsync(pending.Path, cancellationToken) : Task.CompletedTask;

    /// <summary>Makes a handler validate the chain, host name and revocation status of servers.</summary>
    /// <returns>The same handler.</returns>
    public SocketsHttpHandler Configure(SocketsHttpHandler handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        Configure(handler.SslOptions, checksHostName: true);
        handler.PlaintextStreamFilter = CheckRevocationAsync;
        return handler;
    }

    /// <summary>Makes a client's handshake validate the server. Call <c>CheckRevocationAsync</c> after the handshake.</summary>
    public void Configure(SslClientAuthenticationOptions options, bool checksHostName)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.CertificateChainPolicy = HandshakePolicy();
        options.RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
        {
            Validate(stream, certificate ?? throw new CertificateRejectedException("the server sent no certificate"), chain, TrustCheck.ServerUse);
            if (checksHostName && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
                throw new CertificateRejectedException($"the certificate {TrustCheck.Describe(certificate)} does not match the host name")
                {
                    IsOfOtherHost = true,
                };
            return true;
        };
    }

    internal static async ValueTask<Stream> CheckRevocationAsync(SocketsHttpPlaintextStreamFilterContext context, CancellationToken cancellationToken)
    {
        if (context.PlaintextStream is SslStream stream)
            await CheckRevocationAsync(stream, cancellationToken);
        return context.PlaintextStream;
    }

    internal void Configure(SslServerAuthenticationOptions options, ClientAuth clientAuth)
    {
        options.ClientCertificateRequired = clientAuth != ClientAuth.None;
        // A resumed session has the client's certificate but not its intermediates, so its chain could not be validated again.
        options.AllowTlsResume = clientAuth == ClientAuth.None;
        options.CertificateChainPolicy = HandshakePolicy();
        options.RemoteCertificateValidationCallback = (stream, certificate, chain, _) =>
        {
            if (certificate is not null)
                Validate(stream, certificate, chain, TrustCheck.ClientUse);
            else if (clientAuth == ClientAuth.Required)
                throw new CertificateRejectedException("the client sent no certificate, but ssl.client.auth=required", TlsAlert.BadCertificate);
            return true;
        };
    }

    /// <summary>Whether a server with this certificate would be trusted, apart from host name and revocation.</summary>
    internal bool Trusts(SslStreamCertificateContext server) => Trusts(server, TrustCheck.ServerUse);

    /// <summary>Whether this certificate would be trusted for a server, but not for a client.</summary>
    internal bool TrustsOnlyAsServer(SslStreamCertificateContext peer) => Trusts(peer) && !Trusts(peer, TrustCheck.ClientUse);

    private bool Trusts(SslStreamCertificateContext peer, Oid use)
    {
        try
        {
            BuildPath(peer.TargetCertificate, [.. peer.IntermediateCertificates], use);
            return true;
        }
        catch (CertificateRejectedException)
        {
            return false;
        }
    }

    // SslStream builds a chain before it calls back. That result is not used, so it needs no trust anchors.
    private static X509ChainPolicy HandshakePolicy()
    {
        var policy = TrustCheck.OfflinePolicy();
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        return policy;
    }

    private void Validate(object stream, X509Certificate certificate, X509Chain? sent, Oid use)
    {
        try
        {
            var path = BuildPath(certificate, sent is null ? [] : sent.ChainPolicy.ExtraStore, use);
            if (_properties.ChecksRevocation())
                PendingChecks.AddOrUpdate(stream, new PendingCheck(_revocation, path));
        }
        catch (Exception e) when (e is TlsException or CryptographicException)
        {
            throw new CertificateRejectedException($"the certificate cannot be validated: {e.Message}");
        }
    }

    private byte[][] BuildPath(X509Certificate certificate, X509Certificate2Collection sent, Oid use) =>
        TrustCheck.BuildPath(certificate, sent, _trusted.Value, use, _time.GetUtcNow());

    private sealed record PendingCheck(RevocationChecker Checker, byte[][] Path);
}
