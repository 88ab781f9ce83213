using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Tests.Server;

public sealed class PublishedPortCheckTests
{
    private const string Host = "127.0.0.1";

    private readonly SocketTransport _transport = new();

    [Fact]
    public async Task An_advertised_port_that_refuses_connections_stops_the_start()
    {
        await using var closed = await _transport.ReserveAsync(Host, 0);

        var error = await Assert.ThrowsAsync<HostException>(() => CheckAsync(closed.LocalEndPoint.Port));

        Assert.Contains("KAFKA_ADVERTISED_PORT", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_published_port_is_accepted()
    {
        await using var open = await _transport.ListenAsync(Host, 0);

        Assert.Null(await Record.ExceptionAsync(() => CheckAsync(open.LocalEndPoint.Port)));
    }

    private Task CheckAsync(int port) =>
        PublishedPortCheck.RunAsync(Host, port, TimeSpan.Zero, _transport, new NoTimeouts(), TestContext.Current.CancellationToken);

    private sealed class NoTimeouts : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
