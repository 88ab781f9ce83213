using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Checks validated chains against the CRLs at their distribution points. As in Java, a CRL is cached for 30 seconds, and a certificate whose
/// status cannot be determined is rejected. X509Chain is not used because it blocks its thread and caches a CRL until it expires. Thread-safe.
/// </summary>
internal sealed class RevocationChecker(TimeProvider time)
{
    private const int MaxCrlBytes = 32 * 1024 * 1024;
    private const int MaxCachedCrls = 256;
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DownloadTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Url, string Issuer), Task<Download>> _downloads = [];

    /// <param name="path">DER certificates from the peer's own to the trust anchor, which is not checked.</param>
    /// <param name="cancellationToken">Ends the wait; a download continues for other connections.</param>
    /// <exception cref="CertificateRejectedException">A certificate is revoked, or its status cannot be determined.</exception>
    public async Task CheckAsync(byte[][] path, CancellationToken cancellationToken)
    {
        // From the anchor down, so that a revoked CA cannot choose a URL.
        for (var i = path.Length - 2; i >= 0; i--)
        {
            using var certificate = X509CertificateLoader.LoadCertificate(path[i]);
            if (await IsRevokedAsync(certificate, path[i + 1], cancellationToken))
                throw new CertificateRejectedException($"the certificate {TrustCheck.Describe(certificate)} is revoked", TlsAlert.CertificateRevoked);
        }
    }

    private async Task<bool> IsRevokedAsync(X509Certificate2 certificate, byte[] issuer, CancellationToken cancellationToken)
    {
        var reason = "it names no HTTP CRL distribution point";
        var urls = RevocationList.DistributionPointsOf(certificate);
        foreach (var url in urls.Where(url => url.StartsWith("http", StringComparison.OrdinalIgnoreCase)))
        {
            var download = await GetAsync(url, issuer).WaitAsync(cancellationToken);
            if (download.List is { } list && list.Covers(certificate, urls, time.GetUtcNow()))
                return list.Contains(certificate);
            reason = $"{url}: {download.Error ?? "the CRL is out of date or does not cover the certificate"}";
        }
        throw new CertificateRejectedException($"could not determine the revocation status of the certificate {TrustCheck.Describe(certificate)}: {reason}");
    }

    private Task<Download> GetAsync(string url, byte[] issuer)
    {
        var key = (url, Convert.ToHexString(SHA256.HashData(issuer)));
        lock (_lock)
        {
            if (_downloads.TryGetValue(key, out var cached) && !IsStale(cached))
                return cached;
            foreach (var stale in _downloads.Where(entry => IsStale(entry.Value)).ToList())
                _downloads.Remove(stale.Key);
            if (_downloads.Count >= MaxCachedCrls)
                return Task.FromResult(new Download(null, $"more than {MaxCachedCrls} CRLs are in use", time.GetTimestamp()));
            return _downloads[key] = DownloadAsync(url, issuer);
        }
    }

    private bool IsStale(Task<Download> download) =>
        download.IsCompleted
        && (!download.IsCompletedSuccessfully || time.GetElapsedTime(download.Result.Timestamp) >= (download.Result.List is null ? RetryBackoff : CacheTime));

    private async Task<Download> DownloadAsync(string url, byte[] issuer)
    {
        // Each yield leaves the current thread, which may be one that polls sockets.
        await Task.Yield();
        try
        {
            using var handler = new SocketsHttpHandler { UseCookies = false, MaxAutomaticRedirections = 5 };
            CertificateValidator.DisableDownloads(handler.SslOptions);
            using var http = new HttpClient(handler) { MaxResponseContentBufferSize = MaxCrlBytes, Timeout = DownloadTimeout };
            var bytes = await http.GetByteArrayAsync(new Uri(url));
            await Task.Yield();
            using var signer = X509CertificateLoader.LoadCertificate(issuer);
            return new Download(RevocationList.Read(bytes, signer), null, time.GetTimestamp());
        }
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or OperationCanceledException
                        or UriFormatException
                        or NotSupportedException
                        or CryptographicException
                        or AsnContentException
            )
        {
            return new Download(null, e.Message, time.GetTimestamp());
        }
    }

    private sealed record Download(RevocationList? List, string? Error, long Timestamp);
}
