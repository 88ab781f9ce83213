using System.Net;
using System.Text;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole.Routes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests;

/// <summary>
/// A console with sign-in, a broker with an authorizer, and a fake Connect worker. The user admin is a super user and alice has no ACLs. The topic orders has
/// one record, and the group billing has an offset in it.
/// </summary>
internal sealed class SecuredConsole : IAsyncDisposable
{
    public const string RecordValue = "confidential";

    private const string OffsetIndex = "mm2-offset-index.A.internal";
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"admin-pw\"";

    private HttpClient _http = null!;
    private string _scheme = "http";
    private TestBroker _broker = null!;
    private ConsoleServer _server = null!;

    public string Folder { get; } = Directory.CreateTempSubdirectory("barnabas-console-").FullName;

    public SkippingClock Clock { get; } = new();

    public FakeConnect Connect { get; private set; } = null!;

    public FakeRegistry Registry { get; } = new();

    public AdminClient Admin { get; private set; } = null!;

    public IReadOnlyList<Route> Routes => _server.Clusters[0].Routes;

    private Dictionary<string, string> AdminProperties =>
        new()
        {
            ["bootstrap.servers"] = _broker.BootstrapServers,
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "PLAIN",
            ["sasl.jaas.config"] = Plain + ";",
        };

