using System.Net;
using System.Net.Sockets;
using Barnabas.Transport.Sockets;

namespace Barnabas.Transport.Tests;

public sealed class HostNamesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("46", "localhost", false, "127.0.0.1 ::1")]
    [InlineData("4", "LOCALHOST", false, "127.0.0.1")]
    [InlineData("6", "localhost", false, "::1")]
    [InlineData("46", "", false, "::")]
    [InlineData("4", "", false, "0.0.0.0")]
    [InlineData("46", "0.0.0.0", true, "::")]
    [InlineData("4", "0.0.0.0", true, "0.0.0.0")]
    [InlineData("46", "0.0.0.0", false, "0.0.0.0")]
    [InlineData("46", "kafka", true, "10.0.0.1")]
    [InlineData("6", "kafka", true, "fd00::1")]
    public async Task A_listener_binds_the_addresses_that_the_host_supports(string families, string host, bool isDualStack, string expected)
    {
        var names = new HostNames(new Resolver("fd00::1", "10.0.0.1") { Families = families });
        Assert.Equal(expected, string.Join(' ', (await names.BindAddressesAsync(host, isDualStack)).AsEnumerable()));
    }

    [Theory]
    [InlineData("kafka", "kafka.example.com", "kafka.example.com")]
    [InlineData("kafka", null, "10.0.0.1")]
    [InlineData("unknown", null, "unknown")]
    public async Task The_canonical_name_is_that_of_the_first_IPv4_address(string host, string? reverse, string expected) =>
        Assert.Equal(expected, await new HostNames(new Resolver("fd00::1", "10.0.0.1") { Reverse = reverse }).CanonicalNameAsync(host, Cancellation));

    [Fact]
    public async Task A_connection_attempt_can_be_cancelled_while_the_resolver_hangs()
    {
        using var stop = new CancellationTokenSource();
        var connecting = TransportOf(new Resolver()).ConnectAsync("slow", 1, stop.Token).AsTask();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Fact]
    public async Task Localhost_accepts_connections_on_each_loopback_address()
    {
        var transport = new SocketTransport();
        await using var listener = await transport.ListenAsync("localhost", 0);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await listener.AcceptAsync(new CancellationToken(canceled: true)));
        var loopbacks = System
            .Net.NetworkInformation.NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(network => network.GetIPProperties().UnicastAddresses, (_, unicast) => unicast.Address)
            .Intersect([IPAddress.Loopback, IPAddress.IPv6Loopback])
            .ToList();
        Assert.NotEmpty(loopbacks);
        foreach (var address in loopbacks.Concat(loopbacks))
        {
            await using var client = await transport.ConnectAsync(address.ToString(), listener.LocalEndPoint.Port, Cancellation);
            await using var accepted = await listener.AcceptAsync(Cancellation);
            Assert.Equal(address, accepted.RemoteEndPoint.Address);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_moves_on_from_an_address_that_does_not_respond(bool dropsConnections)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Needs several loopback addresses");
        var transport = TransportOf(new Resolver("127.0.0.2", "127.0.0.3"));
        await using var live = await transport.ListenAsync("127.0.0.3", 0);
        var port = live.LocalEndPoint.Port;
        using var silent = new TcpListener(IPAddress.Parse("127.0.0.2"), port);
        silent.Start(backlog: 0);
        // The first connection fills the accept queue, and later ones are dropped.
        await using var first = await transport.ConnectAsync(dropsConnections ? "127.0.0.2" : "kafka", port, Cancellation);
        Assert.Equal("127.0.0.2", first.RemoteEndPoint.Address.ToString());

        await using var second = await transport.ConnectAsync("kafka", port, Cancellation);
        Assert.Equal("127.0.0.3", second.RemoteEndPoint.Address.ToString());
    }

    [Fact]
    public async Task A_client_moves_on_from_an_address_that_responds_but_fails_the_handshake()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Needs several loopback addresses");
        var transport = TransportOf(new Resolver("127.0.0.2", "127.0.0.3"));
        await using var broken = await transport.ListenAsync("127.0.0.2", 0);
        await using var live = await transport.ListenAsync("127.0.0.3", broken.LocalEndPoint.Port);
        await using var first = await transport.ConnectAsync("kafka", live.LocalEndPoint.Port, Cancellation);
        var (failing, other) = first.RemoteEndPoint.Equals(broken.LocalEndPoint) ? (broken, live) : (live, broken);
        await using var accepted = await failing.AcceptAsync(Cancellation);
        await accepted.SendAsync([new byte[1]], Cancellation);
        Assert.Equal(1, await first.ReceiveAsync(new byte[1], Cancellation));
        first.OnHandshakeFailed();

        // An attempt that is still in progress does not rank the other address last.
        for (var i = 0; i < 2; i++)
            Assert.Equal(other.LocalEndPoint, (await ConnectAsync()).RemoteEndPoint);

        async Task<ITransportConnection> ConnectAsync()
        {
            await using var connection = await transport.ConnectAsync("kafka", live.LocalEndPoint.Port, Cancellation);
            return connection;
        }
    }

    [Fact]
    public async Task An_address_family_restricts_the_addresses_of_a_name()
    {
        var names = new HostNames(new Resolver("::1", "127.0.0.1"));
        Assert.Equal("127.0.0.1:1", $"{Assert.Single(await names.ConnectAddressesAsync("kafka", 1, AddressFamily.InterNetwork, Cancellation))}");
        Assert.Equal("[::1]:1", $"{Assert.Single(await names.ConnectAddressesAsync("localhost", 1, AddressFamily.InterNetworkV6, Cancellation))}");
    }

    [Fact]
    public async Task Outgoing_connections_send_keep_alive_probes_within_the_idle_limits_of_load_balancers()
    {
        await using var listener = await new SocketTransport().ListenAsync("127.0.0.1", 0);
        using var socket = (await new SocketConnector(new()).ConnectAsync("127.0.0.1", listener.LocalEndPoint.Port, Cancellation)).Socket;
        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(60, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    private static SocketTransport TransportOf(Resolver resolver) => new(new SocketOptions { Names = new HostNames(resolver) });

    private sealed class Resolver(params string[] addresses) : INameService
    {
        public string Families { get; init; } = "46";

        public string? Reverse { get; init; }

        public bool Supports(AddressFamily family) => Families.Contains(family == AddressFamily.InterNetwork ? '4' : '6', StringComparison.Ordinal);

        public Task<IPAddress[]> ResolveAsync(string host) =>
            host switch
            {
                "kafka" => Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse)),
                "slow" => new TaskCompletionSource<IPAddress[]>().Task,
                _ => throw new SocketException((int)SocketError.HostNotFound),
            };

        public Task<IPHostEntry> ReverseAsync(IPAddress address) =>
            Task.FromResult(new IPHostEntry { HostName = Reverse ?? throw new SocketException((int)SocketError.HostNotFound), AddressList = [address] });
    }
}
