using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Tests.Support;
using Barnabas.Transport.Memory;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Transport.Tests.Tls.TlsPeers;
using TlsContext = Barnabas.Transport.Tls.TlsContext;

namespace Barnabas.Transport.Tests.Tls;

public sealed class CertificateValidationTests
{
    private readonly TestCertificate _root = TestCertificate.Ca("root");

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task Peers_with_an_intermediate_CA_connect_repeatedly(string protocol)
    {
        var issuing = TestCertificate.Ca("issuing", _root);
        var client = Context([.. issuing.Issue("alice").KeyStore, .. _root.TrustStore, ("ssl.enabled.protocols", protocol)]);
        foreach (var (clientAuth, expected) in ((string, string)[])[("required", "CN=alice"), ("requested", "CN=alice"), ("none", "anonymous")])
        {
            var server = Context([.. issuing.Issue("broker").KeyStore, .. _root.TrustStore, ("ssl.client.auth", clientAuth)]);
            for (var i = 0; i < 3; i++)
                Assert.Equal(expected, await ExchangeAsync(server, client));
        }
    }

    [Fact]
    public async Task No_certificate_causes_a_download_by_default()
    {
        using var web = new DownloadServer();
        X509Extension[] urls =
        [
            new X509AuthorityInformationAccessExtension([web.Url("ocsp")], [web.Url("issuer")]),
            CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([web.Url("crl")]),
        ];
        var (trusted, untrusted) = (_root.Issue("alice", extensions: urls), TestCertificate.Ca("other").Issue("bob", extensions: urls));
        Assert.Equal("CN=alice", await ExchangeAsync(Peer(trusted), Peer(trusted)));
        Assert.Contains("'CN=bob' issued by 'CN=other' is not trusted", await ExchangeAsync(Peer(trusted), Peer(untrusted)));
        Assert.Contains("client: SSL handshake failed: the certificate 'CN=bob'", await ExchangeAsync(Peer(untrusted), Peer(trusted)));
        Assert.Empty(web.Requests);
    }

    [Fact]
    public async Task An_intermediate_anchor_vouches_only_for_certificates_that_it_signed()
    {
        var issuing = TestCertificate.Ca("issuing", _root);
        var server = Context([.. _root.Issue("broker").KeyStore, .. issuing.TrustStore, Required]);
        Assert.Equal("CN=alice", await ExchangeAsync(server, Peer(issuing.Issue("alice"))));
        Assert.Contains("is not trusted", await ExchangeAsync(server, Peer(_root.Issue("bob"))));
        Assert.Contains("is not trusted", await ExchangeAsync(server, Peer(TestCertificate.Ca("issuing").Issue("carol"))));
        Assert.Contains("is not trusted", await ExchangeAsync(server, Peer(issuing.Issue("dave").Issue("admin"))));
    }

    [Fact]
    public async Task An_expired_certificate_is_accepted_only_if_it_is_the_trust_anchor()
    {
        var expired = TestCertificate.Ca("expired", isExpired: true);
        var server = Context([.. _root.Issue("broker").KeyStore, .. expired.TrustStore, Required]);
        Assert.Equal("CN=alice", await ExchangeAsync(server, Peer(expired.Issue("alice"))));
        Assert.Contains("NotTimeValid", await ExchangeAsync(server, Peer(expired.Issue("bob", isExpired: true))));
        Assert.Contains("NotTimeValid", await ExchangeAsync(server, Peer(TestCertificate.Ca("issuing", expired, isExpired: true).Issue("carol"))));
    }

    [Fact]
    public async Task A_certificate_for_servers_only_is_rejected_as_a_client()
    {
        var serverOnly = _root.Issue("alice", extensions: new X509EnhancedKeyUsageExtension([TrustCheck.ServerUse], false));
        Assert.Contains("NotValidForUsage", await ExchangeAsync(Peer(serverOnly), Peer(serverOnly)));
    }

    [Fact]
    public async Task A_rejected_client_receives_an_alert()
    {
        var server = Peer(_root.Issue("broker"));
        (string, string)[] tls12 = [.. _root.TrustStore, ("ssl.protocol", "TLSv1.2")];
        Assert.Contains("alert bad certificate", await ExchangeAsync(server, Context(tls12)));
        Assert.Contains("alert certificate unknown", await ExchangeAsync(server, Context([.. tls12, .. TestCertificate.Ca("other").Issue("bob").KeyStore])));
        Assert.Contains("client: Connection to", await ExchangeAsync(server, Context(_root.TrustStore)));
    }

    [Fact]
    public async Task The_server_names_the_CAs_that_it_accepts()
    {
        var memory = new MemoryTransport(TimeProvider.System);
        await using var listener = await new TlsTransport(memory, Peer(_root.Issue("broker")), NullLogger.Instance).ListenAsync("localhost", 9093);
        await using var client = await memory.ConnectAsync("localhost", 9093, default);
        await using var server = await listener.AcceptAsync(default);
        var receiving = server.ReceiveAsync(new byte[1], default);
        var options = Context(_root.TrustStore).ClientOptions("localhost");
        string[] issuers = [];
        options.LocalCertificateSelectionCallback = (_, _, _, _, acceptable) => (issuers = acceptable).Length > 0 ? _root.Issue("alice").Certificate : null!;
        await using var tls = new SslStream(new TransportStream(client));
        await tls.AuthenticateAsClientAsync(options);
        await tls.WriteAsync(new byte[1]);
        Assert.Equal(1, await receiving);
        Assert.Equal(["CN=root"], issuers);
    }

    [Fact]
    public void Subjects_are_formatted_as_in_Java() =>
        GoldenPrincipals.Compare("Tls/golden/subjects.txt", row => "=" + DistinguishedNames.Format(Convert.FromHexString(row[0])));

    private TlsContext Peer(TestCertificate own) => Context([.. own.KeyStore, .. _root.TrustStore, Required]);
}
