using System.Net;
using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

public sealed class ConnectionLimitTests
{
    [Fact]
    public async Task A_connection_above_the_per_IP_limit_is_closed_immediately()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true, limits: new ConnectionLimits { MaxConnectionsPerIp = 1 });
        await using var first = await server.ConnectAsync();
        await ServerFixture.SendAsync(first, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(first, 1);

        await using var second = await server.ConnectAsync();

        Assert.Null(await ServerFixture.ReceiveFrameAsync(second));
        Assert.Contains(server.Log.Warnings, w => w.Contains("max.connections.per.ip", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_override_replaces_the_limit_of_an_address()
    {
        var limits = new ConnectionLimits
        {
            MaxConnectionsPerIp = 0,
            PerIpOverrides = new Dictionary<IPAddress, int> { [IPAddress.Loopback] = 1 },
        };
        await using var server = await ServerFixture.StartAsync(sockets: true, limits: limits);
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1));

        await ServerFixture.AssertNextAsync(peer, 1);
    }

    [Fact]
    public async Task At_max_connections_a_new_connection_waits_until_one_closes()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true, limits: new ConnectionLimits { MaxConnections = 1 });
        var first = await server.ConnectAsync();
        await ServerFixture.SendAsync(first, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(first, 1);
        await using var second = await server.ConnectAsync();
        await ServerFixture.SendAsync(second, ServerFixture.Frame(2));
        Assert.Equal(1, server.Quotas.Total);

        await first.DisposeAsync();

        await ServerFixture.AssertNextAsync(second, 2);
    }

    [Theory]
    [InlineData("its response cannot be sent")]
    [InlineData("its cleanup fails")]
    public async Task A_connection_releases_its_slot_after_any_failure(string what)
    {
        await using var server = await ServerFixture.StartAsync(sockets: true, limits: new ConnectionLimits { MaxConnections = 1 });
        var isUnsendable = what == "its response cannot be sent";
        if (!isUnsendable)
            server.Handler.Closing = () => throw new InvalidOperationException("cleaning up failed");
        await using var first = await server.ConnectAsync();
        await ServerFixture.SendAsync(first, ServerFixture.Frame(isUnsendable ? (byte)'b' : (byte)'x'));
        Assert.Null(await ServerFixture.ReceiveFrameAsync(first));

        await using var second = await server.ConnectAsync();
        await ServerFixture.SendAsync(second, ServerFixture.Frame(2));

        await ServerFixture.AssertNextAsync(second, 2);
        Assert.Equal(1, server.Quotas.Total);
    }

    [Fact]
    public async Task Only_protected_listeners_use_the_reserved_file_descriptors()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true, descriptorLimit: 0);
        await using var client = await server.ConnectAsync();
        Assert.Null(await ServerFixture.ReceiveFrameAsync(client));

        server.Quotas.ProtectedListeners = new HashSet<string> { "PLAINTEXT" };
        await using var node = await server.ConnectAsync();
        await ServerFixture.SendAsync(node, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(node, 1);
    }
}
