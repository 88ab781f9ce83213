using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Barnabas.Transport.Tls;
using static Barnabas.Transport.Tests.Tls.TlsPeers;
using TlsContext = Barnabas.Transport.Tls.TlsContext;

namespace Barnabas.Transport.Tests.Tls;

public sealed class RevocationTests : IDisposable
{
    private static readonly (string, string)[] Enabled = [("com.sun.net.ssl.checkRevocation", "true"), ("com.sun.security.enableCRLDP", "true")];

    private readonly DownloadServer _web = new();
    private readonly TestCertificate _root = TestCertificate.Ca("root");
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly TlsContext _server;

    public RevocationTests() => _server = Context([.. _root.Issue("broker").KeyStore, .. _root.TrustStore, Required, .. Enabled], _time);

    public void Dispose() => _web.Dispose();

    [Fact]
    public async Task A_revocation_takes_effect_when_the_cached_CRL_is_refreshed()
    {
        var (alice, bob) = (Issue(_root, "alice"), Issue(_root, "bob"));
        Serve(_root.Crl(2, bob));
        Assert.Equal("CN=alice", await ConnectAsync(alice));
        Assert.Contains("'CN=bob' issued by 'CN=root' is revoked", await ConnectAsync(bob));
        Assert.Single(_web.Requests);
        Serve(_root.Crl(2, alice, bob));
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Contains("is revoked", await ConnectAsync(alice));
    }

    [Theory]
    [InlineData("empty")]
    [InlineData("expired")]
    [InlineData("another key")]
    [InlineData("no distribution point")]
    public async Task An_undeterminable_status_rejects_the_certificate(string fault)
    {
        Serve(
            fault switch
            {
                "empty" => [],
                "expired" => _root.Crl(-1),
                "another key" => TestCertificate.Ca("root").Crl(2),
                _ => _root.Crl(2),
            }
        );
        var alice = fault == "no distribution point" ? _root.Issue("alice") : Issue(_root, "alice");
        Assert.Contains("could not determine the revocation status", await ConnectAsync(alice));
    }

    [Fact]
    public async Task No_CRL_is_fetched_for_a_certificate_that_is_untrusted_or_whose_issuer_is_revoked()
    {
        Assert.Contains("is not trusted", await ConnectAsync(Issue(TestCertificate.Ca("root"), "bob")));
        Assert.Empty(_web.Requests);
        var issuing = TestCertificate.Ca("issuing", _root, extensions: DistributionPoint("root.crl"));
        Serve(_root.Crl(2, issuing));
        Assert.Contains("'CN=issuing' issued by 'CN=root' is revoked", await ConnectAsync(Issue(issuing, "alice", "issuing.crl")));
        Assert.Equal(["root.crl"], _web.Requests);
    }

    [Fact]
    public async Task A_slow_CRL_server_delays_only_the_connections_that_need_it()
    {
        var (requested, slow) = (new TaskCompletionSource(), new TaskCompletionSource<byte[]>());
        _web.Respond = path => path == "slow.crl" && requested.TrySetResult() ? slow.Task : Task.FromResult(_root.Crl(2));
        var waiting = ConnectAsync(Issue(_root, "bob", "slow.crl"));
        await requested.Task;
        Assert.Equal("CN=alice", await ConnectAsync(Issue(_root, "alice")));
        Assert.False(waiting.IsCompleted);
        slow.SetResult(_root.Crl(2));
        Assert.Equal("CN=bob", await waiting);
    }

    [Fact]
    public async Task Kafka_and_HTTPS_clients_reject_a_revoked_server()
    {
        var broker = Issue(_root, "broker");
        Serve(_root.Crl(2, broker));
        var (server, client) = (Context(broker.KeyStore), Context([.. _root.TrustStore, .. Enabled]));
        Assert.Contains("client: SSL handshake failed: the certificate 'CN=broker' issued by 'CN=root' is revoked", await ExchangeAsync(server, client));

        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var handler = new SocketsHttpHandler { UseProxy = false };
        client.Configure(handler);
        using var http = new HttpClient(handler);
        var requesting = http.GetAsync(new Uri($"https://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}/"));
        using var accepted = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(accepted.GetStream());
        await tls.AuthenticateAsServerAsync(server.ServerOptions());
        Assert.Contains("is revoked", (await Assert.ThrowsAsync<HttpRequestException>(() => requesting)).GetBaseException().Message);
    }

    [Fact]
    public void Revocation_checks_without_CRLs_fail_at_startup() =>
        Assert.Contains("enableCRLDP", Assert.Throws<TlsException>(() => Context([Enabled[0]])).Message);

    private X509Extension DistributionPoint(string path) => CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([_web.Url(path)]);

    private TestCertificate Issue(TestCertificate ca, string name, string path = "root.crl") => ca.Issue(name, extensions: DistributionPoint(path));

    private void Serve(byte[] crl) => _web.Respond = _ => Task.FromResult(crl);

    private Task<string> ConnectAsync(TestCertificate client) => ExchangeAsync(_server, Context([.. client.KeyStore, .. _root.TrustStore]));
}
