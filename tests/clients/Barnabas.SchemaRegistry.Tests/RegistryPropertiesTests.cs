using System.Net;
using Barnabas.Transport.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class RegistryPropertiesTests
{
    [Theory]
    [InlineData("basic.auth.credentials.source=USER_INFO schema.registry.basic.auth.user.info=a:b:c", "Basic YTpiOmM=")]
    [InlineData("bearer.auth.token=abc bearer.auth.logical.cluster=lsrc-1", "Bearer abc lsrc-1")]
    [InlineData("bearer.auth.issuer.endpoint.url={0}/token bearer.auth.client.id=a bearer.auth.client.secret=b", "Bearer issued")]
    [InlineData("basic.auth.user.info= schema.registry.ssl.keystore.location=", "")]
    public async Task Credentials_are_sent_to_the_registry(string properties, string expected)
    {
        await using var registry = await TestRegistry.StartAsync();
        string? received = null;
        registry.Instead = async context =>
        {
            received = $"{context.Request.Headers.Authorization} {context.Request.Headers["target-sr-cluster"]}".Trim();
            await context.Response.WriteAsync(context.Request.Path == "/token" ? """{"access_token":"issued","expires_in":600}""" : "[]");
            return true;
        };
        await ListSubjectsAsync(registry.Url, Split(string.Format(null, properties, registry.Url)));
        Assert.Equal(expected, received);
    }

    [Theory]
    [InlineData("basic.auth.user.info=hunter2", "USER:PASSWORD")]
    [InlineData("basic.auth.credentials.source=SASL_INHERIT", "URL or USER_INFO")]
    [InlineData("basic.auth.user.info=a:hunter2 bearer.auth.token=hunter2", "not both")]
    [InlineData("bearer.auth.token=hunter2\nx", "printable ASCII")]
    [InlineData("max.retries=-1", "max.retries")]
    [InlineData("ssl.truststore.type=PEM ssl.truststore.certificates=x", "ssl.*")]
    public void Invalid_property_is_rejected_without_revealing_secrets(string properties, string expected)
    {
        var error = Assert.Throws<ArgumentException>(() =>
            RegistryProperties.Parse(Split($"schema.registry.url=http://registry.invalid {properties}").ToDictionary())
        );
        Assert.Contains(expected, error.Message);
        Assert.DoesNotContain("hunter2", error.Message);
    }

    [Fact]
    public async Task Requests_go_through_the_configured_proxy()
    {
        await using var registry = await TestRegistry.StartAsync();
        await using var proxy = await TestRegistry.StartAsync();
        await ListSubjectsAsync(registry.Url, Split($"proxy.host=127.0.0.1 proxy.port={new Uri(proxy.Url).Port}"));
        Assert.Equal((1, 0), (proxy.Requests.Count, registry.Requests.Count));
    }

    [Fact]
    public async Task Mutual_TLS_uses_the_stores_and_verifies_the_host_name()
    {
        var ca = TestCertificate.Ca("ca");
        await using var server = await StartTlsServerAsync(ca, "other.invalid");

        var (url, key, anyHost) = (server.Urls.Single(), ca.Issue("client").KeyStore, ("schema.registry.ssl.endpoint.identification.algorithm", ""));
        await ListSubjectsAsync(url, [.. key, .. ca.TrustStore, anyHost]);
        await Assert.ThrowsAsync<SchemaRegistryException>(() => ListSubjectsAsync(url, [.. key, .. ca.TrustStore]));
        await Assert.ThrowsAsync<SchemaRegistryException>(() => ListSubjectsAsync(url, [.. key, anyHost]));
        await Assert.ThrowsAsync<SchemaRegistryException>(() => ListSubjectsAsync(url, [.. ca.TrustStore, anyHost]));
    }

    [Fact]
    public async Task The_token_endpoint_uses_the_TLS_stores()
    {
        var ca = TestCertificate.Ca("ca");
        await using var provider = await StartTlsServerAsync(ca, "localhost");
        await using var registry = await TestRegistry.StartAsync();
        var endpoint = $"https://localhost:{new Uri(provider.Urls.Single()).Port}/token";
        var oauth = Split($"bearer.auth.issuer.endpoint.url={endpoint} bearer.auth.client.id=a bearer.auth.client.secret=b");
        await ListSubjectsAsync(registry.Url, [.. ca.Issue("client").KeyStore, .. ca.TrustStore, .. oauth]);
        Assert.Single(registry.Requests);
    }

    [Fact]
    public void Every_TLS_setting_is_known()
    {
        var keys = new List<string>();
        _ = new TlsSettings(key =>
        {
            keys.Add(key);
            return null;
        });
        Assert.NotEmpty(keys);
        Assert.All(keys.Where(key => key.StartsWith("ssl.", StringComparison.Ordinal)), key => Assert.True(RegistryProperties.IsKnown(key), key));
    }

    [Fact]
    public async Task A_connection_failure_reports_its_innermost_cause()
    {
        using var handler = new SocketsHttpHandler { ConnectCallback = (_, _) => throw new IOException("Failed.", new IOException("certificate required")) };
        using var client = new SchemaRegistryClient(
            new SchemaRegistryOptions
            {
                Url = "http://127.0.0.1",
                Handler = handler,
                MaxRetries = 0,
            }
        );
        Assert.Contains("Failed. certificate required", (await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSubjectsAsync())).Message);
    }

    [Fact]
    public async Task A_URL_with_an_unescaped_password_gets_a_hint()
    {
        var error = await Assert.ThrowsAsync<ArgumentException>(() => ListSubjectsAsync("http://app:hunter2/x@registry.invalid", []));
        Assert.Contains("percent-encoded", error.Message);
        Assert.DoesNotContain("hunter2", error.Message);
    }

    private static async Task<WebApplication> StartTlsServerAsync(TestCertificate ca, string host)
    {
        var settings = ca.Issue("server", host).KeyStore.Concat(ca.TrustStore).Append(("ssl.client.auth", "required")).ToDictionary();
        var tls = new TlsContext(new(settings.GetValueOrDefault), TimeProvider.System, NullLogger.Instance);
        var handshake = new TlsHandshakeCallbackOptions { OnConnection = _ => new(tls.ServerOptions()) };
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(handshake)));
        var server = builder.Build();
        server.MapGet("/subjects", () => "[]");
        server.MapPost("/token", () => """{"access_token":"issued","expires_in":600}""");
        await server.StartAsync();
        return server;
    }

    private static (string, string)[] Split(string properties) =>
        [.. properties.Split(' ').Select(pair => pair.Split('=', 2)).Select(pair => (pair[0], pair[1]))];

    private static async Task ListSubjectsAsync(string url, (string, string)[] properties)
    {
        var all = properties.Concat([("schema.registry.url", url), ("max.retries", "0")]).ToDictionary();
        Assert.All(all.Keys, key => Assert.True(RegistryProperties.IsKnown(key), key));
        using var client = new SchemaRegistryClient(RegistryProperties.Parse(all));
        Assert.Empty(await client.GetSubjectsAsync());
    }
}
