using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Broker.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Security;

/// <summary>ssl.client.auth is enforced for every accepted spelling of the setting.</summary>
public sealed class ClientCertificateTests
{
    private readonly string _certificate;
    private readonly string _key;

    public ClientCertificateTests()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        (_certificate, _key) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    [Theory]
    [InlineData("ssl.client.auth", "required ")]
    [InlineData("listener.name.ssl.ssl.client.auth", "\trequired")]
    [InlineData("listener.name.SSL.ssl.client.auth", "required")]
    public async Task A_client_without_a_certificate_is_rejected_if_client_auth_is_required(string key, string value)
    {
        await using var broker = await StartAsync(key, value);
        Assert.False(await IsServedAsync(broker, Trust()));
        Assert.True(await IsServedAsync(broker, [.. Trust(), .. Identity()]));
    }

    [Theory]
    [InlineData("ssl.client.auth")]
    [InlineData("listener.name.ssl.ssl.client.auth")]
    [InlineData("listener.name.SSL.ssl.client.auth")]
    public async Task An_invalid_client_auth_value_fails_startup(string key) =>
        Assert.StartsWith(
            $"Invalid value REQUIRED for configuration {key}: ",
            (await Assert.ThrowsAsync<ConfigException>(() => StartAsync(key, "REQUIRED"))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("required")]
    [InlineData("requested")]
    public async Task Client_auth_without_a_trust_store_fails_startup(string value) =>
        Assert.Contains(
            "needs a trust store",
            (await Assert.ThrowsAsync<ConfigException>(() => StartAsync("ssl.client.auth", value, hasTrustStore: false))).Message,
            StringComparison.Ordinal
        );

    private Task<TestBroker> StartAsync(string key, string value, bool hasTrustStore = true) =>
        Brokers.StartAsync([
            ("listeners", "SSL://localhost:0,CONTROLLER://localhost:0"),
            ("advertised.listeners", "SSL://localhost:0"),
            ("inter.broker.listener.name", "SSL"),
            ("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,SSL:SSL"),
            .. hasTrustStore ? Trust() : [],
            .. Identity(),
            (key, value),
        ]);

    private (string Key, string Value)[] Trust() => [("ssl.truststore.type", "PEM "), ("ssl.truststore.certificates", _certificate)];

    private (string Key, string Value)[] Identity() =>
        [("ssl.keystore.type", "PEM"), ("ssl.keystore.certificate.chain", _certificate), ("ssl.keystore.key", _key)];

    private static async Task<bool> IsServedAsync(TestBroker broker, (string Key, string Value)[] properties)
    {
        var settings = properties.ToDictionary(property => property.Key, property => property.Value);
        var context = new TlsContext(new TlsSettings(name => ConfigDefinitions.Admin.TextOf(settings, "", name)), TimeProvider.System, NullLogger.Instance);
        try
        {
            await using var client = await RawClient.ConnectAsync(broker, new TlsTransport(broker.Transport, context, NullLogger.Instance));
            return (await client.CallAsync(new ApiVersionsRequest { ClientSoftwareName = "a", ClientSoftwareVersion = "1" }, 3)).ErrorCode == ErrorCode.None;
        }
        catch (IOException)
        {
            // The broker ended the connection.
            return false;
        }
    }
}
