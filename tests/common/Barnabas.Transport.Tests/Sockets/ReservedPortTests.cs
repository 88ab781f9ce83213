using Barnabas.Transport.Memory;
using Barnabas.Transport.Sockets;

namespace Barnabas.Transport.Tests.Sockets;

public sealed class ReservedPortTests
{
    private const string Host = "127.0.0.1";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reserved_port_refuses_connections_until_it_listens(bool usesSockets)
    {
        ITransport transport = usesSockets ? new SocketTransport() : new MemoryTransport(TimeProvider.System);
        await using var listener = await transport.ReserveAsync(Host, 0);
        var port = listener.LocalEndPoint.Port;

        Assert.True((await Assert.ThrowsAsync<TransportException>(async () => await transport.ConnectAsync(Host, port, default))).IsRefused);

        listener.Listen();
        await Assert.ThrowsAsync<TransportException>(async () => await transport.ReserveAsync(Host, port));
        await using var client = await transport.ConnectAsync(Host, port, default);
        await using var accepted = await listener.AcceptAsync(default);
        Assert.Equal(client.LocalEndPoint, accepted.RemoteEndPoint);
    }

    [Fact]
    public async Task A_port_with_connections_of_a_previous_listener_can_be_reserved_and_opened()
    {
        ITransport transport = new SocketTransport();
        var previous = await transport.ReserveAsync(Host, 0);
        previous.Listen();
        var port = previous.LocalEndPoint.Port;
        await using var oldClient = await transport.ConnectAsync(Host, port, default);
        await using var oldConnection = await previous.AcceptAsync(default);
        await previous.DisposeAsync();

        await using var listener = await transport.ReserveAsync(Host, port);
        listener.Listen();

        await using var client = await transport.ConnectAsync(Host, port, default);
        await using var accepted = await listener.AcceptAsync(default);
        Assert.Equal(client.LocalEndPoint, accepted.RemoteEndPoint);
    }
}
