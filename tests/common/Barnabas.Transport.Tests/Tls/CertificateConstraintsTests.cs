using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Tests.Support;
using Barnabas.Transport.Tls;
using static Barnabas.Transport.Tests.Tls.TlsPeers;

namespace Barnabas.Transport.Tests.Tls;

public sealed class CertificateConstraintsTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TestCertificate _root = TestCertificate.Ca("root");

    [Fact]
    public async Task Each_of_several_CAs_with_the_same_subject_is_trusted()
    {
        var next = TestCertificate.Ca("root");
        var server = Server(("ssl.truststore.certificates", _root.Chain + next.Chain));
        Assert.Equal("CN=alice", await ExchangeAsync(server, Client(_root.Issue("alice"))));
        Assert.Equal("CN=bob", await ExchangeAsync(server, Client(next.Issue("bob"))));
        Assert.Equal("CN=carol", await ExchangeAsync(server, Client(TestCertificate.Ca("issuing", next).Issue("carol"))));
        Assert.Contains("is not trusted", await ExchangeAsync(server, Client(TestCertificate.Ca("root").Issue("dave"))));
        Assert.Contains("is not trusted", await ExchangeAsync(server, Client(next.Issue("erin", isExpired: true))));
    }

    [Fact]
    public async Task A_certificate_with_the_subject_of_its_CA_is_trusted_only_if_that_CA_signed_it()
    {
        Assert.Equal("CN=root", await ExchangeAsync(Server(), Client(_root.Issue("root"))));
        Assert.Contains("is not trusted", await ExchangeAsync(Server(), Client(TestCertificate.Ca("root").Issue("root"))));
        Assert.Contains("is not trusted", await ExchangeAsync(Server(), Client(TestCertificate.Ca("root"))));
        Assert.Contains("is not trusted", await ExchangeAsync(Server(), Client(_root.Issue("root", isExpired: true))));
    }

    [Fact]
    public async Task Extended_key_usage_is_checked_on_the_peer_certificate_but_not_on_its_CA()
    {
        var issuing = TestCertificate.Ca("issuing", _root, extensions: new X509EnhancedKeyUsageExtension([TrustCheck.ServerUse], false));
        Assert.Equal("CN=alice", await ExchangeAsync(Server(), Client(issuing.Issue("alice"))));
        var anyUse = _root.Issue("bob", extensions: new X509EnhancedKeyUsageExtension([new Oid("2.5.29.37.0")], false));
        Assert.Equal("CN=bob", await ExchangeAsync(Server(), Client(anyUse)));
    }

    [Fact]
    public async Task A_certificate_without_the_digitalSignature_key_usage_is_rejected()
    {
        var client = Client(_root.Issue("alice", extensions: new X509KeyUsageExtension(X509KeyUsageFlags.NonRepudiation, true)));
        Assert.Contains("; replace it", await ExchangeAsync(Server(), client));
    }

    [Theory]
    [InlineData(1024, "SHA256", 1024, "SHA256", null)]
    [InlineData(1024, "SHA256", 1024, "MD5", null)]
    [InlineData(1024, "MD5", 1024, "SHA256", "'CN=leaf' issued by 'CN=ca' is signed with MD5")]
    [InlineData(768, "SHA256", 1024, "SHA256", "'CN=leaf' issued by 'CN=ca' has an RSA key")]
    [InlineData(1024, "SHA256", 768, "SHA256", "'CN=ca' issued by 'CN=ca' has an RSA key")]
    public void FindWeakness_detects_weak_keys_and_signature_algorithms(int leafBits, string leafHash, int caBits, string caHash, string? expected)
    {
        using var caKey = RSA.Create(caBits);
        using var leafKey = RSA.Create(leafBits);
        using var ca = Sign("ca", caKey, caKey, caHash);
        using var leaf = Sign("leaf", leafKey, caKey, leafHash);
        var weakness = CertificateConstraints.FindWeakness([leaf, ca]);
        if (expected is null)
            Assert.Null(weakness);
        else
            Assert.Contains(expected, weakness);
    }

    private static X509Certificate2 Sign(string name, RSA key, RSA caKey, string hash) =>
        new CertificateRequest($"CN={name}", key, new HashAlgorithmName(hash), RSASignaturePadding.Pkcs1).Create(
            new X500DistinguishedName("CN=ca"),
            new RsaSigner(caKey),
            Now.AddDays(-1),
            Now.AddDays(1),
            [1]
        );

    private TlsContext Server(params (string, string)[] more) => Context([.. _root.Issue("broker").KeyStore, .. _root.TrustStore, Required, .. more]);

    private TlsContext Client(TestCertificate own) => Context([.. own.KeyStore, .. _root.TrustStore]);

    /// <summary>Signs with MD5 or SHA-256. The built-in generator does not support MD5.</summary>
    private sealed class RsaSigner(RSA key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            Convert.FromHexString($"300D06092A864886F70D0101{(hashAlgorithm.Name == "MD5" ? "04" : "0B")}0500");

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => key.SignData(data, hashAlgorithm, RSASignaturePadding.Pkcs1);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
