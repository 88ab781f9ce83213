using System.Diagnostics.CodeAnalysis;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;

namespace Barnabas.ObjectStores.S3;

/// <summary>Creates the SDK's HTTP client, which detects stalls and has no deadline. The SDK leaves certificate validation to such a factory.</summary>
internal sealed class S3HttpClients(S3Options options, TimeProvider time) : HttpClientFactory
{
    private const string BundleVariable = "AWS_CA_BUNDLE";

    // Some servers send nothing while they copy an object or assemble its parts.
    private static readonly TimeSpan CopyTime = TimeSpan.FromMinutes(4);

    [SuppressMessage("Security", "CA5359", Justification = "The operator has disabled the certificate check.")]
    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        var sockets = new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) };
        if (!options.ChecksCertificate)
            sockets.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        else if (Environment.GetEnvironmentVariable(BundleVariable) is { Length: > 0 } bundle)
            sockets.SslOptions.CertificateChainPolicy = TrustOnly(bundle);
        var handler = new StallHandler(sockets, time)
        {
            StallTimeout = options.StallTimeout,
            StartTimeout = options.StartTimeout,
            ServerTimeOf = static request => IsCopy(request) || IsCompletion(request) ? CopyTime : TimeSpan.Zero,
            IsStreamed = static request => request.Method == HttpMethod.Get && request.RequestUri!.Query == "?x-id=GetObject",
        };
        return new(new ListingHandler(handler)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    private static bool IsCopy(HttpRequestMessage request) => request.Method == HttpMethod.Put && request.Headers.Contains("x-amz-copy-source");

    private static bool IsCompletion(HttpRequestMessage request) =>
        request.Method == HttpMethod.Post && request.RequestUri!.Query.Contains("uploadId=", StringComparison.Ordinal);

    private static X509ChainPolicy TrustOnly(string bundle)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(bundle);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new AuthenticationException($"the file in {BundleVariable} cannot be read: {error.Message}", error);
        }
        return policy.CustomTrustStore.Count > 0 ? policy : throw new AuthenticationException($"the file in {BundleVariable} has no certificates");
    }
}
