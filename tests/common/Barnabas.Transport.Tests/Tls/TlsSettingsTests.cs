using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Tests.Support;
using Barnabas.Transport.Tls;
using static Barnabas.Transport.Tests.Tls.TlsPeers;

namespace Barnabas.Transport.Tests.Tls;

public sealed class TlsSettingsTests : IDisposable
{
    private const string Tls12Suite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    private const SslProtocols Both = SslProtocols.Tls12 | SslProtocols.Tls13;

    private readonly string _file = Path.GetTempFileName();
    private readonly TestCertificate _root = TestCertificate.Ca("root");

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("ssl.cipher.suites", Tls12Suite + ",TLS_EMPTY_RENEGOTIATION_INFO_SCSV,SSL_RSA_WITH_3DES_EDE_CBC_SHA", SslProtocols.Tls12)]
    [InlineData("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384", SslProtocols.Tls13)]
    [InlineData("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384," + Tls12Suite, Both)]
    [InlineData("ssl.enabled.protocols", "TLSv1.2,TLSv1.1,TLSv1", SslProtocols.Tls12)]
    [InlineData("ssl.engine.factory.class", "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory", Both)]
    [InlineData("ssl.protocol", "TLS", Both)]
    [InlineData("ssl.secure.random.implementation", "SHA1PRNG", Both)]
    public async Task Usual_Kafka_settings_work(string key, string value, SslProtocols protocols)
    {
        var server = Context([.. _root.Issue("broker").KeyStore, (key, value)]);
        Assert.Equal(protocols, server.ServerOptions().EnabledSslProtocols);
        Assert.Equal("anonymous", await ExchangeAsync(server, Context(_root.TrustStore)));
        Assert.Equal("anonymous", await ExchangeAsync(server, Context([.. _root.TrustStore, (key, value)])));
    }

    [Theory]
    [InlineData("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384")]
    [InlineData("ssl.cipher.suites", "49195")]
    [InlineData("ssl.enabled.protocols", "TLSv1.1,TLSv1")]
    [InlineData("ssl.enabled.protocols", "TLSv1.2,TLS1.3")]
    [InlineData("ssl.engine.factory.class", "com.example.EngineFactory")]
    [InlineData("ssl.protocol", "DTLS")]
    [InlineData("ssl.provider", "BCFIPS")]
    [InlineData("ssl.keymanager.algorithm", "Spiffe")]
    [InlineData("ssl.trustmanager.algorithm", "Spiffe")]
    [InlineData("ssl.secure.random.implementation", "PKCS11")]
    [InlineData("security.providers", "com.example.ProviderCreator")]
    public void An_unsupported_setting_is_rejected_with_an_error_that_names_its_key(string key, string value) =>
        Assert.Contains(key, Assert.Throws<TlsException>(() => Context([("ssl.enabled.protocols", "TLSv1.2"), (key, value)])).Message);

    /// <summary>keytool wrote these stores: the key of CN=broker with its chain up to CN=own-ca, and trusted entries.</summary>
    [Theory]
    [InlineData("shared.p12", "CN=broker CN=clients-ca", 1)]
    [InlineData("shared-legacy.p12", "CN=broker CN=clients-ca", 1)]
    [InlineData("shared-own-ca.p12", "CN=broker CN=clients-ca CN=own-ca", 0)]
    [InlineData("shared.jks", "CN=broker CN=clients-ca", 0)]
    public void The_CA_chain_of_a_private_key_entry_in_a_trust_store_is_not_implicitly_trusted(string file, string subjects, int warningCount)
    {
        List<string> warnings = [];
        var store = new StoreSettings("PKCS12", Path.Combine(AppContext.BaseDirectory, "Tls", "stores", file), "store-secret", null, null, null);
        Assert.Equal(subjects.Split(' '), KeyStoreReader.ReadTrust(store, warnings)!.Select(certificate => certificate.Subject).Order(StringComparer.Ordinal));
        Assert.Equal(warningCount, warnings.Count);
    }

    [Fact]
    public async Task A_large_PKCS12_store_in_the_JVM_property_is_the_default_trust_store()
    {
        X509Certificate2Collection all =
        [
            .. Enumerable
                .Range(0, 250)
                .Select(i => TestCertificate.Ca($"ca-{i}"))
                .Append(_root)
                .Select(ca => X509CertificateLoader.LoadCertificate(ca.Certificate.RawData)),
        ];
        File.WriteAllBytes(_file, all.Export(X509ContentType.Pkcs12, "store-secret")!);
        (string, string)[] properties = [("javax.net.ssl.trustStore", _file), ("javax.net.ssl.trustStorePassword", "store-secret")];
        var peer = Context([.. _root.Issue("alice").KeyStore, .. properties, Required]);
        Assert.Equal("CN=alice", await ExchangeAsync(peer, peer));
        Assert.Contains("is not trusted", await ExchangeAsync(peer, Context([.. properties, .. TestCertificate.Ca("configured").TrustStore])));
    }

    [Theory]
    [InlineData("shared.p12")]
    [InlineData("shared.jks")]
    [InlineData("missing.p12")]
    [InlineData("-----BEGIN PRIVATE KEY-----marker")]
    public void Errors_contain_no_password_or_key(string file)
    {
        foreach (var store in (string[])["ssl.keystore", "ssl.truststore"])
        {
            var location = Path.Combine(AppContext.BaseDirectory, "Tls", "stores", file);
            var error = Assert.Throws<TlsException>(() =>
                Context([($"{store}.location", location), ($"{store}.password", "marker-1"), ("ssl.key.password", "marker-2")])
            );
            Assert.DoesNotContain("marker", error.ToString());
        }
    }
}
