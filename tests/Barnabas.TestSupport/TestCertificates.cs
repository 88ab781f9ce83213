using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Tests.Support;

/// <summary>A certificate authority with a server's and a client's certificate, as PEM files and as PKCS#12. All instances share their keys.</summary>
public sealed class TestCertificates
{
    public const string Password = "store-secret";

    private static readonly Lazy<RSAParameters> s_sharedKey = new(NewKey);
    private static readonly Lazy<RSAParameters> s_authorityKey = new(NewKey);
    private static readonly Lazy<RSAParameters> s_serverKey = new(NewKey);
    private static readonly Lazy<RSAParameters> s_clientKey = new(NewKey);

    /// <summary>Returns a copy of an RSA key that is generated once per process, because generation takes longer than most tests.</summary>
    public static RSA SharedKey() => RSA.Create(s_sharedKey.Value);

    public TestCertificates(string folder)
    {
        using var key = RSA.Create(s_authorityKey.Value);
        var request = new CertificateRequest("CN=Barnabas Test CA", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        using var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
        Authority = Path.Combine(folder, "ca.pem");
        File.WriteAllText(Authority, authority.ExportCertificatePem());
        Server = Issue(folder, "server", "CN=localhost", s_serverKey.Value, authority);
        Client = Issue(folder, "client", "CN=carol,OU=Users,O=Barnabas", s_clientKey.Value, authority);
    }

    public string Authority { get; }

    /// <summary>Certificate and key of the server, without the extension: <c>.pem</c> (both), <c>.crt</c>, <c>.key</c> and <c>.p12</c>.</summary>
    public string Server { get; }

    public string Client { get; }

    private static RSAParameters NewKey()
    {
        using var key = RSA.Create(2048);
        return key.ExportParameters(includePrivateParameters: true);
    }

    private static string Issue(string folder, string name, string subject, RSAParameters parameters, X509Certificate2 authority)
    {
        using var key = RSA.Create(parameters);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(authority, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), RandomNumberGenerator.GetBytes(8));
        using var whole = issued.CopyWithPrivateKey(key);
        var path = Path.Combine(folder, name);
        File.WriteAllText(path + ".crt", issued.ExportCertificatePem());
        File.WriteAllText(path + ".key", key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(path + ".pem", issued.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem() + "\n");
        File.WriteAllBytes(path + ".p12", whole.Export(X509ContentType.Pkcs12, Password));
        return path;
    }
}
