using System.Net.Sockets;
using System.Text;
using Barnabas.Configuration;
using Barnabas.Testing;
using Barnabas.Web.Guard;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Registry.Tests;

/// <summary>The checks that precede routing: the Host and Origin headers, and the body size.</summary>
public sealed class ListenerTests
{
    [Theory]
    [InlineData(
        "",
        "LOCALHOST:1 registry1:8081 [::1]:2 127.0.0.1 app.localhost host.docker.internal",
        "rebound.example:8081 localhost.example 127.0.0.1.example"
    )]
    [InlineData("a.example, b.example", "localhost registry1 B.example:443", "c.example")]
    [InlineData("*", "any.example", "")]
    public async Task A_loopback_listener_accepts_only_known_host_names(string setting, string accepted, string rejected)
    {
        await using var broker = await TestBroker.StartAsync();
        await using var api = await RegistryApi.StartAsync(broker, $"{HostPolicy.Key}={setting}", "host.name=registry1");
        foreach (var host in $"{accepted} {rejected}".Trim().Split(' '))
        {
            api.Http.DefaultRequestHeaders.Host = host;
            Assert.Equal((host, rejected.Split(' ').Contains(host) ? "421" : "[]"), (host, await api.CallAsync("GET /subjects")));
        }
    }

    [Fact]
    public async Task A_foreign_page_can_read_but_cannot_promote_or_delete()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var api = await RegistryApi.StartAsync(broker);
        api.Http.DefaultRequestHeaders.Add("Origin", "https://news.example");
        Assert.Equal("[]", await api.CallAsync("GET /subjects"));
        Assert.Equal("403", await api.CallAsync("POST /promote"));
        Assert.Equal("403", await api.CallAsync("DELETE /config"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("listeners.https.")]
    public void Required_client_certificates_reject_an_empty_trust_store_location(string prefix)
    {
        var settings = new RegistrySettings(RegistryApi.Properties($"{prefix}ssl.client.auth=required", $"{prefix}ssl.truststore.location="));
        Assert.Contains("is empty", Assert.Throws<ConfigException>(() => Rest.RestOptions.Read(settings, TimeProvider.System, NullLogger.Instance)).Message);
    }

    [Fact]
    public void Required_client_certificates_need_a_trust_store()
    {
        var settings = new RegistrySettings(RegistryApi.Properties("listeners=https://localhost:0", "ssl.client.authentication=REQUIRED"));
        var error = Assert.Throws<ConfigException>(() => Rest.RestOptions.Read(settings, TimeProvider.System, NullLogger.Instance));
        Assert.Contains("needs a trust store", error.Message);
    }

    [Fact]
    public void An_allowed_host_must_not_be_a_URL() => Assert.Throws<ConfigException>(() => HostPolicy.Parse(["https://a.example"], []));

    [Theory]
    [InlineData("Content-Length: 16777216\r\n\r\n", "")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n1000000\r\n", "\r\n0\r\n\r\n")]
    public async Task A_client_that_sends_an_oversized_body_before_reading_gets_413(string framing, string end)
    {
        var stop = TestContext.Current.CancellationToken;
        await using var registry = await TestSchemaRegistry.StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", new Uri(registry.Url).Port, stop);
        var request = $"POST /subjects/s/versions HTTP/1.1\r\nHost: localhost\r\n{framing}{new string(' ', 16 << 20)}{end}";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), stop);
        using var response = new StreamReader(client.GetStream());
        Assert.Contains("\"error_code\":413", await response.ReadToEndAsync(stop));
    }
}
