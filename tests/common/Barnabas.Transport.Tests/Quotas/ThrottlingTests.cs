using System.Net;
using Barnabas.Testing;
using Barnabas.Transport.Memory;
using Barnabas.Transport.Quotas;
using Barnabas.Transport.Server;
using Barnabas.Transport.Tests.Server;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Transport.Tests.Quotas;

public sealed class ThrottlingTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task A_muted_connection_sends_its_response_and_delays_the_next_request()
    {
        var time = new ManualTimeProvider(Start);
        var handler = new MutingHandler(TimeSpan.FromSeconds(3));
        await using var server = await ServeAsync(handler, time);
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1), ServerFixture.Frame(2));
        await ServerFixture.AssertNextAsync(peer, 1);
        Assert.Equal(1, handler.Entered);

        time.Advance(TimeSpan.FromSeconds(2.9));
        Assert.Equal(1, handler.Entered);
        time.Advance(TimeSpan.FromSeconds(0.1));
        await ServerFixture.AssertNextAsync(peer, 2);
    }

    [Fact]
    public async Task Closing_a_muted_connection_takes_effect_immediately()
    {
        var time = new ManualTimeProvider(Start);
        var handler = new MutingHandler(TimeSpan.FromHours(1));
        await using var server = await ServeAsync(handler, time);
        await using var peer = await server.ConnectAsync();
        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1), ServerFixture.Frame(2));
        await ServerFixture.AssertNextAsync(peer, 1);

        handler.Connection!.Close("the test wants it so");

        Assert.True(await handler.Closed.WaitAsync(ServerFixture.WaitTimeout));
        Assert.Equal(1, handler.Entered);
    }

    [Fact]
    public async Task Connections_rejected_by_an_address_quota_do_not_count_toward_the_node_rate()
    {
        const int attempts = 20;
        var time = new ManualTimeProvider(Start);
        var rates = new ConnectionRates(11, TimeSpan.FromSeconds(1), time)
        {
            Limits = new ConnectionRateLimits { Node = 0.5, DefaultAddress = 0.2 },
        };
        var log = new RecordingLogger();
        await using var server = await ServeAsync(new MutingHandler(TimeSpan.Zero), time, rates, log);
        for (var i = 0; i < attempts; i++)
            await server.ConnectAsync();
        await log.AwaitAsync(attempts, TestContext.Current.CancellationToken);

        rates.Limits = rates.Limits with { DefaultAddress = double.PositiveInfinity };
        await using var peer = await server.ConnectAsync();
        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1));

        await ServerFixture.AssertNextAsync(peer, 1);
    }

    [Fact]
    public async Task Connections_above_the_address_rate_quota_are_delayed_and_closed()
    {
        var time = new ManualTimeProvider(Start);
        var rates = new ConnectionRates(11, TimeSpan.FromSeconds(1), time)
        {
            Limits = new ConnectionRateLimits { PerAddress = new Dictionary<IPAddress, double> { [IPAddress.Loopback] = 0.2 } },
        };
        var log = new RecordingLogger();
        await using var server = await ServeAsync(new MutingHandler(TimeSpan.Zero), time, rates, log);
        await using var first = await server.ConnectAsync();
        await using var second = await server.ConnectAsync();
        await ServerFixture.SendAsync(second, ServerFixture.Frame(2));
        await ServerFixture.AssertNextAsync(second, 2);

        await using var third = await server.ConnectAsync();
        // Wait until the third connection is throttled. If the clock advanced first, it would be accepted.
        await log.AwaitAsync(3, TestContext.Current.CancellationToken);
        var end = ServerFixture.ReceiveFrameAsync(third);
        while (!end.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
        Assert.Null(await end);

        // After the quota window has passed, the address is accepted again.
        time.Advance(TimeSpan.FromSeconds(11));
        await using var fourth = await server.ConnectAsync();
        await ServerFixture.SendAsync(fourth, ServerFixture.Frame(4));
        await ServerFixture.AssertNextAsync(fourth, 4);
    }

    [Fact]
    public async Task A_listener_above_its_rate_limit_delays_the_next_connection()
    {
        var time = new ManualTimeProvider(Start);
        var rates = new ConnectionRates(11, TimeSpan.FromSeconds(1), time)
        {
            Limits = new ConnectionRateLimits { PerListener = new Dictionary<string, double> { ["PLAINTEXT"] = 0.1 } },
        };
        await using var server = await ServeAsync(new MutingHandler(TimeSpan.Zero), time, rates);
        await using var first = await server.ConnectAsync();
        await ServerFixture.SendAsync(first, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(first, 1);
        await using var second = await server.ConnectAsync();
        await ServerFixture.SendAsync(second, ServerFixture.Frame(2));

        var answer = ServerFixture.ReceiveFrameAsync(second);
        var waited = TimeSpan.Zero;
        while (!answer.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            waited += TimeSpan.FromMilliseconds(50);
            await Task.Yield();
        }
        Assert.Equal([2], await answer);
        Assert.True(waited >= TimeSpan.FromMilliseconds(950), $"served after {waited}");
    }

    private static async Task<Server> ServeAsync(IFrameHandler handler, TimeProvider time, ConnectionRates? rates = null, ILogger? log = null)
    {
        var transport = new MemoryTransport(time);
        var options = new ServerOptions { MaxRequestBytes = 1 << 20, MaxIdle = TimeSpan.Zero };
        var listener = await Listener.BindAsync(
            "PLAINTEXT",
            "127.0.0.1",
            0,
            transport,
            handler,
            options,
            new ConnectionQuotas(new ConnectionLimits(), rates),
            time,
            log ?? NullLogger.Instance
        );
        listener.Start();
        return new Server(transport, listener);
    }

    private sealed class Server(MemoryTransport transport, Listener listener) : IAsyncDisposable
    {
        public async Task<ITransportConnection> ConnectAsync() =>
            await transport.ConnectAsync("127.0.0.1", listener.LocalEndPoint.Port, TestContext.Current.CancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }

    /// <summary>Echoes each request and mutes the connection.</summary>
    private sealed class MutingHandler(TimeSpan mute) : IFrameHandler
    {
        private readonly EchoHandler _echo = new();
        private int _entered;

        public int Entered => Volatile.Read(ref _entered);

        public ServerConnection? Connection { get; private set; }

        public SemaphoreSlim Closed => _echo.ClosedSignal;

        public bool IsPipelined(ServerConnection connection, Frame frame) => _echo.IsPipelined(connection, frame);

        public ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame)
        {
            Interlocked.Increment(ref _entered);
            Connection = connection;
            if (mute > TimeSpan.Zero)
                connection.Mute(mute);
            return _echo.HandleAsync(connection, frame);
        }

        public void OnClosed(ServerConnection connection) => _echo.OnClosed(connection);
    }
}
