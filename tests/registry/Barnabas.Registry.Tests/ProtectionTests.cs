using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

/// <summary>Authentication, TLS, limits and invalid input.</summary>
public sealed class ProtectionTests : IDisposable
{
    private const string Connect = "org.apache.kafka.connect.rest.basic.auth.extension";

    private readonly string _usersFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_usersFile);

    [Fact]
    public void The_default_listener_is_on_loopback() =>
        Assert.Equivalent(new[] { "localhost:8081" }, Parse().Rest.Listeners.Select(one => $"{one.Host}:{one.Port}"));

    [Theory]
    [InlineData("resource.extension.class=io.example.Security", "Unsupported security")]
    [InlineData("authentication.methd=BASIC", "did you mean authentication.method")]
    [InlineData("authentication.method=BEARER", "NONE, BASIC")]
    [InlineData("authentication.method=BASIC", "JAAS")]
    [InlineData("authentication.roles=admin", "authentication.method is not set")]
    [InlineData("barnabas.authorization.file=permissions", "requires authentication")]
    [InlineData("barnabas.authorization.file=", "is empty")]
    [InlineData("ssl.client.auth=true", "no https listener")]
    [InlineData("ssl.client.auth=true ssl.client.authentication=NONE", "Remove one")]
    [InlineData("listeners=https://localhost:0", "needs a certificate")]
    public void A_security_setting_that_would_have_no_effect_fails_the_start(string setting, string expected) =>
        Assert.Contains(expected, Assert.Throws<ConfigException>(() => Parse(setting.Split(' '))).Message);

    [Theory]
    [InlineData("authentication.method=BASIC authentication.roles=admin", "org.eclipse.jetty.jaas.spi", "ann: secret, user,admin\nbob: secret,user")]
    [InlineData(
        "authentication.method=BASIC",
        "org.eclipse.jetty.jaas.spi",
        "ann: PBKDF2-SHA256:1000:c2FsdA==:qN+JnzxPIE2WfgrWPAkph8EAVeuwF7PZ0ordIY1Peq0=,user"
    )]
    [InlineData($"rest.extension.classes={Connect}.BasicAuthSecurityRestExtension", Connect, "ann=secret")]
    public async Task Basic_authentication_admits_only_listed_users(string settings, string package, string users)
    {
        await File.WriteAllTextAsync(_usersFile, users);
        await using var broker = await TestBroker.StartAsync();
        await using var api = await StartAsync(
            broker,
            [.. settings.Split(' '), $"barnabas.rest.jaas.config={package}.PropertyFileLoginModule required file=\"{_usersFile}\";"]
        );

        Assert.Equal("401", await api.CallAsync("GET /subjects"));
        foreach (var (login, expected) in new[] { ("ann:secret", "[]"), ("ann:wrong", "401"), ("bob:secret", "401") })
        {
            api.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
            Assert.Equal(expected, await api.CallAsync("GET /subjects"));
        }
    }

    [Theory]
    [InlineData("hotReload=true", "bob: secret", "401")]
    [InlineData("reloadInterval=\"5\"", "", "503")]
    public async Task A_reload_revokes_and_restores_access(string option, string otherUsers, string error)
    {
        await File.WriteAllTextAsync(_usersFile, "ann: secret");
        await using var broker = await TestBroker.StartAsync();
        var login = $"barnabas.rest.jaas.config=org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file=\"{_usersFile}\" {option};";
        await using var api = await StartAsync(broker, ["authentication.method=BASIC", login]);
        api.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("ann:secret"u8));
        Assert.Equal("[]", await api.CallAsync("GET /subjects"));

        foreach (var (users, expected) in new[] { (otherUsers, error), ("ann: secret", "[]") })
        {
            await File.WriteAllTextAsync(_usersFile, users);
            while (await api.CallAsync("GET /subjects") != expected)
                await Task.Delay(50, TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task An_https_listener_can_require_client_certificates()
    {
        var ca = TestCertificate.Ca("CN=ca");
        var (server, client) = (ca.Issue("CN=server"), ca.Issue("CN=client"));
        var stores = server.KeyStore.Concat(ca.TrustStore).Select(pair => $"{pair.Key}={pair.Value}");
        await using var broker = await TestBroker.StartAsync();
        await using var api = await StartAsync(broker, ["listeners=https://localhost:0", "ssl.client.authentication=REQUIRED", .. stores]);

        Assert.Equal("{}", await GetAsync([X509Certificate2.CreateFromPem(client.Chain, client.Key)]));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync([]));

        async Task<string> GetAsync(X509CertificateCollection certificates)
        {
            var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = { ClientCertificates = certificates } };
            handler.SslOptions.RemoteCertificateValidationCallback = (_, presented, _, _) => server.Certificate.Equals(presented);
            using var http = new HttpClient(handler);
            return await http.GetStringAsync(api.Http.BaseAddress);
        }
    }

    [Fact]
    public async Task Invalid_requests_get_client_errors_as_JSON()
    {
        await using var api = await StartAsync();
        await api.ExpectAsync(
            """
            GET /associations/resources/-/orders?resourceType=topic => 404
            PUT /subjects => 405
            GET /subjects?limit=many => 400
            POST /subjects/s/versions => 422
            POST /subjects/s/versions { => 400
            POST /subjects/s/versions [] => 422
            POST /subjects/s/versions {} => 42201
            POST /subjects/s/versions {"schema":{"type":"int"}} => 422
            POST /subjects/s/versions {"schema":"\ud800"} => 422
            POST /subjects/s/versions {"schema":"\"integer\""} => 42201
            POST /subjects/s/versions {"schema":"\"int\"","schemaType":"XML"} => 42201
            POST /subjects/s/versions {"schema":"\"int\"","references":[null]} => 422
            POST /subjects/a%0Ab/versions {"schema":"\"int\""} => 42208
            """
        );
        using var plainText = await api.Http.PostAsync("/subjects/s/versions", new StringContent("""{"schema":"\"int\""}"""));
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, plainText.StatusCode);
    }

    [Fact]
    public void The_default_size_limit_is_a_sixth_of_the_heap_limit() =>
        Assert.Equal(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 6, Parse().Store.MaxBytes);

    [Theory]
    [InlineData("barnabas.schema.max.bytes=1000", "42209")]
    [InlineData("kafkastore.topic.config.max.message.bytes=1000", "42209")]
    [InlineData("barnabas.kafkastore.max.bytes=100", "42205")]
    public async Task A_size_limit_rejects_the_schema_and_leaves_the_registry_usable(string limit, string expected)
    {
        await using var broker = await TestBroker.StartAsync();
        await using var api = await StartAsync(broker, limit);
        await api.RegisterAsync("small", "\"int\"");

        Assert.Equal(
            expected,
            await api.CallAsync("POST /subjects/large/versions", new { schema = AvroRecord([.. Enumerable.Range(0, 100).Select(number => $"f{number}")]) })
        );
        Assert.Equal("[1]", await api.CallAsync("DELETE /subjects/small"));
    }

    [Fact]
    public async Task The_depth_of_references_is_limited()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s0", "\"int\"");
        for (var depth = 1; depth <= 100; depth++)
            await api.RegisterAsync($"s{depth}", Importing($"s{depth - 1}"));

        Assert.Contains("levels deep", (await api.SendAsync("POST /subjects/deep/versions", Importing("s100"))).Text);

        static object Importing(string subject) =>
            new
            {
                schema = "\"int\"",
                references = new[]
                {
                    new
                    {
                        name = subject,
                        subject,
                        version = 1,
                    },
                },
            };
    }

    private static RegistryOptions Parse(params string[] settings) =>
        RegistryOptions.Parse(
            Properties(["kafkastore.bootstrap.servers=PLAINTEXT://localhost:9092", .. settings]),
            ClientEnvironment.ForProgram(),
            NullLogger.Instance
        );
}
