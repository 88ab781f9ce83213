using Barnabas.Testing;
using Barnabas.Tests.Support;

namespace Barnabas.Transport.Tests.Tls;

public sealed class LinkedStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_store_in_a_Kubernetes_secret_volume_is_reloaded()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Creating symbolic links requires a privilege");
        var time = new ManualTimeProvider(DateTimeOffset.UtcNow);
        var (store, data) = (Path.Combine(_directory, "tls.pem"), Path.Combine(_directory, "..data"));
        Publish(1);
        File.CreateSymbolicLink(store, "..data/tls.pem");
        var context = TlsPeers.Context([("ssl.keystore.type", "PEM"), ("ssl.keystore.location", store)], time);
        for (var version = 2; version <= 3; version++)
        {
            File.Delete(data);
            Assert.Equal($"CN=v{version - 1}", ServedSubject());
            Publish(version);
            Assert.Equal($"CN=v{version}", ServedSubject());
        }

        string ServedSubject()
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return context.ServerOptions().ServerCertificateContext!.TargetCertificate.Subject;
        }

        void Publish(int version)
        {
            var certificate = TestCertificate.Ca("root").Issue($"v{version}");
            var file = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, $"v{version}")).FullName, "tls.pem");
            File.WriteAllText(file, certificate.Chain + certificate.Key);
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddYears(version));
            Directory.CreateSymbolicLink(data, $"v{version}");
        }
    }
}
