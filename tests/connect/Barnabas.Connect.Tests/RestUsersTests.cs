using System.Net;
using System.Text;
using Barnabas.Configuration;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for HTTP Basic authentication, compatible with Kafka Connect's basic authentication extension.</summary>
public sealed class RestUsersTests : IDisposable
{
    private const string Package = "org.apache.kafka.connect.rest.basic.auth.extension.";
    private const string Extension = Package + "BasicAuthSecurityRestExtension";

    private readonly string _users = Path.GetTempFileName();

    public void Dispose() => System.IO.File.Delete(_users);

    [Theory]
    [InlineData("Basic", "ann:s3cret", true)]
    [InlineData("basic", "bob:with:colon", true)]
    [InlineData("Basic", "ann:wrong", false)]
    [InlineData("Basic", "carl:s3cret", false)]
    [InlineData("Basic", "ann", false)]
    [InlineData("Bearer", "ann:s3cret", false)]
    [InlineData(null, null, false)]
    public async Task Only_valid_Basic_credentials_are_accepted(string? scheme, string? user, bool isAnswered)
    {
        await using var worker = await StartAsync("ann=s3cret\nbob=with\\:colon\n");
        var headers = scheme is null ? [] : new[] { ("Authorization", $"{scheme} {Convert.ToBase64String(Encoding.UTF8.GetBytes(user!))}") };
        foreach (var path in (string[])["/", "/connectors", "/admin/loggers", "/nowhere"])
        {
            using var answer = await worker.SendRawAsync(HttpMethod.Get, path, headers);
            if (isAnswered)
            {
                Assert.Equal(path == "/nowhere" ? HttpStatusCode.NotFound : HttpStatusCode.OK, answer.StatusCode);
                continue;
            }

            Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
            Assert.Equal("Basic", Assert.Single(answer.Headers.WwwAuthenticate).Scheme);
            Assert.Equal("User cannot access the resource.", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public async Task Internal_requests_are_authenticated_by_signature_instead_of_Basic_credentials()
    {
        await using var worker = await StartAsync("ann=s3cret\n");
        using var answer = await worker.SendRawAsync(HttpMethod.Put, "/connectors/none/fence");
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    [Fact]
    public async Task An_admin_listener_also_requires_authentication()
    {
        await using var worker = await StartAsync("ann=s3cret\n", ("admin.listeners", "http://127.0.0.1:0"));
        using var answer = await worker.SendRawAsync(HttpMethod.Get, Assert.Single(worker.AdminAddresses) + "/admin/loggers");
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
    }

    [Theory]
    [InlineData("# no users yet\n", "has no users")]
    [InlineData("ann=s3cret\nbob\n", "a line without a password")]
    [InlineData("ann: MD5:5f4dcc3b5aa765d61d8327deb882cf99,admin\n", "hashed or obfuscated")]
    [InlineData("ann:$apr1$salt$hash\n", "hashed or obfuscated")]
    public async Task An_insecure_credentials_file_fails_startup(string users, string reason)
    {
        var error = await Assert.ThrowsAsync<ConfigException>(() => StartAsync(users));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "eager", HttpStatusCode.BadRequest)]
    [InlineData(true, "compatible", HttpStatusCode.BadRequest)]
    [InlineData(false, "sessioned", HttpStatusCode.Unauthorized)]
    public async Task Unsigned_task_configs_are_rejected_in_every_mode(bool isDistributed, string protocol, HttpStatusCode expected)
    {
        await System.IO.File.WriteAllTextAsync(_users, "ann=s3cret", TestContext.Current.CancellationToken);
        await using var worker = await TestWorker.StartAsync(
            isDistributed,
            new Dictionary<string, string>
            {
                ["rest.extension.classes"] = Extension,
                ["barnabas.rest.jaas.config"] = $"{Package}PropertyFileLoginModule required file=\"{_users}\";",
                ["connect.protocol"] = protocol,
            }
        );

        using var response = await worker.SendRawAsync(HttpMethod.Put, "/connectors/none/fence");

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("http", "listeners.https.ssl.client.auth", "listeners has no https listener")]
    [InlineData("https", "admin.listeners.https.ssl.client.auth", "admin.listeners has no https listener")]
    [InlineData("https", "ssl.client.auth", "Set listeners.https.ssl.client.auth")]
    public async Task An_ineffective_client_certificate_requirement_fails_startup(string scheme, string key, string reason)
    {
        var error = await Assert.ThrowsAsync<ConfigException>(() =>
            StartAsync("ann=s3cret", ("listeners", $"{scheme}://127.0.0.1:0"), ("listeners.https.ssl.keystore.type", "PEM"), (key, "required"))
        );

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("com.example.Mine", Package + "PropertyFileLoginModule required file=\"USERS\";", "Java classes cannot be loaded")]
    [InlineData(Extension, null, "requires a KafkaConnect entry in the JAAS file")]
    [InlineData(Extension, "com.example.LdapLoginModule required file=\"USERS\";", "Java classes cannot be loaded")]
    [InlineData(Extension, Package + "PropertyFileLoginModule required;", "Property Credentials file must be specified")]
    [InlineData(Extension, Package + "PropertyFileLoginModule required file=\"/nowhere/users\";", "Error loading Property Credentials file /nowhere/users")]
    public async Task Invalid_authentication_settings_fail_startup(string extension, string? login, string reason)
    {
        var properties = new Dictionary<string, string> { ["rest.extension.classes"] = extension };
        if (login is not null)
            properties["barnabas.rest.jaas.config"] = login.Replace("USERS", _users, StringComparison.Ordinal);
        var error = await Assert.ThrowsAsync<ConfigException>(() => TestWorker.StartAsync(isDistributed: false, properties));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private async Task<TestWorker> StartAsync(string users, params (string Key, string Value)[] more)
    {
        await System.IO.File.WriteAllTextAsync(_users, users, TestContext.Current.CancellationToken);
        var properties = more.ToDictionary(pair => pair.Key, pair => pair.Value);
        properties["rest.extension.classes"] = Extension;
        properties["barnabas.rest.jaas.config"] = $"{Package}PropertyFileLoginModule required file=\"{_users}\";";
        return await TestWorker.StartAsync(properties: properties);
    }
}
