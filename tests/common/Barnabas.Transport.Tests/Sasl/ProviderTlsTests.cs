using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Barnabas.Tests.Support;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Transport.Tests.Sasl;

/// <summary>An OAuth provider whose certificate is from a private CA.</summary>
public sealed class ProviderTlsTests
{
    private static readonly TestCertificate Ca = TestCertificate.Ca("provider CA");

    [Fact]
    public async Task The_trust_store_in_the_JAAS_entry_verifies_the_provider() => Assert.Equal("token", await FetchTokenAsync(Ca.TrustStore));

    [Fact]
    public async Task A_provider_outside_the_trust_store_is_rejected()
    {
        var error = await Assert.ThrowsAsync<SaslException>(() => FetchTokenAsync(TestCertificate.Ca("other CA").TrustStore));
        Assert.Contains("'CN=provider' issued by 'CN=provider CA' is not trusted", error.Message);
        Assert.DoesNotContain("inner exception", error.Message);
        await Assert.ThrowsAsync<SaslException>(() => FetchTokenAsync([]));
    }

    [Fact]
    public void Provider_TLS_options_equality_ignores_non_SSL_settings()
    {
        Assert.Equal(Options([.. Ca.TrustStore, ("clientId", "a")]), Options(Ca.TrustStore));
        Assert.NotEqual(Options(Ca.TrustStore), Options(TestCertificate.Ca("other CA").TrustStore));
    }

    private static ProviderTls Options((string Key, string Value)[] options) => new(options.ToDictionary());

    private static async Task<string> FetchTokenAsync((string Key, string Value)[] jaasOptions)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ServeOneTokenAsync(listener);
        var options = new TokenEndpointOptions
        {
            Address = new Uri($"https://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}/token"),
            ClientId = "client",
            ClientSecret = "secret",
            RetryBackoffMax = TimeSpan.Zero,
            Tls = Options(jaasOptions),
        };
        using var endpoint = new TokenEndpoint(options, TimeProvider.System, NullLogger.Instance);
        try
        {
            return await endpoint.GetAsync(TestContext.Current.CancellationToken);
        }
        finally
        {
            await serving;
        }
    }

    private static async Task ServeOneTokenAsync(TcpListener listener)
    {
        using var client = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(client.GetStream());
        try
        {
            await tls.AuthenticateAsServerAsync(Ca.Issue("provider").Certificate);
            await tls.WriteAsync("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 24\r\n\r\n{\"access_token\":\"token\"}"u8.ToArray());
            await tls.CopyToAsync(Stream.Null);
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            // The client rejected the certificate, which the test checks.
        }
    }
}