    public static async Task<SecuredConsole> StartAsync(bool isReadOnly = false, bool isHttps = false)
    {
        var console = new SecuredConsole { Connect = await FakeConnect.StartAsync() };
        console._broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string>
                {
                    ["listeners"] = "CLIENT://localhost:0,CONTROLLER://localhost:0",
                    ["advertised.listeners"] = "CLIENT://localhost:0",
                    ["listener.security.protocol.map"] = "CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                    ["inter.broker.listener.name"] = "CLIENT",
                    ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
                    ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512",
                    ["listener.name.client.plain.sasl.jaas.config"] = Plain + " user_admin=\"admin-pw\" user_alice=\"alice-pw\";",
                    ["listener.name.client.scram-sha-512.sasl.jaas.config"] = "org.apache.kafka.common.security.scram.ScramLoginModule required;",
                    ["connection.failed.authentication.delay.ms"] = "0",
                    ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    ["super.users"] = "User:admin;User:ANONYMOUS",
                },
            }
        );
        console.Connect.ClusterId = console._broker.ClusterId;
        console.Admin = new AdminClient(AdminClientOptions.Parse(console.AdminProperties));
        _ = (await console.Admin.CreateTopicsAsync([new NewTopic { Name = "orders", PartitionCount = 1 }]))["orders"].Value;
        await console.ProduceAsync("key", RecordValue);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(1) };
        _ = (await console.Admin.AlterGroupOffsetsAsync("billing", offsets)).Values.Single().Value;
        await File.WriteAllTextAsync(Path.Combine(console.Folder, "index.html"), "<html><!-- first view --></html>");
        var options = new ConsoleOptions
        {
            Pages = console.Folder,
            Properties = new Dictionary<string, string>
            {
                ["bootstrap.servers"] = console._broker.BootstrapServers,
                ["security.protocol"] = "SASL_PLAINTEXT",
                ["config.providers"] = "file",
                ["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider",
            },
            Connect = console.Connect.Url,
            SchemaRegistry = console.Registry.Client,
            IsReadOnly = isReadOnly,
            IsHttps = isHttps,
        };
        var handler = new SocketsHttpHandler { UseCookies = false };
        console._http = new(handler);
        var listener = await (isHttps ? console.EnableTls(handler) : (ITransport)new SocketTransport()).ListenAsync("localhost", 0);
        console._server = await ConsoleServer.StartAsync("localhost", listener, options, ClientEnvironment.ForProgram() with { Time = console.Clock });
        return console;
    }

    /// <summary>The path of a route, with the names of existing resources.</summary>
    public static string PathOf(Route route) =>
        "/"
        + string.Join(
            '/',
            route.Segments.Select(segment =>
                segment switch
                {
                    "{broker}" => "1",
                    "{subject}" => "orders-value",
                    "{version}" => "1",
                    "{topic}" => "orders",
                    "{download}" => "1",
                    "{index}" => OffsetIndex,
                    "{group}" => "billing",
                    "{user}" => "bob",
                    "{connector}" => FakeConnect.Name,
                    "{plugin}" => "DatabaseSource",
                    "{partition}" or "{offset}" or "{task}" => "0",
                    _ => segment.StartsWith('{') ? throw new InvalidOperationException($"Add an example for {segment}.") : segment,
                }
            )
        );

    public Task ProduceAsync(string key, string value) => ProduceAsync("orders", Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    public async Task ProduceAsync(string topic, byte[] key, byte[] value)
    {
        await using var producer = new Producer<byte[], byte[]>(ProducerOptions.Parse(AdminProperties));
        await producer.ProduceAsync(new(topic, key, value));
    }

    /// <summary>Creates the offset index that <see cref="PathOf"/> names, and waits until a session finds it.</summary>
    public async Task CreateOffsetIndexAsync(string cookie)
    {
        (await Admin.CreateTopicsAsync([new NewTopic { Name = OffsetIndex }])).ThrowIfAnyFailed();
        await Wait.UntilAsync(async () => (await SendAsync(cookie, "GET", $"/api/mirroring/{OffsetIndex}")).Status == 200);
    }

    /// <summary>Creates an ACL and waits until the broker has it.</summary>
    public async Task<AclBinding> AllowAsync(string user, AclOperation operation, ResourceType type, string name)
    {
        var acl = new AclBinding(type, name, PatternType.Literal, "User:" + user, "*", operation, AclPermissionType.Allow);
        _ = (await Admin.CreateAclsAsync([acl]))[acl].Value;
        await Wait.UntilAsync(async () => (await Admin.DescribeAclsAsync(AclBindingFilter.Any)).Contains(acl));
        return acl;
    }

    /// <summary>Sets or deletes bob's SCRAM password without the console, and waits until the broker has the change.</summary>
    public async Task SetBobAsync(string? password, int iterations = 4096)
    {
        var change = password is null
            ? UserScramCredentialAlteration.Delete("bob", ScramMechanismType.ScramSha512)
            : UserScramCredentialAlteration.Set("bob", ScramMechanismType.ScramSha512, iterations, password);
        _ = (await Admin.AlterUserScramCredentialsAsync([change]))["bob"].Value;
        await Wait.UntilAsync(async () =>
            (await Admin.DescribeUserScramCredentialsAsync([])).TryGetValue("bob", out var bob)
                ? password is not null && bob.Value.Any(credential => credential.Iterations == iterations)
                : password is null
        );
    }

    /// <returns>The session cookie.</returns>
    public async Task<string> SignInAsync(string user)
    {
        using var response = await OpenAsync(null, "POST", "/api/session", new { user, password = user + "-pw" });
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return response.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
    }

    public async Task<(int Status, string Text)> SendAsync(string? cookie, string method, string path, object? body = null)
    {
        using var response = await OpenAsync(cookie, method, path, body);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends the path exactly as given, and returns after the response headers.</summary>
    public async Task<HttpResponseMessage> OpenAsync(
        string? cookie,
        string method,
        string path,
        object? body = null,
        (string Name, string Value)? header = null
    )
    {
        var url = new Uri(
            $"{_scheme}://localhost:{_server.EndPoint.Port}{path}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        using var request = new HttpRequestMessage(new HttpMethod(method), url);
        if (cookie is not null)
            request.Headers.Add("Cookie", cookie);
        if (header is var (name, value))
            request.Headers.Add(name, value);
        if (body is not null)
            request.Content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        Registry.Dispose();
        await _server.DisposeAsync();
        await Connect.DisposeAsync();
        await Admin.DisposeAsync();
        await _broker.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private TlsTransport EnableTls(SocketsHttpHandler client)
    {
        var authority = TestCertificate.Ca("ca");
        var settings = authority.Issue("console").KeyStore.Concat(authority.TrustStore).ToDictionary();
        var context = ConsoleTls.CreateContext(settings, TimeProvider.System, NullLogger.Instance);
        context.Configure(client);
        _scheme = "https";
        return new TlsTransport(new SocketTransport(), context, NullLogger.Instance);
    }

    /// <summary>The system clock with timestamps that a test can move forward.</summary>
    internal sealed class SkippingClock : TimeProvider
    {
        private long _skipped;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }
}
